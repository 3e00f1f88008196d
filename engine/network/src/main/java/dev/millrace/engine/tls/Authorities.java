package dev.millrace.engine.tls;

import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.bouncycastle.asn1.ASN1OctetString;
import org.bouncycastle.asn1.x509.AuthorityKeyIdentifier;
import org.bouncycastle.asn1.x509.Extension;

/**
 * The trusted certificate authorities (CAs). Finds the path from a peer's certificate to a root as
 * OpenSSL does, and leaves all checks of that path to {@link ChainRules}.
 *
 * <p>Threads: any.
 */
final class Authorities {
  private static final int PATH_LENGTH_MAX = 12;

  private final Map<X509Certificate, TrustSettings> all = new LinkedHashMap<>();
  private final SecurityLevel level;
  private final InstantSource clock;

  Authorities(List<CertificateFiles.Entry> listed, SecurityLevel level, InstantSource clock) {
    this.level = level;
    listed.forEach(each -> all.putIfAbsent(each.certificate(), each.trust()));
    this.clock = clock;
  }

  SecurityLevel level() {
    return level;
  }

  List<X509Certificate> all() {
    return List.copyOf(all.keySet());
  }

  static boolean isSelfIssued(X509Certificate certificate) {
    return certificate.getSubjectX500Principal().equals(certificate.getIssuerX500Principal());
  }

  private List<X509Certificate> issuersOf(X509Certificate certificate) {
    return all.keySet().stream().filter(issuer -> hasSigned(issuer, certificate)).toList();
  }

  private static boolean hasSigned(X509Certificate issuer, X509Certificate certificate) {
    if (!issuer.getSubjectX500Principal().equals(certificate.getIssuerX500Principal())) {
      return false;
    }
    try {
      certificate.verify(issuer.getPublicKey());
      return isNamedBy(issuer, certificate);
    } catch (GeneralSecurityException anotherKey) {
      return false;
    }
  }

  /** Whether the authority key identifier of {@code certificate} allows this issuer. */
  private static boolean isNamedBy(X509Certificate issuer, X509Certificate certificate)
      throws CertificateException {
    Optional<AuthorityKeyIdentifier> named =
        Extensions.read(
            certificate, Extension.authorityKeyIdentifier, AuthorityKeyIdentifier::getInstance);
    Optional<ASN1OctetString> key =
        Extensions.read(issuer, Extension.subjectKeyIdentifier, ASN1OctetString::getInstance);
    return named
            .map(AuthorityKeyIdentifier::getAuthorityCertSerialNumber)
            .map(issuer.getSerialNumber()::equals)
            .orElse(true)
        && named
            .map(AuthorityKeyIdentifier::getKeyIdentifierObject)
            .flatMap(wanted -> key.map(wanted::equals))
            .orElse(true);
  }

  /** Like OpenSSL, this goes by the names and the type of key, and verifies no signature. */
  private static boolean isSelfSigned(X509Certificate certificate) throws CertificateException {
    // RS, EC or Ed, as in SHA256withRSA, RSASSA-PSS, SHA256withECDSA and Ed25519.
    String keyType = certificate.getPublicKey().getAlgorithm().substring(0, 2);
    return isSelfIssued(certificate)
        && isNamedBy(certificate, certificate)
        && certificate.getSigAlgName().contains(keyType);
  }

  /** Builds the chain from {@code leaf} up to the root, using the currently valid CAs. */
  List<X509Certificate> chainOf(X509Certificate leaf) {
    Instant now = clock.instant();
    List<X509Certificate> chain = new ArrayList<>(List.of(leaf));
    while (!isSelfIssued(chain.getLast())) {
      Optional<X509Certificate> next =
          issuersOf(chain.getLast()).stream()
              .filter(issuer -> Validity.isValid(issuer, now) && !chain.contains(issuer))
              .max(Comparator.comparing(Validity::end));
      if (next.isEmpty()) {
        break;
      }
      chain.add(next.get());
    }
    return chain;
  }

  /** Verifies a peer's chain. */
  void verify(X509Certificate[] chain, Purpose purpose) throws CertificateException {
    Instant now = clock.instant();
    new ChainRules(pathToRoot(List.of(chain), purpose, now), purpose, now)
        .require(level, this::trustOf);
  }

  private TrustSettings trustOf(X509Certificate certificate) {
    return all.getOrDefault(certificate, TrustSettings.NONE);
  }

  /**
   * Follows the issuers from a peer's certificate. Listed ones come before those it has sent, and
   * only listed ones follow a listed one.
   */
  private List<X509Certificate> pathToRoot(List<X509Certificate> sent, Purpose purpose, Instant now)
      throws CertificateException {
    List<X509Certificate> path = new ArrayList<>(List.of(sent.getFirst()));
    while (!isSelfSigned(path.getLast())) {
      X509Certificate last = path.getLast();
      boolean isListedCa = path.size() > 1 && all.containsKey(last);
      Optional<X509Certificate> issuer =
          Stream.concat(all.keySet().stream(), isListedCa ? Stream.empty() : sent.stream())
              .filter(each -> !path.contains(each) && hasSigned(each, last))
              .min(
                  Comparator.comparing((X509Certificate each) -> !all.containsKey(each))
                      .thenComparing(each -> !Validity.isValid(each, now))
                      .thenComparing(each -> !endsPath(each, purpose)));
      if (issuer.isEmpty() || path.size() == PATH_LENGTH_MAX) {
        throw untrusted(path, "add the root above '%s' to the CA file");
      }
      path.add(issuer.get());
      if (trustOf(issuer.get()).trusts(purpose)) {
        return path;
      }
    }
    if (!all.containsKey(path.getLast())) {
      throw untrusted(
          path,
          "add '%s' to the CA file if it is self-signed, or else give it another subject than its"
              + " issuer has");
    }
    return path;
  }

  private boolean endsPath(X509Certificate issuer, Purpose purpose) {
    return all.containsKey(issuer) && (isSelfIssued(issuer) || trustOf(issuer).trusts(purpose));
  }

  private static CertificateException untrusted(List<X509Certificate> path, String remedy) {
    return new CertificateException(
        "the certificate '%s' does not lead to a trusted root CA. To trust it, %s"
            .formatted(
                path.getFirst().getSubjectX500Principal(),
                remedy.formatted(path.getLast().getSubjectX500Principal())));
  }
}
