package dev.millrace.tools.aof;

import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Formats and parses key names for {@code history} and {@code restore}. */
public final class KeyText {
  private static final Pattern HEX_ESCAPE = Pattern.compile("\\\\x(\\p{XDigit}{2})");
  private static final Pattern ESCAPE =
      Pattern.compile(HEX_ESCAPE.pattern() + "|\\\\([nrt\"\\\\])");

  private KeyText() {}

  /**
   * Formats a key name, writing unprintable bytes as {@code \xHH}. {@link #parse} is the inverse.
   */
  public static String of(byte[] name) {
    String raw = new String(name, StandardCharsets.ISO_8859_1);
    boolean plain = raw.matches("[ -~]*") && !isEscaped(raw);
    StringBuilder text = new StringBuilder();
    for (byte octet : name) {
      boolean verbatim = plain || (octet >= ' ' && octet < 0x7f && octet != '\\' && octet != '"');
      text.append(
          verbatim ? String.valueOf((char) octet) : "\\x" + HexFormat.of().toHexDigits(octet));
    }
    return text.toString();
  }

  private static boolean isEscaped(String text) {
    return HEX_ESCAPE.matcher(text).find() || isQuoted(text);
  }

  private static boolean isQuoted(String text) {
    return text.length() > 2
        && text.startsWith("\"")
        && text.endsWith("\"")
        && ESCAPE.matcher(text).find();
  }

  /**
   * Returns the key names that the user's input could mean. Input that contains an escape has two
   * meanings: the decoded text and the literal text. Both are needed, because a real name can
   * contain text that looks like an escape.
   */
  public static List<byte[]> candidates(String text) {
    return ESCAPE.matcher(text).find() ? List.of(unescape(text), utf8(text)) : List.of(utf8(text));
  }

  /**
   * Parses the new name that the user gives to a restored key. Escapes are decoded only if the text
   * is quoted or contains {@code \xHH}. For example, the {@code \t} in {@code App\tmp} does not
   * become a tab.
   */
  public static byte[] parse(String text) {
    return isEscaped(text) ? unescape(text) : utf8(text);
  }

  /** Decodes redis-cli's escapes, and removes any surrounding quotes. */
  private static byte[] unescape(String text) {
    String inner = isQuoted(text) ? text.substring(1, text.length() - 1) : text;
    ByteArrayOutputStream name = new ByteArrayOutputStream();
    Matcher escape = ESCAPE.matcher(inner);
    int done = 0;
    while (escape.find()) {
      name.writeBytes(utf8(inner.substring(done, escape.start())));
      String hex = escape.group(1);
      name.write(
          hex != null
              ? HexFormat.fromHexDigits(hex)
              : "\n\r\t\"\\".charAt("nrt\"\\".indexOf(escape.group(2))));
      done = escape.end();
    }
    name.writeBytes(utf8(inner.substring(done)));
    return name.toByteArray();
  }

  /**
   * Parses a glob pattern, in which {@code \xHH} matches that byte. Other escapes keep their glob
   * meaning.
   */
  public static byte[] parsePattern(String text) {
    ByteArrayOutputStream pattern = new ByteArrayOutputStream();
    Matcher escape = ESCAPE.matcher(text);
    int done = 0;
    while (escape.find()) {
      if (escape.group(1) != null) {
        pattern.writeBytes(utf8(text.substring(done, escape.start() + 1)));
        pattern.write(HexFormat.fromHexDigits(escape.group(1)));
        done = escape.end();
      }
    }
    pattern.writeBytes(utf8(text.substring(done)));
    return pattern.toByteArray();
  }

  private static byte[] utf8(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }
}
