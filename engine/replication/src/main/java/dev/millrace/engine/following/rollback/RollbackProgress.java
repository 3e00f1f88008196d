package dev.millrace.engine.following.rollback;

import dev.millrace.backlog.Environment;
import dev.millrace.engine.admin.info.InfoWriter;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The progress of the current {@link Rollback} and the result of the last one, for INFO.
 *
 * <p>Owned by: the master link thread; the executor reads it for INFO.
 */
public final class RollbackProgress {
  /** A rollback in progress: its target offset and the total bytes to read. */
  private record InProgress(long offset, long totalBytes, long startedNanos) {}

  /** A completed rollback. */
  private record Done(long offset, long bytesDiscarded, long millis) {}

  private final Environment environment;
  private volatile @Nullable InProgress inProgress;
  private volatile @Nullable Done last;
  private volatile long readBytes;

  public RollbackProgress(Environment environment) {
    this.environment = environment;
  }

  /** Starts tracking a rollback to {@code offset}. */
  void begin(long offset, long totalBytes) {
    readBytes = 0;
    inProgress = new InProgress(offset, totalBytes, environment.nanoTime());
  }

  /** Records the total bytes read from the base snapshot and the AOF segments. */
  void read(long bytes) {
    readBytes = bytes;
  }

  /**
   * Records a successful rollback.
   *
   * @return its duration in milliseconds
   */
  long done(long bytesDiscarded) {
    InProgress current = inProgress;
    if (current == null) {
      throw new IllegalStateException("no rollback is in progress");
    }
    long millis = TimeUnit.NANOSECONDS.toMillis(environment.nanoTime() - current.startedNanos);
    last = new Done(current.offset, bytesDiscarded, millis);
    return millis;
  }

  /** Ends the rollback, whether it succeeded or failed. */
  void end() {
    inProgress = null;
  }

  /** Writes the rollback fields of INFO. */
  public void write(InfoWriter out) {
    InProgress current = inProgress;
    out.field("master_rollback_in_progress", current == null ? 0 : 1);
    if (current != null) {
      out.field("master_rollback_offset", current.offset);
      out.field("master_rollback_total_bytes", current.totalBytes);
      out.field("master_rollback_read_bytes", readBytes);
    }
    Done before = last;
    if (before != null) {
      out.field("last_rollback_offset", before.offset);
      out.field("last_rollback_bytes_given_up", before.bytesDiscarded);
      out.field("last_rollback_milliseconds", before.millis);
    }
  }
}
