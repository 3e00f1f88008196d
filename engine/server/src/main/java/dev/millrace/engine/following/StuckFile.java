package dev.millrace.engine.following;

import dev.millrace.aof.FileTrouble;
import dev.millrace.aof.WholeFile;
import dev.millrace.engine.statefile.StateFileWriter;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Consumer;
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
  private final Executor owner;
  private final StateFileWriter state;
  private @Nullable Found found;

  /** What the file is to hold; null if it is not to exist. */
  private @Nullable String line;

  /** Reads the file, on the thread that starts the server. */
  StuckFile(
      Path logDirectory, LongSupplier streamOffset, Executor owner, LongSupplier clockMillis) {
    this.owner = owner;
    this.state = new StateFileWriter(this::beginWrite, clockMillis);
    this.file = logDirectory.resolveSibling(logDirectory.getFileName() + ".stuck");
    this.streamOffset = streamOffset;
    try {
      if (Files.exists(file)) {
        String text = Files.readString(file).strip();
        int space = text.indexOf(' ');
        found = new Found(Long.parseLong(text, 0, space, 10), text.substring(space + 1));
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
    line = streamOffset.getAsLong() + " " + reason + "\n";
    state.changed();
    writeIfDue();
  }

  @Override
  public void forget() {
    line = null;
    state.changed();
    writeIfDue();
  }

  /** Writes the latest change, or retries a failed write. */
  void writeIfDue() {
    state.writeIfDue();
  }

  private void beginWrite(Consumer<@Nullable String> then) {
    String content = line;
    writer.execute(() -> {
      String failure = write(content);
      owner.execute(() -> then.accept(failure));
    });
  }

  /** Returns what failed, or null. */
  private @Nullable String write(@Nullable String content) {
    try {
      if (content == null) {
        Files.deleteIfExists(file);
      } else {
        WholeFile.write(
            file,
            file.resolveSibling(file.getFileName() + ".tmp"),
            content.getBytes(StandardCharsets.UTF_8));
      }
      return null;
    } catch (IOException e) {
      LOG.error(
          "Cannot write {}, so a restart would forget whether this replica is stuck: {}",
          file,
          FileTrouble.of(e));
      return e.toString();
    }
  }

  /** Brings the file up to date; the executor has ended. */
  @Override
  public void close() {
    writer.close();
    if (!state.isSaved(state.changes())) {
      write(line);
    }
  }
}
