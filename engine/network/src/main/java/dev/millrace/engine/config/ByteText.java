package dev.millrace.engine.config;

import java.nio.charset.StandardCharsets;
import java.util.regex.Pattern;

/** Text with one char per byte, which is how the server holds directives and clients' arguments. */
public final class ByteText {
  private static final Pattern UTF_8_SEQUENCE =
      Pattern.compile(
          "[\\xc2-\\xdf][\\x80-\\xbf]|[\\xe0-\\xef][\\x80-\\xbf]{2}|[\\xf0-\\xf4][\\x80-\\xbf]{3}");

  /** NUL, and all that ends a line for Python's {@code splitlines}, with which redis-py parses. */
  private static final Pattern LINE_END =
      Pattern.compile("[\\x00\\n-\\r\\x1c-\\x1e]|\\xc2\\x85|\\xe2\\x80[\\xa8\\xa9]");

  private ByteText() {}

  /** Encodes Unicode text, such as a path, as UTF-8. */
  public static String of(String unicode) {
    return new String(unicode.getBytes(StandardCharsets.UTF_8), StandardCharsets.ISO_8859_1);
  }

  /**
   * Decodes the UTF-8 sequences in a message, and leaves all other characters as they are. A
   * message may quote both bytes and Unicode text, such as a directive and the name of its file.
   */
  public static String readable(String message) {
    return UTF_8_SEQUENCE
        .matcher(message)
        .replaceAll(sequence ->
            new String(
                sequence.group().getBytes(StandardCharsets.ISO_8859_1), StandardCharsets.UTF_8));
  }

  /** Replaces each character that would end a line of a reply with an underscore. */
  public static String inOneLine(String bytes) {
    return isPrintable(bytes) ? bytes : LINE_END.matcher(bytes).replaceAll("_");
  }

  /** Whether all characters are printable ASCII. */
  public static boolean isPrintable(String text) {
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      if (c < ' ' || c > '~') {
        return false;
      }
    }
    return true;
  }
}
