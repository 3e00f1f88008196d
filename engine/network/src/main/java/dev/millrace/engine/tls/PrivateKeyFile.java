package dev.millrace.engine.tls;

import dev.millrace.engine.config.ConfigException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.security.PrivateKey;
import java.security.spec.InvalidKeySpecException;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import javax.crypto.Cipher;
import javax.crypto.EncryptedPrivateKeyInfo;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.IvParameterSpec;
import javax.crypto.spec.PBEKeySpec;
import javax.crypto.spec.SecretKeySpec;

/**
 * Reads a private key in any format that {@code openssl} writes: PKCS#8 or the legacy RSA and EC
 * formats, each with or without a password.
 */
final class PrivateKeyFile {
  private static final List<String> ALGORITHMS = List.of("RSA", "EC", "EdDSA", "RSASSA-PSS");

  private PrivateKeyFile() {}

  /**
   * The first private key of a file.
   *
   * @param password empty for none
   */
  static PrivateKey read(Path file, String password) throws ConfigException {
    for (PemBlock block : PemBlock.read(file)) {
      if (block.label().endsWith("PRIVATE KEY")) {
        return read(file, block, password);
      }
    }
    throw new ConfigException(file + " contains no private key");
  }

  private static PrivateKey read(Path file, PemBlock block, String password)
      throws ConfigException {
    boolean encrypted = block.encryption() != null || block.label().equals("ENCRYPTED PRIVATE KEY");
    if (encrypted && password.isEmpty()) {
      throw new ConfigException(file + " is encrypted, but no passphrase is configured for it");
    }
    try {
      String encryption = block.encryption();
      byte[] key =
          encryption == null ? block.content() : decrypt(block.content(), encryption, password);
      return switch (block.label()) {
        case "ENCRYPTED PRIVATE KEY" -> parse(decrypt(key, password));
        case "RSA PRIVATE KEY" -> parse(new PKCS8EncodedKeySpec(Der.rsaToPkcs8(key)));
        case "EC PRIVATE KEY" -> parse(new PKCS8EncodedKeySpec(Der.ecToPkcs8(key)));
        default -> parse(new PKCS8EncodedKeySpec(key));
      };
    } catch (NoSuchAlgorithmException e) {
      throw new ConfigException(
          file
              + " is encrypted in an unsupported way ("
              + e.getMessage()
              + "): convert it with openssl pkey -aes256");
    } catch (GeneralSecurityException | IOException | RuntimeException e) {
      throw new ConfigException(
          encrypted
              ? file + " cannot be decrypted: check its passphrase"
              : file + " contains no usable private key: " + e.getMessage());
    }
  }

  private static PrivateKey parse(PKCS8EncodedKeySpec key) throws GeneralSecurityException {
    for (String algorithm : ALGORITHMS) {
      try {
        return KeyFactory.getInstance(algorithm).generatePrivate(key);
      } catch (InvalidKeySpecException another) {
        // Try the next algorithm.
      }
    }
    throw new InvalidKeySpecException("the key algorithm is not one of " + ALGORITHMS);
  }

  private static PKCS8EncodedKeySpec decrypt(byte[] key, String password)
      throws GeneralSecurityException, IOException {
    byte[] decrypted = Pbes2Key.decrypt(key, password);
    if (decrypted != null) {
      return new PKCS8EncodedKeySpec(decrypted);
    }
    EncryptedPrivateKeyInfo info = new EncryptedPrivateKeyInfo(key);
    String name = info.getAlgName();
    Cipher cipher = Cipher.getInstance(name);
    cipher.init(
        Cipher.DECRYPT_MODE,
        SecretKeyFactory.getInstance(name).generateSecret(new PBEKeySpec(password.toCharArray())),
        info.getAlgParameters());
    return info.getKeySpec(cipher);
  }

  /** Decrypts a legacy {@code Proc-Type: 4,ENCRYPTED} key, using OpenSSL's own key derivation. */
  private static byte[] decrypt(byte[] key, String encryption, String password)
      throws GeneralSecurityException {
    String[] cipherAndIv = encryption.split(",", 2);
    String name = cipherAndIv[0].toUpperCase(Locale.ROOT);
    byte[] iv = HexFormat.of().parseHex(cipherAndIv[1].strip());
    boolean triple = name.equals("DES-EDE3-CBC");
    if (!triple && !name.matches("AES-(128|192|256)-CBC")) {
      throw new NoSuchAlgorithmException("the cipher " + name);
    }
    int keyBytes = triple ? 24 : Integer.parseInt(name.substring(4, 7)) / 8;
    Cipher cipher = Cipher.getInstance(triple ? "DESede/CBC/PKCS5Padding" : "AES/CBC/PKCS5Padding");
    cipher.init(
        Cipher.DECRYPT_MODE,
        new SecretKeySpec(stretch(password, iv, keyBytes), triple ? "DESede" : "AES"),
        new IvParameterSpec(iv));
    return cipher.doFinal(key);
  }

  private static byte[] stretch(String password, byte[] iv, int bytes)
      throws GeneralSecurityException {
    MessageDigest digest = MessageDigest.getInstance("MD5");
    byte[] stretched = new byte[0];
    byte[] last = new byte[0];
    while (stretched.length < bytes) {
      digest.update(last);
      digest.update(password.getBytes(StandardCharsets.UTF_8));
      digest.update(iv, 0, 8);
      last = digest.digest();
      int at = stretched.length;
      stretched = Arrays.copyOf(stretched, at + last.length);
      System.arraycopy(last, 0, stretched, at, last.length);
    }
    return Arrays.copyOf(stretched, bytes);
  }
}
