package dev.millrace.engine.tls;

import dev.millrace.aof.files.FileErrors;
import dev.millrace.engine.config.ConfigException;
import dev.millrace.engine.config.WrittenText;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * One block of a PEM file. Text outside the blocks is ignored.
 *
 * @param label the block type, such as {@code CERTIFICATE}
 * @param encryption the {@code DEK-Info} header, which names the cipher of a legacy private key
 * @param content the decoded bytes
 */
record PemBlock(String label, @Nullable String encryption, byte[] content) {
  private static final long FILE_BYTES_MAX = 16 << 20;
  private static final String BEGIN = "-----BEGIN ";
  private static final String END = "-----END ";
  private static final String DASHES = "-----";
  private static final Pattern FILE_BOUNDARY =
      Pattern.compile("\\xef\\xbb\\xbf|\\xff\\xfe|\\xfe\\xff|(?<=-----)(?=-----BEGIN )");
  private static final String ENCRYPTION = "DEK-Info:";

  /** Every block of a file, in order. */
  static List<PemBlock> read(Path file) throws ConfigException {
    String text;
    try {
      if (Files.size(file) > FILE_BYTES_MAX) {
        throw new ConfigException(file + " is too large to be a PEM file");
      }
      text = WrittenText.read(file);
    } catch (IOException e) {
      throw new ConfigException(file + ": " + FileErrors.cause(e));
    }
    List<PemBlock> blocks = new ArrayList<>();
    String label = null;
    String encryption = null;
    StringBuilder content = new StringBuilder();
    for (String line : lines(text)) {
      if (line.startsWith(BEGIN) && line.endsWith(DASHES)) {
        label = line.substring(BEGIN.length(), line.length() - DASHES.length());
        encryption = null;
        content.setLength(0);
      } else if (label != null && line.startsWith(END)) {
        blocks.add(new PemBlock(label, encryption, decode(file, content.toString())));
        label = null;
      } else if (line.startsWith(ENCRYPTION)) {
        encryption = line.substring(ENCRYPTION.length()).strip();
      } else if (label != null && line.indexOf(':') < 0) {
        content.append(line);
      }
    }
    if (label != null) {
      throw new ConfigException(file + " is truncated inside its " + label);
    }
    return blocks;
  }

  /**
   * Splits PEM text into lines. The text may be several concatenated files, each of which may have
   * a byte-order mark, be in UTF-16, or lack a final newline.
   */
  private static List<String> lines(String text) {
    return FILE_BOUNDARY
        .matcher(text.replace("\0", ""))
        .replaceAll("\n")
        .lines()
        .map(String::strip)
        .toList();
  }

  private static byte[] decode(Path file, String base64) throws ConfigException {
    try {
      return Base64.getDecoder().decode(base64);
    } catch (IllegalArgumentException e) {
      throw new ConfigException(file + " is corrupt: " + e.getMessage());
    }
  }
}
