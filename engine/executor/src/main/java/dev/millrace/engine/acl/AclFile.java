package dev.millrace.engine.acl;

import dev.millrace.aof.files.FileErrors;
import dev.millrace.engine.config.RewrittenFile;
import dev.millrace.engine.config.WrittenText;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;

/**
 * Reads and writes the {@code aclfile}, which has one {@code user} line per user. These methods
 * block on disk I/O, so they must not run on the executor thread (law L6).
 */
public final class AclFile {
  private AclFile() {}

  /**
   * Reads the file, mapping each byte to one char.
   *
   * @throws IOException with Redis's error text
   */
  public static String read(Path file) throws IOException {
    try {
      return WrittenText.read(file);
    } catch (IOException e) {
      throw new IOException(
          "Error loading ACLs, opening file '" + file + "': " + FileErrors.cause(e), e);
    }
  }

  /** Replaces the ACL file's content using {@link RewrittenFile}. */
  public static void write(Path file, String content) throws IOException {
    RewrittenFile.write(file, content.getBytes(StandardCharsets.ISO_8859_1));
  }
}
