package dev.millrace.engine.web;

import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.zip.CRC32C;

/** Turns a name, which can be any bytes, into Unicode of a bounded length. */
final class DisplayName {
  private static final int BYTES_MAX = 200;
  private static final char REPLACEMENT = 0xFFFD;

  private DisplayName() {}

  /**
   * A name that is too long or is not UTF-8 gets its checksum as a suffix, to tell it from others.
   *
   * @param name one char per byte
   */
  static String of(String name) {
    byte[] bytes = name.getBytes(StandardCharsets.ISO_8859_1);
    String text = new String(bytes, 0, Math.min(bytes.length, BYTES_MAX), StandardCharsets.UTF_8);
    if (bytes.length <= BYTES_MAX && text.indexOf(REPLACEMENT) < 0) {
      return text;
    }
    CRC32C checksum = new CRC32C();
    checksum.update(bytes);
    return text + "#" + HexFormat.of().toHexDigits((int) checksum.getValue());
  }
}
