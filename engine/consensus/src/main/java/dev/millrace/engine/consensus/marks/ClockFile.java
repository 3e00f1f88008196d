package dev.millrace.engine.consensus.marks;

import dev.millrace.aof.files.WholeFile;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;

/**
 * The file {@code consensus.clock}. It stores how many milliseconds the clock for key expiry
 * ({@link GroupClock}) is behind the local wall clock.
 *
 * <p>A restarted node normally gets the time from the leader. It needs this file if it becomes the
 * leader itself before that happens.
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
