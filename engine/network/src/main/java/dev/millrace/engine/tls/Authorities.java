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
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;

/**
 * The trusted certificate authorities (CAs). Unlike OpenSSL, Java ignores a trusted certificate's
 * validity dates. To match OpenSSL, Java's trust manager is given only the currently valid CAs.
 *
 * <p>Threads: any.
 */
final class Authorities {
  /** A call to one of the trust manager's check methods, such as {@code checkClientTrusted}. */
  @FunctionalInterface
  interface Check {
    void run(X509ExtendedTrustManager verifier) throws CertificateException;
  }

  /**
   * A cached trust manager, usable until the set of valid CA certificates changes.
   *
   * @param verifier null if no CA can be trusted
   */
  private record CachedVerifier(
      List<X509Certificate> valid, @Nullable X509ExtendedTrustManager verifier) {}

  private final List<X509Certificate> all;
  private final InstantSource clock;
  private final Map<X509Certificate, List<X509Certificate>> issuers = new HashMap<>();
  private volatile CachedVerifier cached = new CachedVerifier(List.of(), null);

  Authorities(List<X509Certificate> certificates, InstantSource clock) {
    this.all = certificates.stream().distinct().toList();
    this.clock = clock;
    for (X509Certificate each : all) {
      issuers.put(each, isSelfIssued(each) ? List.of() : issuersOf(each));
    }
  }

  List<X509Certificate> all() {
    return all;
  }

  private static boolean isSelfIssued(X509Certificate certificate) {
    return certificate.getSubjectX500Principal().equals(certificate.getIssuerX500Principal());
  }

  private List<X509Certificate> issuersOf(X509Certificate certificate) {
    return all.stream().filter(issuer -> hasSigned(issuer, certificate)).toList();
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
  void verify(X509Certificate[] chain, Check check) throws CertificateException {
    Instant now = clock.instant();
    // Check the validity dates of the peer's certificate here. Java skips that check if the
    // certificate has the same name and key as a trusted one.
    Optional<String> ownFault = Validity.fault(chain[0], now);
    if (ownFault.isPresent()) {
      throw new CertificateException(ownFault.get());
    }
    try {
      check.run(verifierAt(now));
    } catch (CertificateException e) {
      throw outdatedIssuer(chain, now).map(CertificateException::new).orElse(e);
    }
  }

  /**
   * Returns an error message if an issuer of the certificate chain is expired or not yet valid. It
   * replaces Java's vague message, "unable to find valid certification path".
   */
  private Optional<String> outdatedIssuer(X509Certificate[] chain, Instant now) {
    List<X509Certificate> listed =
        Stream.of(chain).flatMap(each -> issuersOf(each).stream()).toList();
    return Stream.concat(Stream.of(listed), listed.stream().map(this::knownIssuersOf))
        .filter(level -> level.stream().noneMatch(issuer -> Validity.isValid(issuer, now)))
        .flatMap(List::stream)
        .flatMap(issuer -> Validity.fault(issuer, now).stream())
        .findFirst();
  }

  private List<X509Certificate> knownIssuersOf(X509Certificate authority) {
    return issuers.getOrDefault(authority, List.of());
  }

  private X509ExtendedTrustManager verifierAt(Instant now) throws CertificateException {
    List<X509Certificate> valid = all.stream().filter(each -> Validity.isValid(each, now)).toList();
    CachedVerifier current = cached;
    if (!current.valid().equals(valid)) {
      List<X509Certificate> trusted = withoutOrphans(valid);
      current = new CachedVerifier(valid, trusted.isEmpty() ? null : verifierOf(trusted));
      cached = current;
    }
    X509ExtendedTrustManager verifier = current.verifier();
    if (verifier == null) {
      throw new CertificateException("no trusted CA certificate is valid at present");
    }
    return verifier;
  }

  /**
   * Removes each intermediate CA whose issuers are all invalid, for example because they have
   * expired. Only issuers in the trust store can be checked, so a CA with an unknown issuer is
   * kept.
   */
  private List<X509Certificate> withoutOrphans(List<X509Certificate> valid) {
    List<X509Certificate> kept =
        valid.stream()
            .filter(each ->
                knownIssuersOf(each).isEmpty()
                    || knownIssuersOf(each).stream().anyMatch(valid::contains))
            .toList();
    return kept.size() == valid.size() ? kept : withoutOrphans(kept);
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
