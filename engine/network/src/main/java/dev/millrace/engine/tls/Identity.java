package dev.millrace.engine.tls;

import dev.millrace.engine.config.ConfigException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.Signature;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.security.interfaces.RSAKey;
import java.util.List;

/** A certificate with its chain and its private key. */
record Identity(List<X509Certificate> chain, PrivateKey key) {
  /**
   * Reads a certificate and its private key, and checks that they match. As in OpenSSL, if the file
   * has only one certificate, the chain is completed from the trusted CAs.
   */
  static Identity read(Path certificate, Path keyFile, String password, Authorities authorities)
      throws ConfigException {
    List<X509Certificate> chain = CertificateFiles.read(certificate);
    PrivateKey key = PrivateKeyFile.read(keyFile, password);
    if (!keyMatches(chain.getFirst(), key)) {
      throw new ConfigException(
          "the private key in " + keyFile + " does not match the certificate in " + certificate);
    }
    try {
      authorities.level().requireKey(chain.getFirst());
    } catch (CertificateException e) {
      throw new ConfigException(certificate + ": " + e.getMessage());
    }
    return new Identity(chain.size() == 1 ? authorities.chainOf(chain.getFirst()) : chain, key);
  }

  private static boolean keyMatches(X509Certificate certificate, PrivateKey key) {
    if (key instanceof RSAKey privateKey) {
      return certificate.getPublicKey() instanceof RSAKey publicKey
          && publicKey.getModulus().equals(privateKey.getModulus());
    }
    String algorithm = key.getAlgorithm().equals("EC") ? "SHA256withECDSA" : key.getAlgorithm();
    try {
      Signature signature = Signature.getInstance(algorithm);
      signature.initSign(key);
      signature.update(certificate.getSignature());
      byte[] signed = signature.sign();
      signature.initVerify(certificate.getPublicKey());
      signature.update(certificate.getSignature());
      return signature.verify(signed);
    } catch (GeneralSecurityException e) {
      return false;
    }
  }
}
