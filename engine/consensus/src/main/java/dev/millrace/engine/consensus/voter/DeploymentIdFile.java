package dev.millrace.engine.consensus.voter;

import dev.millrace.aof.files.WholeFile;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * The deployment ID, once it is committed. It is in the Raft log too, but a restarted voter applies
 * that only after a leader has called, and needs the ID to check that call.
 */
final class DeploymentIdFile {
  /** A single token with no group state, so earlier releases skip it in logs and snapshots. */
  private static final String PREFIX = "@deployment=";

  private final Path path;

  /** The file in Ratis's directory for the group, so that it is deleted with the Raft log. */
  DeploymentIdFile(Path directory) {
    path = directory.resolve("deployment");
  }

  /** The ID as an entry of the Raft log, a line of a snapshot, and the content of the file. */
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
