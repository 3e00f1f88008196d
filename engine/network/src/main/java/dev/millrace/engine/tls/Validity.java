package dev.millrace.engine.tls;

import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Optional;

/** Checks the validity periods of certificates. */
final class Validity {
  private Validity() {}

  static Instant start(X509Certificate certificate) {
    return certificate.getNotBefore().toInstant();
  }

  static Instant end(X509Certificate certificate) {
    return certificate.getNotAfter().toInstant();
  }

  static boolean isValid(X509Certificate certificate, Instant now) {
    return !now.isBefore(start(certificate)) && !now.isAfter(end(certificate));
  }

  /**
   * Describes a certificate that is expired or not yet valid, as in "the certificate 'CN=x' expired
   * at …".
   */
  static Optional<String> fault(X509Certificate certificate, Instant now) {
    if (isValid(certificate, now)) {
      return Optional.empty();
    }
    String when =
        now.isAfter(end(certificate))
            ? "expired at " + end(certificate)
            : "is not valid before " + start(certificate);
    return Optional.of("the certificate '" + certificate.getSubjectX500Principal() + "' " + when);
  }
}
