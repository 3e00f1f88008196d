package dev.millrace.engine.tls;

import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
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
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;

/**
 * The trusted certificate authorities (CAs). Java trusts every listed certificate, whatever its
 * dates and its issuer. To match OpenSSL, Java's trust manager is given only the currently valid
 * roots, and a peer's chain is completed with the other listed CAs.
 *
 * <p>Threads: any.
 */
final class Authorities {
  /** A call to one of the trust manager's check methods, such as {@code checkClientTrusted}. */
  @FunctionalInterface
  interface Check {
    void run(X509ExtendedTrustManager verifier, X509Certificate[] chain)
        throws CertificateException;
  }

  /** A cached trust manager, usable until the set of valid roots changes. */
  private record CachedVerifier(List<X509Certificate> valid, X509ExtendedTrustManager verifier) {}

  private static final int PATH_LENGTH_MAX = 12;

  private final Map<X509Certificate, TrustSettings> all = new LinkedHashMap<>();
  private final SecurityLevel level;
  private final InstantSource clock;
  private volatile @Nullable CachedVerifier cached;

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
      return true;
    } catch (GeneralSecurityException anotherKey) {
      return false;
    }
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
  void verify(X509Certificate[] chain, Purpose purpose, Check check) throws CertificateException {
    Instant now = clock.instant();
    // Check the validity dates of the peer's certificate here. Java skips that check if the
    // certificate has the same name and key as a trusted one.
    Optional<String> ownFault = Validity.fault(chain[0], now);
    if (ownFault.isPresent()) {
      throw new CertificateException(ownFault.get());
    }
    List<X509Certificate> path = pathToRoot(List.of(chain), purpose, now);
    for (X509Certificate each : path) {
      TrustSettings trust = all.getOrDefault(each, TrustSettings.NONE);
      if (trust.rejects(purpose)) {
        throw new CertificateException(
            "the trust settings of the certificate '%s' exclude this use"
                .formatted(each.getSubjectX500Principal()));
      }
      if (!trust.trusts(purpose)) {
        purpose.require(each);
      }
    }
    level.require(path);
    RootConstraints.require(path);
    check.run(verifierAt(purpose, now), path.toArray(X509Certificate[]::new));
  }

  private boolean isRoot(X509Certificate certificate, Purpose purpose) {
    TrustSettings trust = all.get(certificate);
    return trust != null && (isSelfIssued(certificate) || trust.trusts(purpose));
  }

  /** Follows the issuers from a peer's certificate. Listed ones come before those it has sent. */
  private List<X509Certificate> pathToRoot(List<X509Certificate> sent, Purpose purpose, Instant now)
      throws CertificateException {
    List<X509Certificate> path = new ArrayList<>(List.of(sent.getFirst()));
    while (!isRoot(path.getLast(), purpose)) {
      X509Certificate last = path.getLast();
      List<X509Certificate> issuers =
          Stream.concat(all.keySet().stream(), sent.stream())
              .filter(issuer -> !path.contains(issuer) && hasSigned(issuer, last))
              .sorted(
                  Comparator.comparing((X509Certificate issuer) -> !Validity.isValid(issuer, now))
                      .thenComparing(issuer -> !isRoot(issuer, purpose)))
              .toList();
      if (issuers.isEmpty() || path.size() == PATH_LENGTH_MAX) {
        throw new CertificateException(
            "the certificate '%s' does not lead to a trusted root CA. To trust it, add the root above '%s' to the CA file"
                .formatted(
                    sent.getFirst().getSubjectX500Principal(), last.getSubjectX500Principal()));
      }
      Optional<String> fault = Validity.fault(issuers.getFirst(), now);
      if (fault.isPresent()) {
        throw new CertificateException(fault.get());
      }
      path.add(issuers.getFirst());
    }
    return path;
  }

  private X509ExtendedTrustManager verifierAt(Purpose purpose, Instant now)
      throws CertificateException {
    List<X509Certificate> valid =
        all.keySet().stream()
            .filter(each -> isRoot(each, purpose) && Validity.isValid(each, now))
            .toList();
    CachedVerifier current = cached;
    if (current == null || !current.valid().equals(valid)) {
      current = new CachedVerifier(valid, verifierOf(valid));
      cached = current;
    }
    return current.verifier();
  }

  private static X509ExtendedTrustManager verifierOf(List<X509Certificate> trusted)
      throws CertificateException {
    try {
      KeyStore store = KeyStore.getInstance("PKCS12");
      store.load(null, null);
      for (int i = 0; i < trusted.size(); i++) {
        store.setCertificateEntry(Integer.toString(i), trusted.get(i));
      }
      TrustManagerFactory factory = TrustManagerFactory.getInstance("PKIX");
      factory.init(store);
      return (X509ExtendedTrustManager) factory.getTrustManagers()[0];
    } catch (GeneralSecurityException | IOException e) {
      throw new CertificateException("cannot load the CA certificates", e);
    }
  }
}
