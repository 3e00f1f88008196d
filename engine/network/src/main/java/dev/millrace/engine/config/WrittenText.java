package dev.millrace.engine.config;

import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Reads hand-edited text files, handling byte-order marks (BOMs), UTF-16 and foreign line endings.
 *
 * <pre>
 *   EF BB BF   UTF-8; the BOM is stripped
 *   FF FE      UTF-16LE, which Windows calls "Unicode"
 *   FE FF      UTF-16BE
 * </pre>
 *
 * <p>Without a BOM, UTF-16 is detected by a zero byte in the first character.
 */
public final class WrittenText {
  private WrittenText() {}

  /** Reads a file as UTF-8 bytes, one char per byte, with lines ending in LF. */
  public static String read(Path file) throws IOException {
    return of(Files.readAllBytes(file));
  }

  /** Converts raw file content in the same way as {@link #read}. */
  public static String of(byte[] content) {
    String text;
    if (startsWith(content, 0xef, 0xbb, 0xbf)) {
      text = new String(content, 3, content.length - 3, StandardCharsets.ISO_8859_1);
    } else if (startsWith(content, 0xff, 0xfe)) {
      text = fromUtf16(content, 2, StandardCharsets.UTF_16LE);
    } else if (startsWith(content, 0xfe, 0xff)) {
      text = fromUtf16(content, 2, StandardCharsets.UTF_16BE);
    } else if (content.length > 1 && content[0] != 0 && content[1] == 0) {
      text = fromUtf16(content, 0, StandardCharsets.UTF_16LE);
    } else if (content.length > 1 && content[0] == 0 && content[1] != 0) {
      text = fromUtf16(content, 0, StandardCharsets.UTF_16BE);
    } else {
      text = new String(content, StandardCharsets.ISO_8859_1);
    }
    // Some old editors end lines with a bare CR.
    return text.indexOf('\n') < 0 ? text.replace('\r', '\n') : text;
  }

  private static boolean startsWith(byte[] content, int... bom) {
    if (content.length < bom.length) {
      return false;
    }
    for (int i = 0; i < bom.length; i++) {
      if ((content[i] & 0xff) != bom[i]) {
        return false;
      }
    }
    return true;
  }

  private static String fromUtf16(byte[] content, int from, Charset charset) {
    byte[] utf8 =
        new String(content, from, content.length - from, charset).getBytes(StandardCharsets.UTF_8);
    return new String(utf8, StandardCharsets.ISO_8859_1);
  }
}
