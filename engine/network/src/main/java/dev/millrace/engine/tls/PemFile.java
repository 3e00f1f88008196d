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
  private static final Pattern ENCODING =
      Pattern.compile("\\x00|\\xef\\xbb\\xbf|\\xff\\xfe|\\xfe\\xff");
  private static final Pattern JOINT = Pattern.compile("(?m)^-----END [^-]+-----(?=-----BEGIN )");
  private static final Pattern BEGIN = Pattern.compile("-----BEGIN [^-]+-----\\s*");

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

  static ConfigException lacks(Path file, String what) {
    return new ConfigException(
        "%s contains no %s in PEM format, with a BEGIN line that is not indented"
            .formatted(file, what));
  }

  /**
   * A bundle is made by concatenating files, each of which may have a byte-order mark, be in
   * UTF-16, or lack a final newline.
   *
   * <p>As in OpenSSL, a BEGIN line that is indented or altered begins no block. Such lines are
   * removed, because the reader would stop at an altered one.
   */
  private static String separated(String bundle) {
    return JOINT
        .matcher(ENCODING.matcher(bundle).replaceAll(""))
        .replaceAll("$0\n")
        .lines()
        .filter(line -> !line.contains("-----BEGIN") || BEGIN.matcher(line).matches())
        .map(String::strip)
        .collect(Collectors.joining("\n"));
  }
}
