package dev.millrace.engine.statefile;

import dev.millrace.aof.files.WholeFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * A small file that a background thread replaces atomically. The thread that stops the server makes
 * the final write.
 *
 * <p>Any thread except the executor.
 */
public final class StateFile {
  private final Path path;
  private boolean closed;

  public StateFile(Path path) {
    this.path = path;
  }

  public Path path() {
    return path;
  }

  /**
   * Replaces the content; does nothing after {@link #writeLast}.
   *
   * @param content null deletes the file
   */
  public synchronized void write(byte @Nullable [] content) throws IOException {
    if (closed) {
      return;
    }
    if (content == null) {
      Files.deleteIfExists(path);
    } else {
      WholeFile.write(path, path.resolveSibling(path.getFileName() + ".tmp"), content);
    }
  }

  /** Writes the final content, and prevents an older queued write from overwriting it. */
  public synchronized void writeLast(byte @Nullable [] content) throws IOException {
    try {
      write(content);
    } finally {
      closed = true;
    }
  }
}
