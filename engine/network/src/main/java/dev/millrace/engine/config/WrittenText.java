package dev.millrace.engine.config;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16BE;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import org.apache.commons.io.ByteOrderMark;
import org.apache.commons.io.input.BOMInputStream;

/** Reads hand-edited text files, in UTF-8 or UTF-16 and with any line endings. */
public final class WrittenText {
  private WrittenText() {}

  /** Reads a file as UTF-8 bytes, one char per byte, with lines ending in LF. */
  public static String read(Path file) throws IOException {
    return of(Files.readAllBytes(file));
  }

  /** Converts raw file content in the same way as {@link #read}. */
  public static String of(byte[] content) throws IOException {
    try (BOMInputStream in =
        BOMInputStream.builder()
            .setByteArray(content)
            .setByteOrderMarks(ByteOrderMark.UTF_8, ByteOrderMark.UTF_16LE, ByteOrderMark.UTF_16BE)
            .get()) {
      Charset charset = in.hasBOM() ? Charset.forName(in.getBOMCharsetName()) : unmarked(content);
      byte[] rest = in.readAllBytes();
      // A password may consist of bytes that are not UTF-8, so those are not decoded.
      byte[] utf8 = charset.equals(UTF_8) ? rest : new String(rest, charset).getBytes(UTF_8);
      String text = new String(utf8, ISO_8859_1);
      // Some old editors end lines with a bare CR.
      return text.indexOf('\n') < 0 ? text.replace('\r', '\n') : text;
    }
  }

  /** {@code iconv} writes UTF-16LE and UTF-16BE without a byte-order mark. */
  private static Charset unmarked(byte[] content) {
    if (content.length < 2 || (content[0] == 0) == (content[1] == 0)) {
      return UTF_8;
    }
    return content[0] == 0 ? UTF_16BE : UTF_16LE;
  }
}
