package dev.millrace.engine.tls;

import java.io.IOException;
import java.security.AlgorithmParameters;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.security.interfaces.DSAPublicKey;
import java.security.interfaces.ECPublicKey;
import java.security.interfaces.RSAPublicKey;
import java.security.spec.PSSParameterSpec;
import java.util.List;

/** What OpenSSL's {@code @SECLEVEL} demands of the keys and signatures of certificates. */
record SecurityLevel(int number) {
  /** The default of current versions of OpenSSL. */
  static final SecurityLevel DEFAULT = new SecurityLevel(2);

  /** Leaves only the limits of Java itself. */
  static final SecurityLevel LOWEST = new SecurityLevel(0);

  /**
   * Higher levels also exclude groups for the key exchange, which the engines choose themselves.
   */
  static final int ENFORCED_MAX = 3;

  /** Checks a path that ends with a root, whose own signature proves nothing. */
  void require(List<X509Certificate> path) throws CertificateException {
    for (X509Certificate each : path) {
      requireKey(each);
    }
    for (X509Certificate each : path.subList(0, path.size() - 1)) {
      require(each, "signature", levelOfSignature(each));
    }
  }

  void requireKey(X509Certificate certificate) throws CertificateException {
    int level =
        switch (certificate.getPublicKey()) {
          case RSAPublicKey key -> levelOf(key.getModulus().bitLength(), 1024, 2048, 3072);
          case DSAPublicKey key -> levelOf(key.getY().bitLength(), 1000, 2000, 3000);
          case ECPublicKey key -> levelOf(key.getParams().getOrder().bitLength(), 160, 224, 256);
          default -> ENFORCED_MAX;
        };
    require(certificate, "key", level);
  }

  private static int levelOf(int bits, int... needed) {
    int level = 0;
    // Some generators make keys that are a bit short of their nominal size.
    while (level < needed.length && bits + 1 >= needed[level]) {
      level++;
    }
    return level;
  }

  private static int levelOfSignature(X509Certificate certificate) throws CertificateException {
    String digest = certificate.getSigAlgName();
    if (digest.equals("RSASSA-PSS")) {
      try {
        AlgorithmParameters parameters = AlgorithmParameters.getInstance(digest);
        parameters.init(certificate.getSigAlgParams());
        digest = parameters.getParameterSpec(PSSParameterSpec.class).getDigestAlgorithm();
      } catch (GeneralSecurityException | IOException e) {
        throw new CertificateException("the parameters of a signature are malformed", e);
      }
    }
    if (digest.matches("(MD\\d|SHA-?1).*")) {
      return 0;
    }
    return digest.contains("224") ? 2 : ENFORCED_MAX;
  }

  private void require(X509Certificate certificate, String part, int level)
      throws CertificateException {
    if (level < number) {
      throw new CertificateException(
          "the %s of the certificate '%s' is too weak for security level %d. Replace the certificate, or end tls-ciphers with @SECLEVEL=%d"
              .formatted(part, certificate.getSubjectX500Principal(), number, level));
    }
  }
}
