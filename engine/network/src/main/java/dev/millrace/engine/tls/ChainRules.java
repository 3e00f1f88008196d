package dev.millrace.engine.tls;

import java.math.BigInteger;
import java.security.GeneralSecurityException;
import java.security.cert.CertPathValidator;
import java.security.cert.CertPathValidatorException;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.PKIXParameters;
import java.security.cert.PKIXReason;
import java.security.cert.TrustAnchor;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Collections;
import java.util.Date;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import org.bouncycastle.asn1.ASN1BitString;
import org.bouncycastle.asn1.ASN1ObjectIdentifier;
import org.bouncycastle.asn1.misc.MiscObjectIdentifiers;
import org.bouncycastle.asn1.misc.NetscapeCertType;
import org.bouncycastle.asn1.ocsp.OCSPObjectIdentifiers;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.bouncycastle.asn1.x509.NameConstraints;

/**
 * All that a peer's chain must satisfy. The rules are OpenSSL's, and so those of Redis. Java's
 * trust manager differs in both directions (docs/decisions/0018).
 *
 * @param path begins with the peer's certificate and ends with a trusted one; each is signed by the
 *     next
 */
record ChainRules(List<X509Certificate> path, Purpose purpose, Instant now) {
  /** The extensions that may be critical. As in Redis, policies and revocation have no effect. */
  private static final Set<ASN1ObjectIdentifier> KNOWN =
      Set.of(
          Extension.basicConstraints,
          Extension.keyUsage,
          Extension.extendedKeyUsage,
          Extension.subjectAlternativeName,
          Extension.nameConstraints,
          MiscObjectIdentifiers.netscapeCertType,
          Extension.certificatePolicies,
          Extension.policyConstraints,
          Extension.policyMappings,
          Extension.inhibitAnyPolicy,
          Extension.cRLDistributionPoints,
          OCSPObjectIdentifiers.id_pkix_ocsp_nocheck);

  private static final String PROXY_CERTIFICATE = "1.3.6.1.5.5.7.1.14";

  /** The last two are the obsolete usages for Server Gated Cryptography. */
  private static final Set<KeyPurposeId> OF_SERVERS =
      Set.of(KeyPurposeId.id_kp_serverAuth, KeyPurposeId.id_kp_nsSGC, KeyPurposeId.id_kp_msSGC);

  /** Checks the path from its root down. */
  void require(SecurityLevel level, Function<X509Certificate, TrustSettings> settings)
      throws CertificateException {
    level.require(path);
    for (int depth = path.size() - 1; depth >= 0; depth--) {
      X509Certificate certificate = path.get(depth);
      Optional<String> outOfDate = Validity.fault(certificate, now);
      if (outOfDate.isPresent()) {
        throw new CertificateException(outOfDate.get());
      }
      requireKnownExtensions(certificate);
      requireUse(depth, settings.apply(certificate));
      if (depth > 0) {
        requireAuthority(depth);
      }
      if (depth < path.size() - 1) {
        requireEnabledAlgorithms(certificate, path.get(depth + 1));
      }
      requirePermittedNames(depth);
    }
  }

  private static void requireKnownExtensions(X509Certificate certificate)
      throws CertificateException {
    for (String type :
        Objects.requireNonNullElse(certificate.getCriticalExtensionOIDs(), Set.<String>of())) {
      if (!KNOWN.contains(new ASN1ObjectIdentifier(type))) {
        throw fault(certificate, "has the unknown critical extension " + type);
      }
    }
    if (certificate.getExtensionValue(PROXY_CERTIFICATE) != null) {
      throw fault(certificate, "is a proxy certificate");
    }
  }

  private void requireUse(int depth, TrustSettings settings) throws CertificateException {
    X509Certificate certificate = path.get(depth);
    if (settings.rejects(purpose)) {
      throw fault(certificate, "has trust settings that exclude this use");
    }
    if (depth == path.size() - 1 && settings.trusts(purpose)) {
      return;
    }
    boolean isClient = purpose == Purpose.CLIENT;
    Set<KeyPurposeId> accepted = isClient ? Set.of(KeyPurposeId.id_kp_clientAuth) : OF_SERVERS;
    if (Extensions.readList(certificate, Extension.extendedKeyUsage, KeyPurposeId::getInstance)
        .filter(usages -> Collections.disjoint(usages, accepted))
        .isPresent()) {
      String usage = isClient ? "clientAuth" : "serverAuth";
      throw fault(certificate, "has an extended key usage that lacks " + usage);
    }
    if (depth == 0) {
      requireUseByPeer(certificate, isClient);
    }
  }

  private static void requireUseByPeer(X509Certificate certificate, boolean isClient)
      throws CertificateException {
    int keyUsages =
        KeyUsage.digitalSignature
            | KeyUsage.keyAgreement
            | (isClient ? 0 : KeyUsage.keyEncipherment);
    if (!allows(certificate, Extension.keyUsage, keyUsages).orElse(true)) {
      throw fault(certificate, "has a key usage that lacks digitalSignature");
    }
    int type = isClient ? NetscapeCertType.sslClient : NetscapeCertType.sslServer;
    if (!allows(certificate, MiscObjectIdentifiers.netscapeCertType, type).orElse(true)) {
      throw fault(certificate, "has an nsCertType that lacks " + (isClient ? "client" : "server"));
    }
  }

  private void requireAuthority(int depth) throws CertificateException {
    X509Certificate certificate = path.get(depth);
    Optional<Boolean> maySign = allows(certificate, Extension.keyUsage, KeyUsage.keyCertSign);
    if (!maySign.orElse(true)) {
      throw fault(certificate, "has a key usage that lacks keyCertSign");
    }
    Optional<BasicConstraints> constraints =
        Extensions.read(certificate, Extension.basicConstraints, BasicConstraints::getInstance);
    // A root may be a CA by one of the signs that are older than basicConstraints.
    boolean isOldRoot =
        depth == path.size() - 1
            && (maySign.isPresent()
                || (certificate.getVersion() == 1 && Authorities.isSelfIssued(certificate))
                || allows(
                        certificate, MiscObjectIdentifiers.netscapeCertType, NetscapeCertType.sslCA)
                    .orElse(false));
    if (!constraints.map(BasicConstraints::isCA).orElse(isOldRoot)) {
      throw fault(certificate, "is not a CA: it needs basicConstraints=CA:TRUE");
    }
    long below =
        path.subList(1, depth).stream().filter(each -> !Authorities.isSelfIssued(each)).count();
    if (constraints
        .map(BasicConstraints::getPathLenConstraint)
        .filter(limit -> limit.compareTo(BigInteger.valueOf(below)) < 0)
        .isPresent()) {
      throw new CertificateException(
          "the chain is longer than the CA '" + certificate.getSubjectX500Principal() + "' allows");
    }
  }

  /** Lets Java check one signature, so that {@code jdk.certpath.disabledAlgorithms} applies. */
  @SuppressWarnings("JavaUtilDate") // The validator takes no other type.
  private void requireEnabledAlgorithms(X509Certificate certificate, X509Certificate issuer)
      throws CertificateException {
    try {
      PKIXParameters parameters =
          new PKIXParameters(
              Set.of(
                  new TrustAnchor(issuer.getSubjectX500Principal(), issuer.getPublicKey(), null)));
      parameters.setRevocationEnabled(false);
      parameters.setDate(Date.from(now));
      CertPathValidator.getInstance("PKIX")
          .validate(
              CertificateFactory.getInstance("X.509").generateCertPath(List.of(certificate)),
              parameters);
    } catch (GeneralSecurityException e) {
      boolean isAboutExtensions =
          e instanceof CertPathValidatorException refusal
              && (refusal.getReason() == PKIXReason.UNRECOGNIZED_CRIT_EXT
                  || refusal.getReason() == PKIXReason.INVALID_POLICY);
      if (!isAboutExtensions) {
        throw fault(certificate, "is refused by Java: " + e.getMessage());
      }
    }
  }

  private void requirePermittedNames(int depth) throws CertificateException {
    X509Certificate certificate = path.get(depth);
    List<GeneralName> alternatives =
        Extensions.readList(certificate, Extension.subjectAlternativeName, GeneralName::getInstance)
            .orElse(List.of());
    if (depth > 0 && Authorities.isSelfIssued(certificate)) {
      return;
    }
    for (X509Certificate authority : path.subList(depth + 1, path.size())) {
      Optional<String> violation =
          Extensions.read(authority, Extension.nameConstraints, NameConstraints::getInstance)
              .flatMap(constraints ->
                  CertifiedNames.of(certificate, alternatives, depth == 0).violation(constraints));
      if (violation.isPresent()) {
        throw fault(
            certificate,
            "violates the name constraints of the CA '%s': %s"
                .formatted(authority.getSubjectX500Principal(), violation.get()));
      }
    }
  }

  /** Whether an extension has one of these bits; empty if the certificate lacks the extension. */
  private static Optional<Boolean> allows(
      X509Certificate certificate, ASN1ObjectIdentifier extension, int bits)
      throws CertificateException {
    return Extensions.read(
        certificate, extension, value -> (ASN1BitString.getInstance(value).intValue() & bits) != 0);
  }

  private static CertificateException fault(X509Certificate certificate, String what) {
    return new CertificateException(
        "the certificate '" + certificate.getSubjectX500Principal() + "' " + what);
  }
}
