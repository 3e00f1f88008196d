package dev.millrace.engine.tls;

import java.security.GeneralSecurityException;
import java.security.cert.CertPathValidator;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.PKIXParameters;
import java.security.cert.TrustAnchor;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Set;

/** Applies the path length and name constraints of a root CA, which Java ignores. */
final class RootConstraints {
  private static final String NAME_CONSTRAINTS = "2.5.29.30";

  private RootConstraints() {}

  /** Checks a path that begins with the peer's certificate and ends with the root. */
  static void require(List<X509Certificate> path) throws CertificateException {
    X509Certificate root = path.getLast();
    if (path.size() == 1) {
      return;
    }
    long intermediates =
        path.subList(1, path.size() - 1).stream()
            .filter(each -> !Authorities.isSelfIssued(each))
            .count();
    if (root.getBasicConstraints() >= 0 && intermediates > root.getBasicConstraints()) {
      throw new CertificateException(
          "the chain is longer than the CA '" + root.getSubjectX500Principal() + "' allows");
    }
    if (root.getExtensionValue(NAME_CONSTRAINTS) == null) {
      return;
    }
    try {
      // As the first link below itself, the root is treated like any other CA.
      PKIXParameters parameters = new PKIXParameters(Set.of(new TrustAnchor(root, null)));
      parameters.setRevocationEnabled(false);
      CertPathValidator.getInstance("PKIX")
          .validate(CertificateFactory.getInstance("X.509").generateCertPath(path), parameters);
    } catch (GeneralSecurityException e) {
      throw new CertificateException(
          "the chain violates the constraints of the CA '%s': %s"
              .formatted(root.getSubjectX500Principal(), e.getMessage()),
          e);
    }
  }
}
