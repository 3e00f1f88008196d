package dev.millrace.engine.tls;

import dev.millrace.engine.config.ConfigException;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/** Applies {@code tls-ciphers} and {@code tls-ciphersuites} to the ciphers that Java enables. */
final class Ciphers {
  /** The TLS 1.3 cipher suites that OpenSSL recognizes. */
  static final Set<String> TLS13_SUITES =
      Set.of(
          "TLS_AES_128_GCM_SHA256",
          "TLS_AES_256_GCM_SHA384",
          "TLS_CHACHA20_POLY1305_SHA256",
          "TLS_AES_128_CCM_SHA256",
          "TLS_AES_128_CCM_8_SHA256",
          "TLS_SHA256_SHA256",
          "TLS_SHA384_SHA384");

  private Ciphers() {}

  /**
   * The ciphers to enable, in order of preference.
   *
   * @param enabled the ciphers that Java enables by default
   * @param expression a {@link CipherList} for TLS 1.2; empty for all
   * @param suites colon-separated TLS 1.3 suites; empty for all
   */
  static String[] choose(String[] enabled, String expression, String suites)
      throws ConfigException {
    List<String> tls13 = Stream.of(enabled).filter(TLS13_SUITES::contains).toList();
    List<String> tls12 = Stream.of(enabled).filter(Ciphers::isForTls12).toList();
    if (!suites.isEmpty()) {
      tls13 = supported(suitesIn(suites), tls13, "tls-ciphersuites", suites);
    }
    if (!expression.isEmpty()) {
      tls12 = supported(CipherList.evaluate(expression), tls12, "tls-ciphers", expression);
    }
    return Stream.concat(tls13.stream(), tls12.stream()).toArray(String[]::new);
  }

  /**
   * Whether this is a TLS 1.2 cipher. TLS 1.3 suite names omit the key exchange, so they contain no
   * {@code WITH}.
   */
  static boolean isForTls12(String name) {
    return name.contains("_WITH_");
  }

  private static List<String> suitesIn(String suites) throws ConfigException {
    List<String> names =
        Stream.of(suites.split(":")).map(String::strip).filter(name -> !name.isEmpty()).toList();
    for (String name : names) {
      if (!TLS13_SUITES.contains(name)) {
        throw new ConfigException("tls-ciphersuites: '" + name + "' is not a TLS 1.3 cipher suite");
      }
    }
    return names;
  }

  private static List<String> supported(
      List<String> wanted, List<String> enabled, String directive, String value)
      throws ConfigException {
    List<String> chosen = wanted.stream().filter(enabled::contains).distinct().toList();
    if (chosen.isEmpty()) {
      throw new ConfigException(directive + " '" + value + "' matches no supported cipher");
    }
    return chosen;
  }
}
