package dev.millrace.engine.consensus.marks;

import dev.millrace.aof.files.WholeFile;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;

/**
 * Reads and writes {@code consensus.clock}. The {@link GroupClock} can be behind this node's wall
 * clock, and the file stores the difference in milliseconds. A restarted node needs that value if
 * it is elected before it can read the old leader's clock again.
 */
record ClockFile(Path path) {
  static ClockFile in(Path directory) {
    return new ClockFile(directory.resolve("consensus.clock"));
  }

  /** Returns the stored clock lag in milliseconds, or 0 if there is no file. */
  long read() throws IOException {
    try {
      return Long.parseLong(Files.readString(path, StandardCharsets.ISO_8859_1).strip());
    } catch (NoSuchFileException e) {
      return 0;
    } catch (NumberFormatException e) {
      throw new IOException(
          path + " is corrupt: check this machine's clock, then delete the file", e);
    }
  }

  void write(long lagMillis) throws IOException {
    Path next = path.resolveSibling(path.getFileName() + ".tmp");
    WholeFile.write(path, next, (lagMillis + "\n").getBytes(StandardCharsets.US_ASCII));
  }
}
