package dev.millrace.engine.consensus.voter;

import dev.millrace.aof.files.WholeFile;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * Stores the committed deployment ID in its own file. The ID is in the Raft log too, but a
 * restarted voter applies that log only after the first call from a Raft leader. The voter needs
 * the ID earlier, to verify that call.
 */
final class DeploymentIdFile {
  /**
   * The prefix that marks the deployment ID in Raft logs and snapshots. No space follows it,
   * because earlier releases skip an entry that is a single word.
   */
  private static final String PREFIX = "@deployment=";

  private final Path path;

  /**
   * Places the file in Ratis's group directory, so that it is deleted together with the Raft log.
   */
  DeploymentIdFile(Path directory) {
    path = directory.resolve("deployment");
  }

  /** Formats the deployment ID for storage in the Raft log, in snapshots and in this file. */
  static String lineOf(String id) {
    return PREFIX + id;
  }

  /** Extracts the ID from a {@link #lineOf} line; null for any other line. */
  static @Nullable String idIn(String line) {
    return line.matches(PREFIX + "[0-9a-f-]{36}") ? line.substring(PREFIX.length()) : null;
  }

  String read() throws IOException {
    if (!Files.exists(path)) {
      return Deployment.NO_ID;
    }
    String id = idIn(Files.readString(path, StandardCharsets.ISO_8859_1).strip());
    if (id == null) {
      throw new IOException(
          path + " is corrupt. Delete it and start the voter again: the Raft log has the ID too");
    }
    return id;
  }

  void write(String id) throws IOException {
    byte[] line = (lineOf(id) + "\n").getBytes(StandardCharsets.US_ASCII);
    WholeFile.write(path, path.resolveSibling("deployment.tmp"), line);
  }
}
