package dev.millrace.engine.tls;

import java.io.IOException;
import java.io.InputStream;
import java.io.PushbackInputStream;
import java.security.cert.CRL;
import java.security.cert.CRLException;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.CertificateFactorySpi;
import java.util.Collection;

/**
 * Parses the certificate of a TLS peer only if it is DER, as TLS requires. The JDK's factory takes
 * anything else for PEM, and gives it to a Base64 decoder that can corrupt the heap
 * (CVE-2026-114938). The JVM of an embedded server may have neither the fix nor our flags.
 */
final class DerOnlyFactory extends CertificateFactorySpi {
  private static final int DER_SEQUENCE = 0x30;

  private final CertificateFactory factory;

  DerOnlyFactory(CertificateFactory factory) {
    this.factory = factory;
  }

  @Override
  public Certificate engineGenerateCertificate(InputStream encoded) throws CertificateException {
    PushbackInputStream in = new PushbackInputStream(encoded);
    try {
      if (in.read() != DER_SEQUENCE) {
        throw new CertificateException("the peer's certificate is not in DER format");
      }
      in.unread(DER_SEQUENCE);
    } catch (IOException e) {
      throw new CertificateException(e);
    }
    return factory.generateCertificate(in);
  }

  // The TLS engines call none of the following.

  @Override
  public Collection<? extends Certificate> engineGenerateCertificates(InputStream encoded)
      throws CertificateException {
    return factory.generateCertificates(encoded);
  }

  @Override
  public CRL engineGenerateCRL(InputStream encoded) throws CRLException {
    return factory.generateCRL(encoded);
  }

  @Override
  public Collection<? extends CRL> engineGenerateCRLs(InputStream encoded) throws CRLException {
    return factory.generateCRLs(encoded);
  }
}
