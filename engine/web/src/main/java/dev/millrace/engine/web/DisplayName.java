package dev.millrace.engine.web;

import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.regex.Pattern;
import java.util.zip.CRC32C;

/** Converts an arbitrary byte string to Unicode text of limited length, for display. */
final class DisplayName {
  private static final int BYTES_MAX = 200;
  private static final char REPLACEMENT = 0xFFFD;

  /** What some readers take for the end of a line. Prometheus's format escapes only LF. */
  private static final Pattern LINE_END =
      Pattern.compile("[\\x00\\x0b-\\r\\x1c-\\x1e\\x85\\p{Zl}\\p{Zp}]");

  private DisplayName() {}

  /**
   * Decodes a name as UTF-8. A name that is truncated, or in which a character is replaced, gets a
   * checksum suffix, to keep names distinct.
   *
   * @param name one char per byte
   */
  static String of(String name) {
    byte[] bytes = name.getBytes(StandardCharsets.ISO_8859_1);
    String start = new String(bytes, 0, Math.min(bytes.length, BYTES_MAX), StandardCharsets.UTF_8);
    String text = LINE_END.matcher(start).replaceAll(String.valueOf(REPLACEMENT));
    if (bytes.length <= BYTES_MAX && text.indexOf(REPLACEMENT) < 0) {
      return text;
    }
    CRC32C checksum = new CRC32C();
    checksum.update(bytes);
    return text + "#" + HexFormat.of().toHexDigits((int) checksum.getValue());
  }
}
