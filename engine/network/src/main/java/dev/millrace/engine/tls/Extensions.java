package dev.millrace.engine.tls;

import java.io.IOException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;
import org.bouncycastle.asn1.ASN1ObjectIdentifier;
import org.bouncycastle.asn1.ASN1Sequence;
import org.bouncycastle.cert.jcajce.JcaX509ExtensionUtils;

/**
 * Reads the extensions of a certificate. Java's own getters report a malformed extension as absent
 * unless it is critical, which would lift its restriction.
 */
final class Extensions {
  private Extensions() {}

  static <T> Optional<T> read(
      X509Certificate certificate, ASN1ObjectIdentifier type, Function<Object, T> parser)
      throws CertificateException {
    byte[] value = certificate.getExtensionValue(type.getId());
    try {
      return value == null
          ? Optional.empty()
          : Optional.of(parser.apply(JcaX509ExtensionUtils.parseExtensionValue(value)));
    } catch (IOException | RuntimeException e) {
      throw new CertificateException(
          "the extension %s of the certificate '%s' is malformed"
              .formatted(type, certificate.getSubjectX500Principal()),
          e);
    }
  }

  static <T> Optional<List<T>> readList(
      X509Certificate certificate, ASN1ObjectIdentifier type, Function<Object, T> parser)
      throws CertificateException {
    return read(
        certificate,
        type,
        value -> Stream.of(ASN1Sequence.getInstance(value).toArray()).map(parser).toList());
  }
}
