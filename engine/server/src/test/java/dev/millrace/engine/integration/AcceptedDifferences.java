package dev.millrace.engine.integration;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;

/**
 * Lists the differences from Redis that the differential test accepts, each with its reason.
 *
 * <p>Behavior that Redis leaves unspecified is not listed here, because {@code commands.txt} does
 * not generate it. That covers lex ranges over mixed scores, SORT BY nosort on a set, the choice of
 * random members (only their count is compared), and OBJECT REFCOUNT (which exposes Redis's shared
 * objects).
 */
final class AcceptedDifferences {
  private static final List<String> MAY_RETURN_ENCODINGS = List.of("OBJECT", "EXEC", "EVAL");
  private static final Pattern NEGATIVE_ZERO = Pattern.compile("\\$2\r\n-0\r\n|,-0\r\n");

  private AcceptedDifferences() {}

  static boolean covers(List<Object> command, byte[] our, byte[] their) {
    return isEncodingOfSortedSet(command, our, their) || isScoreOfNegativeZero(command, our, their);
  }

  /**
   * Accepts a score of -0 in place of 0. The servers may use different encodings, and a skiplist
   * keeps -0 while a listpack stores 0.
   */
  private static boolean isScoreOfNegativeZero(List<Object> command, byte[] our, byte[] their) {
    return command.stream().anyMatch(word -> word.toString().startsWith("zset:"))
        && withoutNegativeZero(our).equals(withoutNegativeZero(their));
  }

  private static String withoutNegativeZero(byte[] reply) {
    String text = new String(reply, StandardCharsets.ISO_8859_1);
    return NEGATIVE_ZERO
        .matcher(text)
        .replaceAll(zero -> zero.group().charAt(0) == ',' ? ",0\r\n" : "\\$1\r\n0\r\n");
  }

  /**
   * In Redis, SORT permanently converts a small sorted set to a skiplist. In Millrace, reads never
   * change the encoding.
   */
  private static boolean isEncodingOfSortedSet(List<Object> command, byte[] our, byte[] their) {
    return MAY_RETURN_ENCODINGS.contains(command.getFirst().toString().toUpperCase(Locale.ROOT))
        && oneName(our).equals(oneName(their));
  }

  private static String oneName(byte[] reply) {
    return new String(reply, StandardCharsets.ISO_8859_1)
        .replace("$8\r\nskiplist\r\n", "$8\r\nlistpack\r\n");
  }
}
