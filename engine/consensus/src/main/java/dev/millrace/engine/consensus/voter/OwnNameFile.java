package dev.millrace.engine.consensus.voter;

import dev.millrace.aof.files.WholeFile;
import dev.millrace.engine.config.ReplicaOf;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;

/**
 * Stores whose Raft log a directory holds, which Ratis does not record. A voter on another's log
 * would vote at once, without the decisions that only its own log had.
 */
final class OwnNameFile {
  private final Path path;

  /**
   * Places the file in Ratis's group directory, so that it is deleted together with the Raft log.
   */
  OwnNameFile(Path directory) {
    path = directory.resolve("name");
  }

  /**
   * The stored {@code host:port}. 0.10.0 stored only a host name, and earlier releases nothing,
   * which reads as empty.
   */
  String read() throws IOException {
    return new String(WholeFile.readIfExists(path), StandardCharsets.UTF_8).strip();
  }

  void write(ReplicaOf self) throws IOException {
    if (!self.text().equals(read())) {
      byte[] line = (self.text() + "\n").getBytes(StandardCharsets.UTF_8);
      WholeFile.write(path, path.resolveSibling("name.tmp"), line);
    }
  }
}
