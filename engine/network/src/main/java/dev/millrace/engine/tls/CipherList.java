package dev.millrace.engine.tls;

import dev.millrace.engine.config.ConfigException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Evaluates an OpenSSL cipher list such as {@code ECDHE+AESGCM:!aRSA}. Unlike in OpenSSL, an
 * unknown keyword is an error, because a misspelt exclusion would leave ciphers enabled.
 */
final class CipherList {
  private static final String DEFAULT = "DEFAULT";
  private static final Pattern RULE =
      Pattern.compile("[:, ;]+|([!+@-]?)([\\w.=][\\w.=-]*+(?:\\+[\\w.=-]++)*+)");

  /** Keywords of current and former OpenSSL versions that match no supported cipher. */
  private static final Set<String> UNSUPPORTED_KEYWORDS =
      words(
          """
          DEFAULT COMPLEMENTOFDEFAULT COMPLEMENTOFALL MEDIUM LOW EXP EXPORT EXPORT40 EXPORT56
          SSLv2 TLSv1.1 TLSv1.3 NULL eNULL aNULL ADH AECDH aDH kDH kDHr kDHd aECDH kECDH kECDHr
          kECDHe PSK aPSK kPSK kRSAPSK kDHEPSK kECDHEPSK SRP aSRP kSRP KRB5 aKRB5 kKRB5 FZA aFZA
          eFZA kFZA DES 3DES RC2 RC4 IDEA SEED MD5 AESCCM AESCCM8 ARIA ARIA128 ARIA256 ARIAGCM
          CAMELLIA CAMELLIA128 CAMELLIA256 aGOST aGOST01 aGOST12 aGOST94 kGOST kGOST18 GOST12
          GOST89 GOST89MAC GOST94
          """);

  /**
   * Name parts that occur only in unsupported ciphers, such as RC4 in {@code RC4-SHA}.
   *
   * <p>They distinguish an unsupported cipher, which is ignored, from a typo, which is an error.
   * The name of an unsupported cipher has at least one part from this set. Its remaining parts are
   * in {@link #COMMON_PARTS}.
   */
  private static final Set<String> UNSUPPORTED_PARTS =
      words(
          """
          ADH AECDH DH ECDH anon PSK SRP KRB5 EXP EXP1024 EXPORT NULL DES DES40 3DES RC2 RC4 IDEA
          SEED CCM CCM8 ARIA ARIA128 ARIA256 CAMELLIA CAMELLIA128 CAMELLIA256 GOST94 GOST2001
          GOST2012 GOST89 GOST8912 TLS13
          """);

  private static final Set<String> COMMON_PARTS =
      words(
          """
          TLS WITH ECDHE DHE EDH ECDSA RSA DSS AES AES128 AES256 CHACHA20 POLY1305 GCM CBC CBC3 EDE
          8 40 128 256 MD5 SHA SHA256 SHA384
          """);

  private final List<Cipher> enabled = new ArrayList<>();
  private final List<Cipher> disabled = new ArrayList<>(Cipher.ALL);
  private int securityLevel = SecurityLevel.DEFAULT.number();

  private CipherList() {}

  private static Set<String> words(String text) {
    return Set.of(text.strip().split("\\s+"));
  }

  /** The standard names of the selected ciphers, in order of preference. */
  static List<String> evaluate(String expression) throws ConfigException {
    CipherList list = parse(expression);
    return list.enabled.stream()
        .filter(cipher -> cipher.isAllowedAt(list.securityLevel))
        .map(Cipher::name)
        .toList();
  }

  /** The level that the list sets, or the default. */
  static SecurityLevel levelOf(String expression) throws ConfigException {
    int level = parse(expression).securityLevel;
    if (level > SecurityLevel.ENFORCED_MAX) {
      throw new ConfigException(
          "tls-ciphers: Millrace cannot enforce @SECLEVEL=" + level + "; use @SECLEVEL=3");
    }
    return new SecurityLevel(level);
  }

  private static CipherList parse(String expression) throws ConfigException {
    CipherList list = new CipherList();
    int at = 0;
    // OpenSSL recognizes DEFAULT only at the start.
    if (expression.matches(DEFAULT + "\\b.*")) {
      list.apply("", "ALL");
      at = DEFAULT.length();
    }
    for (Matcher rule = RULE.matcher(expression); at < expression.length(); at = rule.end()) {
      if (!rule.region(at, expression.length()).lookingAt()) {
        throw new ConfigException(
            "tls-ciphers: syntax error at '" + expression.substring(at) + "'");
      }
      if (rule.group(2) != null) {
        list.apply(rule.group(1), rule.group(2));
      }
    }
    return list;
  }

  private void apply(String operator, String operand) throws ConfigException {
    if (operator.equals("@")) {
      command(operand);
      return;
    }
    List<String> words = List.of(operand.split("\\+"));
    for (String word : words) {
      if (!isKnown(word)) {
        throw unknown(word);
      }
    }
    Predicate<Cipher> matches = cipher -> cipher.keywords().containsAll(words);
    switch (operator) {
      case "!" -> {
        enabled.removeIf(matches);
        disabled.removeIf(matches);
      }
      case "-" -> disabled.addAll(0, take(enabled, matches));
      case "+" -> enabled.addAll(take(enabled, matches));
      default -> enabled.addAll(take(disabled, matches));
    }
  }

  private static List<Cipher> take(List<Cipher> from, Predicate<Cipher> matches) {
    List<Cipher> taken = from.stream().filter(matches).toList();
    from.removeAll(taken);
    return taken;
  }

  private void command(String command) throws ConfigException {
    if (command.equals("STRENGTH")) {
      enabled.sort(Comparator.comparingInt(Cipher::bits).reversed());
    } else if (command.matches("SECLEVEL=[0-5]")) {
      securityLevel = command.charAt(command.length() - 1) - '0';
    } else {
      throw unknown("@" + command);
    }
  }

  private static ConfigException unknown(String word) {
    return new ConfigException("tls-ciphers: unknown cipher or keyword '" + word + "'");
  }

  private static boolean isKnown(String word) {
    return UNSUPPORTED_KEYWORDS.contains(word)
        || Ciphers.TLS13_SUITES.contains(word)
        || Cipher.ALL.stream().anyMatch(cipher -> cipher.keywords().contains(word))
        || isUnsupportedName(List.of(word.split("[-_]", -1)));
  }

  private static boolean isUnsupportedName(List<String> parts) {
    return parts.size() > 1
        && parts.stream().anyMatch(UNSUPPORTED_PARTS::contains)
        && parts.stream()
            .allMatch(part -> UNSUPPORTED_PARTS.contains(part) || COMMON_PARTS.contains(part));
  }
}
