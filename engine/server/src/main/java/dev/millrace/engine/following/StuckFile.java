package dev.millrace.engine.following;

import dev.millrace.aof.FileTrouble;
import dev.millrace.aof.WholeFile;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Remembers across a restart that a replica is stuck. Its master may be gone by then, and the
 * replica would be promoted without the writes that it could not apply.
 *
 * <p>The file is {@code <AOF directory>.stuck}: one line with the offset, a space and the reason.
 *
 * <p>Owned by: executor thread; the file is written by a thread of its own.
 */
final class StuckFile implements CurrentLink.Memory, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(StuckFile.class);

  private record Found(long offset, String reason) {}

  private final Path file;
  private final LongSupplier streamOffset;
  private final ExecutorService writer =
      Executors.newSingleThreadExecutor(Thread.ofPlatform().daemon().name("stuck-file").factory());
  private @Nullable Found found;

  /** Reads the file, on the thread that starts the server. */
  StuckFile(Path logDirectory, LongSupplier streamOffset) {
    this.file = logDirectory.resolveSibling(logDirectory.getFileName() + ".stuck");
    this.streamOffset = streamOffset;
    try {
      if (Files.exists(file)) {
        String line = Files.readString(file).strip();
        int space = line.indexOf(' ');
        found = new Found(Long.parseLong(line, 0, space, 10), line.substring(space + 1));
      }
    } catch (IOException | NumberFormatException | IndexOutOfBoundsException e) {
      found = new Found(Long.MAX_VALUE, "this replica was stuck before its restart");
      LOG.warn("Cannot read {}: {}", file, e.toString());
    }
  }

  @Override
  public @Nullable String recall() {
    Found before = found;
    found = null;
    if (before != null && streamOffset.getAsLong() > before.offset()) {
      // It has been a master since.
      forget();
      return null;
    }
    return before == null ? null : before.reason();
  }

  @Override
  public void remember(String reason) {
    byte[] line = (streamOffset.getAsLong() + " " + reason + "\n").getBytes(StandardCharsets.UTF_8);
    writer.execute(() -> {
      try {
        WholeFile.write(file, file.resolveSibling(file.getFileName() + ".tmp"), line);
      } catch (IOException e) {
        LOG.error(
            "Cannot write {}, so a restart would allow this stuck replica to be promoted: {}",
            file,
            FileTrouble.of(e));
      }
    });
  }

  @Override
  public void forget() {
    writer.execute(() -> {
      try {
        Files.deleteIfExists(file);
      } catch (IOException e) {
        LOG.warn("Cannot delete {}: {}", file, FileTrouble.of(e));
      }
    });
  }

  /** Waits until the file is up to date; the executor has ended. */
  @Override
  public void close() {
    writer.close();
  }
}
