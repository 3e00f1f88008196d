package dev.millrace.engine.following;

import dev.millrace.aof.files.FileErrors;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.persistence.DatasetPosition;
import dev.millrace.engine.pipeline.ReplicationStream;
import dev.millrace.engine.recovery.UnsupportedCommandException;
import dev.millrace.engine.replication.ApplyControl;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.function.BooleanSupplier;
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
final class DelayedApply implements ApplyControl, DatasetPosition.Applied, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(DelayedApply.class);
  private static final int CHUNKS_PER_ROUND = 4;

  private final MasterStream applier;
  private final ReplicationStream stream;
  private final ApplySchedule schedule;
  private final ApplyLimitFile limitFile;
  private final LogReread reread;
  private final LongSupplier clock;
  private final BooleanSupplier isBasePending;

  // End offset of the bytes passed to the applier. It exceeds the applied offset while a command or
  // transaction is incomplete.
  private long submittedOffset;
  private @Nullable IOException failure;

  /**
   * Starts applying commands at the dataset's current offset, which is a command or transaction
   * boundary.
   *
   * @param reread the AOF reader; it must start at the same offset
   * @param isBasePending whether a base snapshot is waiting to start. It can start only between two
   *     AOF segments
   */
  DelayedApply(
      MasterStream applier,
      ReplicationStream stream,
      ApplySchedule schedule,
      ApplyLimitFile limitFile,
      LogReread reread,
      LongSupplier clock,
      BooleanSupplier isBasePending) {
    this.applier = applier;
    this.stream = stream;
    this.schedule = schedule;
    this.limitFile = limitFile;
    this.reread = reread;
    this.clock = clock;
    this.isBasePending = isBasePending;
    this.submittedOffset = applier.appliedOffset();
  }

  /** Called after bytes are appended to our replication stream. */
  void arrived() {
    schedule.arrived(stream.offset(), clock.getAsLong());
  }

  /** Applies commands whose delay has elapsed. Returns true if more may be ready to apply. */
  boolean run(long nowMillis) {
    long due = schedule.dueOffset(stream.offset(), nowMillis);
    reread.readUpTo(due);
    for (int i = 0; i < CHUNKS_PER_ROUND && canContinue(due); i++) {
      applyNext(due);
      if (isBasePending.getAsBoolean() && isAtSegmentEnd()) {
        // A base snapshot is waiting, and it can start only between two AOF segments. We have just
        // finished applying a segment, so pause here to let the snapshot start.
        return true;
      }
    }
    schedule.applied(applier.appliedOffset());
    return canContinue(due);
  }

  private boolean canContinue(long due) {
    return reread.next() != null && submittedOffset < due && failure == null;
  }

  private void applyNext(long due) {
    ByteBuffer chunk = reread.next();
    assert chunk != null;
    int length = (int) Math.min(chunk.remaining(), due - submittedOffset);
    try {
      applier.apply(chunk.array(), chunk.arrayOffset() + chunk.position(), length);
    } catch (IOException e) {
      failure = e;
      LOG.error(
          "cannot apply the AOF after offset {}: {}", applier.appliedOffset(), FileErrors.of(e));
      return;
    }
    submittedOffset += length;
    reread.consume(length);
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
    return schedule.isAtLimit(submittedOffset, stream.offset(), clock.getAsLong());
  }

  /**
   * Checks that this replica has applied everything it has received, or everything up to its {@link
   * ApplyLimit}. The check also passes if applying has failed.
   *
   * @throws CommandError if the replica still has commands to apply
   */
  void requireEndReached() {
    if (!isCaughtUp() && !isAtLimit() && failure == null) {
      throw new CommandError(
          "ERR the dataset is at offset "
              + appliedOffset()
              + ", the replication stream at "
              + stream.offset()
              + ": first run MILLRACE APPLY CATCHUP, or MILLRACE APPLY UNTIL to set"
              + " where to stop");
    }
  }

  /** The state name for INFO. */
  String state() {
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
