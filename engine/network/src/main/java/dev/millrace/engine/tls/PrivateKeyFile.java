package dev.millrace.engine.tls;

import dev.millrace.engine.config.ConfigException;
import java.io.IOException;
import java.io.StringReader;
import java.io.StringWriter;
import java.math.BigInteger;
import java.nio.file.Path;
import java.security.PrivateKey;
import java.util.Set;
import org.bouncycastle.asn1.ASN1ObjectIdentifier;
import org.bouncycastle.asn1.edec.EdECObjectIdentifiers;
import org.bouncycastle.asn1.misc.MiscObjectIdentifiers;
import org.bouncycastle.asn1.misc.ScryptParams;
import org.bouncycastle.asn1.pkcs.KeyDerivationFunc;
import org.bouncycastle.asn1.pkcs.PBES2Parameters;
import org.bouncycastle.asn1.pkcs.PKCSObjectIdentifiers;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.asn1.x509.AlgorithmIdentifier;
import org.bouncycastle.asn1.x9.X9ObjectIdentifiers;
import org.bouncycastle.jce.provider.BouncyCastleProvider;
import org.bouncycastle.openssl.PEMEncryptedKeyPair;
import org.bouncycastle.openssl.PEMKeyPair;
import org.bouncycastle.openssl.PEMParser;
import org.bouncycastle.openssl.jcajce.JcaPEMKeyConverter;
import org.bouncycastle.openssl.jcajce.JcePEMDecryptorProviderBuilder;
import org.bouncycastle.pkcs.PKCS8EncryptedPrivateKeyInfo;
import org.bouncycastle.pkcs.PKCSException;
import org.bouncycastle.pkcs.jcajce.JcePKCSPBEInputDecryptorProviderBuilder;
import org.bouncycastle.util.Strings;
import org.bouncycastle.util.io.pem.PemObject;
import org.bouncycastle.util.io.pem.PemWriter;

/**
 * Reads a private key in any format that {@code openssl} writes: PKCS#8 or the legacy RSA and EC
 * formats, each with or without a password.
 */
final class PrivateKeyFile {
  private static final Set<ASN1ObjectIdentifier> ALGORITHMS =
      Set.of(
          PKCSObjectIdentifiers.rsaEncryption,
          PKCSObjectIdentifiers.id_RSASSA_PSS,
          X9ObjectIdentifiers.id_ecPublicKey,
          EdECObjectIdentifiers.id_Ed25519,
          EdECObjectIdentifiers.id_Ed448);

  /** The server's heap is small, and the server exits when it is full. */
  private static final BigInteger SCRYPT_BYTES_MAX = BigInteger.valueOf(64 << 20);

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
            .orElseThrow(
                () -> new ConfigException(file + " contains no private key in PEM format"));
    try {
      Object parsed = parse(block);
      PrivateKeyInfo info =
          switch (parsed) {
            case PrivateKeyInfo plain -> plain;
            case PEMKeyPair legacy -> legacy.getPrivateKeyInfo();
            default -> decrypt(file, parsed, password.toCharArray());
          };
      if (!ALGORITHMS.contains(info.getPrivateKeyAlgorithm().getAlgorithm())) {
        throw new IOException("the key algorithm is not RSA, EC or EdDSA");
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

  private static PrivateKeyInfo decrypt(Path file, Object encrypted, char[] password)
      throws ConfigException {
    if (password.length == 0) {
      throw new ConfigException(file + " is encrypted, but no passphrase is configured for it");
    }
    BouncyCastleProvider ciphers = new BouncyCastleProvider();
    try {
      if (encrypted instanceof PKCS8EncryptedPrivateKeyInfo pkcs8) {
        if (scryptBytes(pkcs8.getEncryptionAlgorithm()).compareTo(SCRYPT_BYTES_MAX) > 0) {
          throw new ConfigException(
              file + " needs over 64 MB to be decrypted: convert it with openssl pkey -aes256");
        }
        // For this scheme OpenSSL takes the password's UTF-8, and the library one byte of each
        // char.
        boolean takesBytes =
            pkcs8
                .getEncryptionAlgorithm()
                .getAlgorithm()
                .equals(PKCSObjectIdentifiers.pbeWithMD5AndDES_CBC);
        char[] chars =
            takesBytes ? Strings.asCharArray(Strings.toUTF8ByteArray(password)) : password;
        return pkcs8.decryptPrivateKeyInfo(
            new JcePKCSPBEInputDecryptorProviderBuilder().setProvider(ciphers).build(chars));
      }
      return ((PEMEncryptedKeyPair) encrypted)
          .decryptKeyPair(new JcePEMDecryptorProviderBuilder().setProvider(ciphers).build(password))
          .getPrivateKeyInfo();
    } catch (IOException | PKCSException | RuntimeException e) {
      throw new ConfigException(
          file
              + " cannot be decrypted: check its passphrase, or convert it with openssl pkey"
              + " -aes256 ("
              + e.getMessage()
              + ")");
    }
  }

  /** The memory that deriving the key takes; 0 for other functions than scrypt. */
  private static BigInteger scryptBytes(AlgorithmIdentifier scheme) {
    if (!scheme.getAlgorithm().equals(PKCSObjectIdentifiers.id_PBES2)) {
      return BigInteger.ZERO;
    }
    KeyDerivationFunc function =
        PBES2Parameters.getInstance(scheme.getParameters()).getKeyDerivationFunc();
    if (!function.getAlgorithm().equals(MiscObjectIdentifiers.id_scrypt)) {
      return BigInteger.ZERO;
    }
    ScryptParams scrypt = ScryptParams.getInstance(function.getParameters());
    BigInteger blocks = scrypt.getCostParameter().max(scrypt.getParallelizationParameter());
    return blocks.multiply(scrypt.getBlockSize()).multiply(BigInteger.valueOf(128));
  }
}
