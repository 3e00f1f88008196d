package dev.millrace.engine.tls;

import io.netty.handler.ssl.OpenSsl;
import java.security.PublicKey;
import java.security.cert.X509Certificate;
import java.security.interfaces.ECPublicKey;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Detects settings that BoringSSL does not support. It would silently ignore most of them, so they
 * are checked here and cause a fallback to Java's engine.
 */
final class BoringSslLimits {
  /**
   * The TLS 1.3 cipher suites. BoringSSL always enables all of them, and follows the client's
   * preference.
   */
  static final List<String> TLS13_SUITES =
      List.of("TLS_AES_128_GCM_SHA256", "TLS_AES_256_GCM_SHA384", "TLS_CHACHA20_POLY1305_SHA256");

  /**
   * System properties that restrict the curves, signatures and algorithms of Java's TLS engine.
   * BoringSSL would ignore them.
   */
  private static final List<String> JAVA_PROPERTIES =
      List.of("jdk.tls.namedGroups", "jdk.tls.server.SignatureSchemes", "java.security.properties");

  private BoringSslLimits() {}

  /**
   * Returns why BoringSSL cannot serve this configuration, if there is a reason. The native library
   * is loaded only after the checks that do not need it.
   */
  static Optional<String> unsupportedReason(TlsServerOptions terms) {
    return javaProperty()
        .or(() -> keyType(terms))
        .or(() -> tls13Suites(terms))
        .or(BoringSslLimits::library)
        .or(() -> tls12Ciphers(terms));
  }

  private static Optional<String> javaProperty() {
    return JAVA_PROPERTIES.stream()
        .filter(name -> System.getProperty(name) != null)
        .findFirst()
        .map(name -> "BoringSSL does not follow the Java property " + name);
  }

  /**
   * Returns a message if BoringSSL does not support the key type of a configured certificate.
   *
   * <p>The certificates of future clients cannot be checked yet. In their place, this method checks
   * the CAs and the certificate that this server uses for outgoing connections.
   */
  private static Optional<String> keyType(TlsServerOptions terms) {
    List<X509Certificate> certificates = new ArrayList<>();
    certificates.add(terms.identity().chain().getFirst());
    if (terms.asksForClientCertificates()) {
      certificates.addAll(terms.clientIdentity().chain());
      certificates.addAll(List.of(terms.trust().getAcceptedIssuers()));
    }
    return certificates.stream()
        .map(X509Certificate::getPublicKey)
        .filter(key -> !accepts(key))
        .map(BoringSslLimits::typeOf)
        .findFirst()
        .map(type -> "BoringSSL does not support certificates with " + type + " keys");
  }

  static boolean accepts(PublicKey key) {
    return List.of("RSA", "P-256", "P-384").contains(typeOf(key));
  }

  private static String typeOf(PublicKey key) {
    return key instanceof ECPublicKey ecKey
        ? "P-" + ecKey.getParams().getCurve().getField().getFieldSize()
        : key.getAlgorithm();
  }

  private static Optional<String> tls13Suites(TlsServerOptions terms) {
    if (!terms.allows("TLSv1.3")) {
      return Optional.empty();
    }
    if (!List.of(terms.parameters().getCipherSuites()).containsAll(TLS13_SUITES)) {
      return Optional.of("BoringSSL cannot restrict tls-ciphersuites");
    }
    return terms.parameters().getUseCipherSuitesOrder()
        ? Optional.of("BoringSSL cannot apply tls-prefer-server-ciphers to TLS 1.3")
        : Optional.empty();
  }

  private static Optional<String> library() {
    if (OpenSsl.isAvailable()) {
      return Optional.empty();
    }
    return Optional.of(
        "the BoringSSL library did not load; it needs Linux with glibc on x86-64 or arm64 and a"
            + " temporary directory that is writable and not mounted noexec");
  }

  /**
   * Returns a message if {@code tls-ciphers} selects a cipher that BoringSSL does not support. If
   * the directive is unset, BoringSSL simply uses the ciphers that it has.
   */
  private static Optional<String> tls12Ciphers(TlsServerOptions terms) {
    if (!terms.allows("TLSv1.2") || !terms.settings().ciphers.isSet()) {
      return Optional.empty();
    }
    return terms.tls12Ciphers().stream()
        .filter(cipher -> !OpenSsl.isCipherSuiteAvailable(cipher))
        .findFirst()
        .map(cipher -> "tls-ciphers selects " + cipher + " and BoringSSL lacks it");
  }
}
