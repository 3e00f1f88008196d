package dev.millrace.engine.persistence.files;

import dev.millrace.aof.files.FileErrors;
import dev.millrace.engine.admin.BackgroundThread;
import dev.millrace.engine.admin.FileJobs;
import dev.millrace.engine.statefile.StateFile;
import dev.millrace.engine.statefile.StateFileWriter;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A one-line file in which a server persists state across restarts.
 *
 * <p>Owned by: executor thread; a background thread writes the file.
 */
public final class LineFile implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(LineFile.class);

  private final StateFile file;
  private final String subject;
  private final BackgroundThread thread;
  private final StateFileWriter writer;
  private byte @Nullable [] content;

  /**
   * Creates the instance without doing any file I/O.
   *
   * @param subject describes the stored state, for the error logged if a write fails
   */
  public LineFile(
      FileJobs jobs, Path path, String subject, Executor owner, LongSupplier clockMillis) {
    this.file = new StateFile(path);
    this.subject = subject;
    this.thread = new BackgroundThread(jobs, owner);
    this.writer = new StateFileWriter(this::write, clockMillis, this::report);
  }

  /** Replaces the line asynchronously; null deletes the file. */
  public void set(@Nullable String line) {
    content = line == null ? null : (line + "\n").getBytes(StandardCharsets.UTF_8);
    writer.changed();
    writer.writeIfDue();
  }

  /**
   * Runs the callback once the latest line is on disk or the write has failed. The callback gets
   * the error, or null on success.
   */
  public void whenSaved(Consumer<@Nullable String> callback) {
    writer.save(writer.changes(), callback);
  }

  /** Writes the latest change, or retries a failed write. */
  public void writeIfDue() {
    writer.writeIfDue();
  }

  private void write(Consumer<@Nullable String> callback) {
    byte[] latest = content;
    thread.run(
        () -> {
          file.write(latest);
          return file;
        },
        (_, failure) -> callback.accept(failure == null ? null : FileErrors.of(failure)));
  }

  private void report(@Nullable String failure) {
    if (failure != null) {
      LOG.error("Cannot write {}, so a restart would forget {}: {}", file.path(), subject, failure);
    }
  }

  /** Writes any unsaved change synchronously. The executor must have stopped. */
  @Override
  public void close() {
    thread.close();
    if (!writer.isSaved(writer.changes())) {
      try {
        file.writeLast(content);
      } catch (IOException e) {
        report(FileErrors.of(e));
      }
    }
  }
}
