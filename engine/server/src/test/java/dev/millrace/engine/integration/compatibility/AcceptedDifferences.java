package dev.millrace.engine.integration.compatibility;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;

/**
 * Lists the differences from Redis that the differential test accepts, each with its reason.
 *
 * <p>Behavior that Redis leaves unspecified is not listed, because the test avoids it. The command
 * templates in {@code commands.txt} exclude three cases: lex ranges over members with different
 * scores, SORT BY nosort on a set, and OBJECT REFCOUNT (which exposes Redis's shared objects).
 *
 * <p>If a command returns random members, the test compares only their count.
 */
final class AcceptedDifferences {
  private static final List<String> MAY_RETURN_ENCODINGS = List.of("OBJECT", "EXEC", "EVAL");
  private static final Pattern NEGATIVE_ZERO = Pattern.compile("\\$2\r\n-0\r\n|,-0\r\n");

  private AcceptedDifferences() {}

  static boolean covers(List<Object> command, byte[] our, byte[] their) {
    return isEncodingOfSortedSet(command, our, their) || isScoreOfNegativeZero(command, our, their);
  }

  /**
   * Accepts replies that differ only in a score of -0 versus 0. A skiplist preserves -0, whereas a
   * listpack stores it as 0, and the two servers may encode the same sorted set differently.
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
   * Accepts replies in which one server reports the skiplist encoding and the other reports
   * listpack. In Redis, SORT permanently converts a small sorted set to a skiplist. In Millrace,
   * reads never change the encoding.
   */
  private static boolean isEncodingOfSortedSet(List<Object> command, byte[] our, byte[] their) {
    return MAY_RETURN_ENCODINGS.contains(command.getFirst().toString().toUpperCase(Locale.ROOT))
        && normalizeEncoding(our).equals(normalizeEncoding(their));
  }

  private static String normalizeEncoding(byte[] reply) {
    return new String(reply, StandardCharsets.ISO_8859_1)
        .replace("$8\r\nskiplist\r\n", "$8\r\nlistpack\r\n");
  }
}
