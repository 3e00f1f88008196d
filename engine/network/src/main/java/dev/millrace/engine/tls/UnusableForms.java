package dev.millrace.engine.tls;

import java.io.IOException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.bouncycastle.asn1.ASN1InputStream;
import org.bouncycastle.asn1.ASN1ObjectIdentifier;
import org.bouncycastle.asn1.edec.EdECObjectIdentifiers;
import org.bouncycastle.asn1.pkcs.PKCSObjectIdentifiers;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.asn1.pkcs.RSAPrivateKey;
import org.bouncycastle.asn1.sec.SECObjectIdentifiers;
import org.bouncycastle.asn1.x509.AlgorithmIdentifier;
import org.bouncycastle.asn1.x509.Certificate;
import org.bouncycastle.asn1.x509.SubjectPublicKeyInfo;
import org.bouncycastle.asn1.x9.ECNamedCurveTable;
import org.bouncycastle.asn1.x9.X9ObjectIdentifiers;

/**
 * The forms of certificates and keys that OpenSSL can use and Java cannot. Each text names the form
 * and its remedy, and follows "FILE has".
 */
final class UnusableForms {
  private static final String NEW_KEY =
      ". Make a new key with openssl genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-256, and"
          + " issue a certificate for it";
  private static final String CONVERT =
      ". Convert the key with openssl ec -in KEY -param_enc named_curve -conv_form uncompressed";
  private static final String REISSUE = ", and issue the certificate again";
  private static final byte UNCOMPRESSED = 4;

  private static final Set<ASN1ObjectIdentifier> ALGORITHMS =
      Set.of(
          PKCSObjectIdentifiers.rsaEncryption,
          PKCSObjectIdentifiers.id_RSASSA_PSS,
          X9ObjectIdentifiers.id_ecPublicKey,
          EdECObjectIdentifiers.id_Ed25519,
          EdECObjectIdentifiers.id_Ed448);

  private static final Set<ASN1ObjectIdentifier> CURVES =
      Set.of(
          SECObjectIdentifiers.secp256r1,
          SECObjectIdentifiers.secp384r1,
          SECObjectIdentifiers.secp521r1);

  private UnusableForms() {}

  /** Why Java's TLS cannot sign with a key, if so. */
  static Optional<String> ofPrivateKey(PrivateKeyInfo key) throws IOException {
    AlgorithmIdentifier algorithm = key.getPrivateKeyAlgorithm();
    if (algorithm.getAlgorithm().on(PKCSObjectIdentifiers.pkcs_1)
        && RSAPrivateKey.getInstance(key.parsePrivateKey()).getVersion().signum() != 0) {
      return Optional.of("an RSA key with more than two primes, which Java cannot use" + NEW_KEY);
    }
    return ALGORITHMS.contains(algorithm.getAlgorithm())
        ? ofCurve(algorithm, CONVERT)
        : Optional.of("a key that is not RSA, EC or EdDSA, which Java's TLS cannot use" + NEW_KEY);
  }

  /** Why Java cannot verify signatures by the key of a certificate that it has read, if so. */
  static Optional<String> ofPublicKey(X509Certificate certificate) {
    return ofPublicKey(SubjectPublicKeyInfo.getInstance(certificate.getPublicKey().getEncoded()));
  }

  private static Optional<String> ofPublicKey(SubjectPublicKeyInfo key) {
    boolean isCompressed =
        isEc(key.getAlgorithm()) && key.getPublicKeyData().getBytes()[0] != UNCOMPRESSED;
    return ofCurve(key.getAlgorithm(), CONVERT + REISSUE)
        .or(() ->
            isCompressed
                ? Optional.of("a compressed EC point, which Java cannot read" + CONVERT + REISSUE)
                : Optional.empty());
  }

  private static boolean isEc(AlgorithmIdentifier algorithm) {
    return algorithm.getAlgorithm().equals(X9ObjectIdentifiers.id_ecPublicKey);
  }

  private static Optional<String> ofCurve(AlgorithmIdentifier algorithm, String conversion) {
    if (!isEc(algorithm)) {
      return Optional.empty();
    }
    if (!(algorithm.getParameters() instanceof ASN1ObjectIdentifier curve)) {
      return Optional.of("explicit curve parameters, which Java cannot read" + conversion);
    }
    String name = Objects.requireNonNullElse(ECNamedCurveTable.getName(curve), curve.getId());
    return CURVES.contains(curve)
        ? Optional.empty()
        : Optional.of("a key on the curve " + name + ", which Java cannot use" + NEW_KEY);
  }

  /** Explains the refusal of Java's parser. Empty if the content is no certificate at all. */
  static Optional<String> ofCertificate(byte[] content, CertificateException refusal) {
    String reason = String.valueOf(refusal.getMessage());
    if (reason.contains("Empty issuer")) {
      return Optional.of(
          "a certificate whose issuer has an empty subject, which Java cannot read. Issue the CA or"
              + " the self-signed certificate again with a subject: openssl req -subj /CN=NAME, or"
              + " commonName in cert-manager");
    }
    if (reason.contains("Empty subject") || reason.contains("subject field is empty")) {
      return Optional.of(
          "a certificate with neither a subject nor a critical subjectAltName, which Java cannot"
              + " read. Issue it again with a subject: openssl req -subj /CN=NAME");
    }
    try (ASN1InputStream in = new ASN1InputStream(content)) {
      Certificate certificate = Certificate.getInstance(in.readObject());
      String form =
          ofPublicKey(certificate.getSubjectPublicKeyInfo())
              .orElse("a form that Java cannot read (" + reason + "). Issue it again");
      return Optional.of("the certificate '" + certificate.getSubject() + "' with " + form);
    } catch (IOException | RuntimeException _) {
      return Optional.empty();
    }
  }
}
