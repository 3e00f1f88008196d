package dev.millrace.engine.tls;

import dev.millrace.engine.config.ConfigException;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Chooses ciphers as {@code tls-ciphers} and {@code tls-ciphersuites} say it, in OpenSSL's words:
 * names, and expressions such as {@code ECDHE+AESGCM:!aRSA}. All there are count as {@code HIGH},
 * for Java has no weak ones enabled.
 */
final class Ciphers {
  private static final Set<String> EVERYTHING = Set.of("ALL", "DEFAULT", "HIGH", "TLSv1.2");

  /** OpenSSL's other words for a part of a cipher's name. */
  private static final Map<String, String> PART_OF =
      Map.ofEntries(
          Map.entry("EECDH", "ECDHE"),
          Map.entry("kEECDH", "ECDHE"),
          Map.entry("kECDHE", "ECDHE"),
          Map.entry("EDH", "DHE"),
          Map.entry("kEDH", "DHE"),
          Map.entry("kDHE", "DHE"),
          Map.entry("DH", "DHE"),
          Map.entry("aECDSA", "ECDSA"),
          Map.entry("aRSA", "RSA"),
          Map.entry("AESGCM", "GCM"),
          Map.entry("SHA1", "SHA"),
          // Alone it means the key exchange without a key of the moment, which Java has not
          // enabled.
          Map.entry("RSA", "kRSA"));

  private Ciphers() {}

  /**
   * The ciphers to enable, in order of preference.
   *
   * @param enabled those Java would enable
   * @param expression for TLS 1.2; empty for all
   * @param suites names for TLS 1.3, with colons between; empty for all
   */
  static String[] choose(String[] enabled, String expression, String suites)
      throws ConfigException {
    List<String> newer = new ArrayList<>();
    List<String> older = new ArrayList<>();
    for (String name : enabled) {
      if (isForTls12(name)) {
        older.add(name);
      } else if (name.startsWith("TLS_AES_") || name.startsWith("TLS_CHACHA20_")) {
        newer.add(name);
      }
    }
    if (!suites.isEmpty()) {
      List<String> wanted = new ArrayList<>(List.of(suites.split(":", -1)));
      wanted.retainAll(newer);
      newer = wanted;
      require(newer, "tls-ciphersuites", suites);
    }
    if (!expression.isEmpty()) {
      older = choose(older, expression);
      require(older, "tls-ciphers", expression);
    }
    newer.addAll(older);
    return newer.toArray(new String[0]);
  }

  /** The names of TLS 1.3 cipher suites have no key exchange, and so no {@code WITH}. */
  static boolean isForTls12(String name) {
    return name.contains("_WITH_");
  }

  private static void require(List<String> chosen, String directive, String words)
      throws ConfigException {
    if (chosen.isEmpty()) {
      throw new ConfigException(directive + " '" + words + "' matches no supported cipher");
    }
  }

  private static List<String> choose(List<String> all, String expression) {
    Set<String> chosen = new LinkedHashSet<>();
    Set<String> banned = new LinkedHashSet<>();
    for (String word : expression.split("[:, ]+", -1)) {
      boolean plain = word.isEmpty() || "!-+@".indexOf(word.charAt(0)) < 0;
      String wanted = plain ? word : word.substring(1);
      List<String> matching = all.stream().filter(name -> matches(name, wanted)).toList();
      if (plain) {
        chosen.addAll(matching);
        chosen.removeAll(banned);
      } else if (word.startsWith("!")) {
        banned.addAll(matching);
        chosen.removeAll(matching);
      } else if (word.startsWith("-")) {
        chosen.removeAll(matching);
      } else if (word.startsWith("+")) {
        List<String> last = matching.stream().filter(chosen::remove).toList();
        chosen.addAll(last);
      }
    }
    return new ArrayList<>(chosen);
  }

  private static boolean matches(String name, String wanted) {
    String openSsl = openSslName(name);
    if (EVERYTHING.contains(wanted) || wanted.equals(openSsl) || wanted.equals(name)) {
      return true;
    }
    List<String> parts = List.of(openSsl.split("-", -1));
    for (String part : wanted.split("\\+", -1)) {
      boolean has =
          part.equals("AES")
              ? openSsl.contains("-AES")
              : parts.contains(PART_OF.getOrDefault(part, part));
      if (!has) {
        return false;
      }
    }
    return true;
  }

  /** {@code TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256} is {@code ECDHE-RSA-AES128-GCM-SHA256} there. */
  private static String openSslName(String name) {
    return name.replace("TLS_", "")
        .replace("_WITH_", "_")
        .replace("AES_", "AES")
        .replace("_CBC", "")
        .replace("POLY1305_SHA256", "POLY1305")
        .replace('_', '-');
  }
}
