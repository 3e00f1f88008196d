package dev.millrace.engine.following.delay;

import dev.millrace.aof.files.FileErrors;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.following.stream.MasterStream;
import dev.millrace.engine.persistence.stream.DatasetPosition;
import dev.millrace.engine.pipeline.ReplicationStream;
import dev.millrace.engine.recovery.stream.StreamBatch;
import dev.millrace.engine.recovery.stream.UnsupportedCommandException;
import dev.millrace.engine.replication.command.ApplyControl;
import java.io.IOException;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Applies commands on a delayed replica ({@code repl-apply-delay}). {@link LogReread} reads the
 * commands back from our own AOF, and {@link ApplySchedule} decides when they are due. The offsets
 * are ordered as follows:
 *
 * <pre>
 *   base ≤ applied ≤ due ≤ end of stream = offset acknowledged to the master
 * </pre>
 *
 * <p>Owned by: executor thread.
 */
public final class DelayedApply implements ApplyControl, DatasetPosition.Applied, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(DelayedApply.class);

  private final MasterStream applier;
  private final ReplicationStream stream;
  private final ApplySchedule schedule;
  private final ApplyLimitFile limitFile;
  private final LogReread reread;
  private final LongSupplier clock;

  private @Nullable IOException failure;

  /**
   * Starts applying commands at the dataset's current offset, which is a command or transaction
   * boundary.
   *
   * @param reread the AOF reader; it must start at the same offset
   */
  DelayedApply(
      MasterStream applier,
      ReplicationStream stream,
      ApplySchedule schedule,
      ApplyLimitFile limitFile,
      LogReread reread,
      LongSupplier clock) {
    this.applier = applier;
    this.stream = stream;
    this.schedule = schedule;
    this.limitFile = limitFile;
    this.reread = reread;
    this.clock = clock;
  }

  /** Called after bytes are appended to our replication stream. */
  void arrived() {
    schedule.arrived(stream.offset(), clock.getAsLong());
  }

  /** Applies commands whose delay has elapsed. Returns true if more may be ready to apply. */
  boolean run(long nowMillis) {
    long due = schedule.dueOffset(stream.offset(), nowMillis);
    reread.readUpTo(due);
    StreamBatch batch = reread.pipe().peek();
    boolean isDue = batch != null && failure == null && endOfNextUnit(batch) <= due;
    if (batch != null && isDue) {
      // One batch at most. No batch spans two AOF segments, so a waiting base snapshot, which can
      // start only between them, gets its chance.
      apply(batch, due);
    }
    schedule.applied(appliedOffset());
    return isDue;
  }

  private void apply(StreamBatch batch, long due) {
    try {
      applier.apply(batch, batch.endWithin(due - appliedOffset()));
      reread.pipe().removeIfApplied();
    } catch (IOException e) {
      failure = e;
      LOG.error("cannot apply the AOF after offset {}: {}", appliedOffset(), FileErrors.of(e));
    }
  }

  /** The offset after the next command or transaction. An invalid one counts as one byte. */
  private long endOfNextUnit(StreamBatch batch) {
    return appliedOffset()
        + (batch.isApplied() ? 1 : batch.bytesUpTo(batch.endOfUnit(batch.next())));
  }

  @Override
  public long appliedOffset() {
    return applier.appliedOffset();
  }

  /** The unsupported command at which applying stopped, or null. */
  @Nullable UnsupportedCommandException unsupported() {
    return failure instanceof UnsupportedCommandException command ? command : null;
  }

  /** Whether all received commands have been applied. */
  boolean isCaughtUp() {
    return applier.appliedOffset() == stream.offset();
  }

  @Override
  public int appliedDatabase() {
    return applier.databaseApplied();
  }

  @Override
  public boolean isAtSegmentEnd() {
    return isCaughtUp() || reread.isSegmentStart(applier.appliedOffset());
  }

  /** Whether everything up to the apply limit has been applied. */
  private boolean isAtLimit() {
    // The limit may lie within a command. Read the offset before the pipe, which is filled first.
    long read = reread.readOffset();
    StreamBatch batch = reread.pipe().peek();
    long nothingLeftUpTo =
        batch == null ? Math.max(read, appliedOffset()) : endOfNextUnit(batch) - 1;
    return schedule.isAtLimit(nothingLeftUpTo, stream.offset(), clock.getAsLong());
  }

  /**
   * Checks that this replica has applied everything it has received, or everything up to its {@link
   * ApplyLimit}. The check also passes if applying has failed.
   *
   * @throws CommandError if the replica still has commands to apply
   */
  void requireEndReached() {
    if (!isEndReached()) {
      throw new CommandError(
          "ERR the dataset is at offset "
              + appliedOffset()
              + ", the replication stream at "
              + stream.offset()
              + ": first run MILLRACE APPLY CATCHUP, or MILLRACE APPLY UNTIL to set"
              + " where to stop");
    }
  }

  boolean isEndReached() {
    return isCaughtUp() || isAtLimit() || hasFailed();
  }

  ApplySchedule schedule() {
    return schedule;
  }

  boolean hasFailed() {
    return failure != null;
  }

  /** The state name for INFO. */
  public String state() {
    if (failure != null) {
      return "failed";
    }
    if (isCaughtUp()) {
      return "level";
    }
    if (isAtLimit()) {
      return "held";
    }
    return schedule.isCatchingUp() ? "catching-up" : "delayed";
  }

  @Override
  public void until(long offset) {
    schedule.until(offset);
  }

  @Override
  public boolean untilTime(long millis) {
    return schedule.untilTime(millis, appliedOffset(), clock.getAsLong());
  }

  @Override
  public void catchUp() {
    schedule.catchUp();
  }

  @Override
  public void resume() {
    schedule.resume();
  }

  @Override
  public void saveLimit(Consumer<@Nullable String> then) {
    limitFile.save(schedule.limit(), then);
  }

  ApplyLimit limit() {
    return schedule.limit();
  }

  /**
   * Whether the reader thread has released the AOF after {@link #close}. May be called from any
   * thread.
   */
  boolean hasReaderExited() {
    return reread.hasExited();
  }

  /** Stops applying at the current offset. */
  @Override
  public void close() {
    reread.close();
  }
}
