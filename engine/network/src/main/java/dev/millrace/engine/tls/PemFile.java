package dev.millrace.engine.tls;

import dev.millrace.aof.files.FileErrors;
import dev.millrace.engine.config.ConfigException;
import dev.millrace.engine.config.WrittenText;
import java.io.IOException;
import java.io.StringReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.bouncycastle.util.encoders.DecoderException;
import org.bouncycastle.util.io.pem.PemObject;
import org.bouncycastle.util.io.pem.PemReader;

/** Reads the blocks of a PEM file. Text outside the blocks is ignored. */
final class PemFile {
  private static final long FILE_BYTES_MAX = 16 << 20;
  private static final Pattern FILE_BOUNDARY =
      Pattern.compile("\\xef\\xbb\\xbf|\\xff\\xfe|\\xfe\\xff|(?<=-----)(?=-----BEGIN )");

  private PemFile() {}

  /** Every block of a file, in order. */
  static List<PemObject> read(Path file) throws ConfigException {
    String text;
    try {
      if (Files.size(file) > FILE_BYTES_MAX) {
        throw new ConfigException(file + " is too large to be a PEM file");
      }
      text = WrittenText.read(file);
    } catch (IOException e) {
      throw new ConfigException(file + ": " + FileErrors.cause(e));
    }
    List<PemObject> blocks = new ArrayList<>();
    try (PemReader reader = new PemReader(new StringReader(separated(text)))) {
      for (PemObject block; (block = reader.readPemObject()) != null; ) {
        blocks.add(block);
      }
    } catch (IOException | DecoderException e) {
      throw new ConfigException(file + " is truncated or corrupt: " + e.getMessage());
    }
    return blocks;
  }

  /**
   * A bundle is made by concatenating files, each of which may have a byte-order mark, be in
   * UTF-16, be indented, or lack a final newline.
   */
  private static String separated(String bundle) {
    return FILE_BOUNDARY
        .matcher(bundle.replace("\0", ""))
        .replaceAll("\n")
        .lines()
        .map(String::strip)
        .collect(Collectors.joining("\n"));
  }
}
