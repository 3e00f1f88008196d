package dev.millrace.engine.following;

import dev.millrace.aof.files.FileTrouble;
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
 * The part of a delayed replica ({@code repl-apply-delay}) that applies: what {@link LogReread}
 * brings from our own log, as far as it is due by {@link ApplySchedule}.
 *
 * <pre>
 *   base ≤ applied ≤ due ≤ the stream's end = what the master is told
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
  private final BooleanSupplier isBaseAwaited;

  // What the applier was given, a half unit perhaps after what it has applied.
  private long given;
  private @Nullable IOException failure;

  /**
   * Goes on from where the applier stands, the end of a unit.
   *
   * @param reread begins there too
   * @param isBaseAwaited whether a base is to be taken as soon as the dataset is where one can be
   */
  DelayedApply(
      MasterStream applier,
      ReplicationStream stream,
      ApplySchedule schedule,
      ApplyLimitFile limitFile,
      LogReread reread,
      LongSupplier clock,
      BooleanSupplier isBaseAwaited) {
    this.applier = applier;
    this.stream = stream;
    this.schedule = schedule;
    this.limitFile = limitFile;
    this.reread = reread;
    this.clock = clock;
    this.isBaseAwaited = isBaseAwaited;
    this.given = applier.appliedOffset();
  }

  /** Something was appended to our stream. */
  void arrived() {
    schedule.arrived(stream.offset(), clock.getAsLong());
  }

  /** Applies what was read and is due; true when there is more. */
  boolean run(long nowMillis) {
    long due = schedule.due(stream.offset(), nowMillis);
    reread.upTo(due);
    for (int i = 0; i < CHUNKS_PER_ROUND && mayGoOn(due); i++) {
      applyNext(due);
      if (isBaseAwaited.getAsBoolean() && isAtSegmentEnd()) {
        // Here a base can be taken: not after the next chunk.
        return true;
      }
    }
    schedule.applied(applier.appliedOffset());
    return mayGoOn(due);
  }

  private boolean mayGoOn(long due) {
    return reread.next() != null && given < due && failure == null;
  }

  private void applyNext(long due) {
    ByteBuffer chunk = reread.next();
    assert chunk != null;
    int length = (int) Math.min(chunk.remaining(), due - given);
    try {
      applier.apply(chunk.array(), chunk.arrayOffset() + chunk.position(), length);
    } catch (IOException e) {
      failure = e;
      LOG.error(
          "cannot apply the AOF after offset {}: {}", applier.appliedOffset(), FileTrouble.of(e));
      return;
    }
    given += length;
    reread.took(length);
  }

  @Override
  public long appliedOffset() {
    return applier.appliedOffset();
  }

  /** The command at which applying has stopped, if that is why it has. */
  @Nullable UnsupportedCommandException unsupported() {
    return failure instanceof UnsupportedCommandException command ? command : null;
  }

  /** Whether everything journaled is applied. */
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

  /** Told not to go on, and everything before applied. */
  private boolean isHeld() {
    return schedule.isHeld(given, stream.offset(), clock.getAsLong());
  }

  /**
   * Makes sure that what is applied is all that is to be.
   *
   * @throws CommandError when it is not
   */
  void requireEndReached() {
    if (!isCaughtUp() && !isHeld() && failure == null) {
      throw new CommandError(
          "ERR the dataset is at offset "
              + appliedOffset()
              + ", the replication stream at "
              + stream.offset()
              + ": first run MILLRACE APPLY CATCHUP, or MILLRACE APPLY UNTIL to set"
              + " where to stop");
    }
  }

  /** One word for INFO. */
  String state() {
    if (failure != null) {
      return "failed";
    }
    if (isCaughtUp()) {
      return "level";
    }
    if (isHeld()) {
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

  /** Where it is to stop. */
  ApplyLimit limit() {
    return schedule.limit();
  }

  /** Whether nothing of the log is held any more, after {@link #close}. Any thread. */
  boolean isOver() {
    return reread.isOver();
  }

  /** Ends it where it stands. */
  @Override
  public void close() {
    reread.close();
  }
}
