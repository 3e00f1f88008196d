package dev.millrace.engine.tls;

import java.io.IOException;
import java.util.Set;
import org.bouncycastle.asn1.ASN1ObjectIdentifier;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.openssl.CertificateTrustBlock;
import org.bouncycastle.openssl.X509TrustedCertificateBlock;

/**
 * The uses for which {@code openssl x509 -addtrust} and {@code -addreject} have marked a {@code
 * TRUSTED CERTIFICATE}.
 */
record TrustSettings(Set<ASN1ObjectIdentifier> trusted, Set<ASN1ObjectIdentifier> rejected) {
  static final TrustSettings NONE = new TrustSettings(Set.of(), Set.of());

  /** Parses the content of the certificate's PEM block. */
  static TrustSettings of(byte[] content) throws IOException {
    CertificateTrustBlock marks = new X509TrustedCertificateBlock(content).getTrustBlock();
    return marks == null ? NONE : new TrustSettings(marks.getUses(), marks.getProhibitions());
  }

  /** Whether the certificate ends a chain, even if it is not a root or has another key usage. */
  boolean trusts(Purpose purpose) {
    return names(trusted, purpose);
  }

  boolean rejects(Purpose purpose) {
    return names(rejected, purpose) || (!trusted.isEmpty() && !trusts(purpose));
  }

  private static boolean names(Set<ASN1ObjectIdentifier> uses, Purpose purpose) {
    KeyPurposeId use =
        purpose == Purpose.CLIENT ? KeyPurposeId.id_kp_clientAuth : KeyPurposeId.id_kp_serverAuth;
    return uses.contains(use.toOID()) || uses.contains(KeyPurposeId.anyExtendedKeyUsage.toOID());
  }
}
