package dev.millrace.engine.changes;

import dev.millrace.aof.WholeFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * The file that keeps the {@link StreamState} across restarts.
 *
 * <p>Owned by: the thread {@code changes}.
 */
final class GroupsFile {
  private static final String NAME = "change-stream.groups";

  private final Path file;
  private final Path fresh;

  /** The file of a server whose data is in this directory. */
  GroupsFile(Path directory) {
    file = directory.resolve(NAME);
    fresh = directory.resolve("temp-" + NAME);
  }

  /** Restores a stream from the file, if there is one. */
  void load(ChangeStream stream) throws IOException {
    if (!Files.exists(file)) {
      return;
    }
    byte[] content = Files.readAllBytes(file);
    try {
      stream.restore(StreamState.decode(content));
    } catch (IOException e) {
      throw new IOException(file + " cannot be read: " + e.getMessage(), e);
    }
  }

  void save(StreamState state) throws IOException {
    WholeFile.write(file, fresh, state.encode());
  }
}
