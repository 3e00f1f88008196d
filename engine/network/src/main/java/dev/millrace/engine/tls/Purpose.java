package dev.millrace.engine.tls;

import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.Collections;
import java.util.List;

/** The side of a connection that a peer's certificate is checked for. */
enum Purpose {
  CLIENT("clientAuth", "1.3.6.1.5.5.7.3.2"),
  // The last two are the obsolete usages for Server Gated Cryptography.
  SERVER("serverAuth", "1.3.6.1.5.5.7.3.1", "2.16.840.1.113730.4.1", "1.3.6.1.4.1.311.10.3.3");

  private final String usage;
  private final String identifiers;

  Purpose(String usage, String... identifiers) {
    this.usage = usage;
    this.identifiers = String.join(" ", identifiers);
  }

  /**
   * Java checks only a peer's own extended key usage, and lets "any" pass. OpenSSL does neither.
   */
  void require(X509Certificate certificate) throws CertificateException {
    List<String> usages = certificate.getExtendedKeyUsage();
    if (usages != null && Collections.disjoint(usages, List.of(identifiers.split(" ")))) {
      throw new CertificateException(
          "the extended key usage of the certificate '%s' lacks %s"
              .formatted(certificate.getSubjectX500Principal(), usage));
    }
  }
}
