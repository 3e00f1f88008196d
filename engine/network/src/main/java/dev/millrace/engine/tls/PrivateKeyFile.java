package dev.millrace.engine.tls;

import dev.millrace.engine.config.ConfigException;
import java.io.IOException;
import java.io.StringReader;
import java.io.StringWriter;
import java.nio.file.Path;
import java.security.PrivateKey;
import java.util.Optional;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.asn1.x9.X9ObjectIdentifiers;
import org.bouncycastle.crypto.InvalidCipherTextException;
import org.bouncycastle.openssl.PEMEncryptedKeyPair;
import org.bouncycastle.openssl.PEMKeyPair;
import org.bouncycastle.openssl.PEMParser;
import org.bouncycastle.openssl.jcajce.JcaPEMKeyConverter;
import org.bouncycastle.pkcs.PKCS8EncryptedPrivateKeyInfo;
import org.bouncycastle.pkcs.PKCSException;
import org.bouncycastle.util.io.pem.PemObject;
import org.bouncycastle.util.io.pem.PemWriter;

/**
 * Reads a private key in any format that {@code openssl} writes: PKCS#8 or the legacy RSA and EC
 * formats, each with or without a password.
 */
final class PrivateKeyFile {
  private PrivateKeyFile() {}

  /**
   * The first private key of a file.
   *
   * @param password empty for none
   */
  static PrivateKey read(Path file, String password) throws ConfigException {
    PemObject block =
        PemFile.read(file).stream()
            .filter(each -> each.getType().endsWith("PRIVATE KEY"))
            .findFirst()
            .orElseThrow(() -> PemFile.lacks(file, "private key"));
    try {
      Object parsed = parse(block);
      PrivateKeyInfo info =
          switch (parsed) {
            case PrivateKeyInfo plain -> plain;
            case PEMKeyPair legacy -> legacy.getPrivateKeyInfo();
            default -> decrypt(file, parsed, password);
          };
      Optional<String> form = UnusableForms.ofPrivateKey(info);
      if (form.isPresent()) {
        throw new ConfigException(file + " has " + form.get());
      }
      // By default it asks for ECDSA, which only the provider of an embedding application may have.
      return new JcaPEMKeyConverter()
          .setAlgorithmMapping(X9ObjectIdentifiers.id_ecPublicKey, "EC")
          .getPrivateKey(info);
    } catch (IOException | RuntimeException e) {
      throw new ConfigException(file + " contains no usable private key: " + e.getMessage());
    }
  }

  /** The parser gets only this block, because it refuses others, such as DH parameters. */
  private static Object parse(PemObject block) throws IOException {
    StringWriter text = new StringWriter();
    try (PemWriter writer = new PemWriter(text)) {
      writer.writeObject(block);
    }
    try (PEMParser parser = new PEMParser(new StringReader(text.toString()))) {
      return parser.readObject();
    }
  }

  private static PrivateKeyInfo decrypt(Path file, Object encrypted, String password)
      throws ConfigException {
    if (password.isEmpty()) {
      throw new ConfigException(file + " is encrypted, but no passphrase is configured for it");
    }
    try {
      return encrypted instanceof PKCS8EncryptedPrivateKeyInfo pkcs8
          ? KeyDecryption.decrypt(pkcs8, password)
          : KeyDecryption.decrypt((PEMEncryptedKeyPair) encrypted, password);
    } catch (IOException | PKCSException | InvalidCipherTextException | RuntimeException e) {
      throw new ConfigException(
          file
              + " cannot be decrypted: check its passphrase, or convert it with openssl pkey"
              + " -aes256 ("
              + e.getMessage()
              + ")");
    }
  }
}
