package dev.millrace.engine.tls;

import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import javax.crypto.Cipher;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.IvParameterSpec;
import javax.crypto.spec.PBEKeySpec;
import javax.crypto.spec.SecretKeySpec;
import org.jspecify.annotations.Nullable;

/**
 * Decrypts a PBES2 (RFC 8018) private key, as written by OpenSSL 3. Java itself does not support
 * the scrypt, AES-192 or Triple DES variants.
 *
 * <pre>
 *   SEQUENCE {
 *     SEQUENCE { PBES2, SEQUENCE {
 *       SEQUENCE { PBKDF2, SEQUENCE { salt, iterations [, key length] [, SEQUENCE { HMAC }] } }
 *         or SEQUENCE { scrypt, SEQUENCE { salt, cost, block size, parallel [, key length] } }
 *       SEQUENCE { cipher, IV } } }
 *     OCTET STRING { the key, encrypted } }
 * </pre>
 */
final class Pbes2Key {
  private static final String PBES2 = "2a864886f70d01050d";
  private static final String PBKDF2 = "2a864886f70d01050c";
  private static final String SCRYPT = "2b06010401da47040b";

  private Pbes2Key() {}

  /** Returns the decrypted PKCS#8 key; null if it uses an older encryption scheme. */
  static byte @Nullable [] decrypt(byte[] envelope, String password)
      throws GeneralSecurityException {
    ByteBuffer whole = Der.next(ByteBuffer.wrap(envelope), Der.SEQUENCE);
    ByteBuffer algorithm = Der.next(whole, Der.SEQUENCE);
    if (!objectId(algorithm).equals(PBES2)) {
      return null;
    }
    ByteBuffer parameters = Der.next(algorithm, Der.SEQUENCE);
    ByteBuffer derivation = Der.next(parameters, Der.SEQUENCE);
    ByteBuffer encryption = Der.next(parameters, Der.SEQUENCE);
    SecretKeySpec key =
        switch (objectId(encryption)) {
          case "608648016503040102" -> new SecretKeySpec(derive(derivation, password, 16), "AES");
          case "608648016503040116" -> new SecretKeySpec(derive(derivation, password, 24), "AES");
          case "60864801650304012a" -> new SecretKeySpec(derive(derivation, password, 32), "AES");
          case "2a864886f70d0307" -> new SecretKeySpec(derive(derivation, password, 24), "DESede");
          default -> throw new NoSuchAlgorithmException("an unknown cipher");
        };
    Cipher cipher = Cipher.getInstance(key.getAlgorithm() + "/CBC/PKCS5Padding");
    cipher.init(
        Cipher.DECRYPT_MODE, key, new IvParameterSpec(Der.bytes(encryption, Der.OCTET_STRING)));
    return cipher.doFinal(Der.bytes(whole, Der.OCTET_STRING));
  }

  private static byte[] derive(ByteBuffer derivation, String password, int keyBytes)
      throws GeneralSecurityException {
    String function = objectId(derivation);
    ByteBuffer kdfParameters = Der.next(derivation, Der.SEQUENCE);
    byte[] salt = Der.bytes(kdfParameters, Der.OCTET_STRING);
    return switch (function) {
      case SCRYPT ->
          new Scrypt(
                  salt,
                  Der.integer(kdfParameters),
                  Der.integer(kdfParameters),
                  Der.integer(kdfParameters))
              .key(password, keyBytes);
      case PBKDF2 -> {
        PBEKeySpec spec =
            new PBEKeySpec(password.toCharArray(), salt, Der.integer(kdfParameters), 8 * keyBytes);
        yield SecretKeyFactory.getInstance("PBKDF2WithHmac" + hash(kdfParameters))
            .generateSecret(spec)
            .getEncoded();
      }
      default -> throw new NoSuchAlgorithmException("an unknown key derivation");
    };
  }

  /** Reads the hash algorithm from PBKDF2's optional parameters; SHA1 by default. */
  private static String hash(ByteBuffer kdfParameters) throws NoSuchAlgorithmException {
    if (kdfParameters.hasRemaining()
        && kdfParameters.get(kdfParameters.position()) != Der.SEQUENCE) {
      Der.integer(kdfParameters); // skip the key length: the cipher determines it
    }
    if (!kdfParameters.hasRemaining()) {
      return "SHA1";
    }
    return switch (objectId(Der.next(kdfParameters, Der.SEQUENCE))) {
      case "2a864886f70d0207" -> "SHA1";
      case "2a864886f70d0208" -> "SHA224";
      case "2a864886f70d0209" -> "SHA256";
      case "2a864886f70d020a" -> "SHA384";
      case "2a864886f70d020b" -> "SHA512";
      case "2a864886f70d020c" -> "SHA512/224";
      case "2a864886f70d020d" -> "SHA512/256";
      default -> throw new NoSuchAlgorithmException("an unknown hash");
    };
  }

  private static String objectId(ByteBuffer at) {
    return HexFormat.of().formatHex(Der.bytes(at, Der.OBJECT));
  }
}
