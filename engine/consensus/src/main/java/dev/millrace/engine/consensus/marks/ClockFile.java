package dev.millrace.engine.consensus.marks;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;

/**
 * {@code consensus.clock}: by how many milliseconds the group's time is behind this node's wall
 * clock. A node needs it if it restarts and is elected without hearing from the old leader again.
 */
record ClockFile(Path path) {
  static ClockFile in(Path directory) {
    return new ClockFile(directory.resolve("consensus.clock"));
  }

  /** 0 if there is no file. */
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
    try (FileChannel out =
        FileChannel.open(
            next,
            StandardOpenOption.CREATE,
            StandardOpenOption.WRITE,
            StandardOpenOption.TRUNCATE_EXISTING)) {
      ByteBuffer text = StandardCharsets.US_ASCII.encode(lagMillis + "\n");
      while (text.hasRemaining()) {
        int _ = out.write(text);
      }
      out.force(true);
    }
    Files.move(next, path, StandardCopyOption.ATOMIC_MOVE);
    try (FileChannel directory = FileChannel.open(path.toAbsolutePath().getParent())) {
      directory.force(true);
    }
  }
}
