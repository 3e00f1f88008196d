package dev.millrace.engine.following;

import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.persistence.ArrivalTimes;
import dev.millrace.engine.persistence.DatasetPosition;
import dev.millrace.engine.persistence.StreamStore;
import dev.millrace.engine.pipeline.ReplicationStream;
import dev.millrace.engine.recovery.UnsupportedCommandException;
import java.io.IOException;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.LongFunction;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts and stops delayed apply ({@code repl-apply-delay}). While it is active, journals the
 * master's stream without applying it.
 *
 * <p>Owned by: executor thread.
 */
final class Delay implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Delay.class);

  private final Config config;
  private final ReplicationStream stream;
  private final DatasetPosition position;
  private final MasterStream applier;
  private final StreamIntake intake;
  private final LongFunction<LogReread> rereadFrom;
  private final ApplyLimitFile limitFile;
  private final LongSupplier clock;
  private final BooleanSupplier isBaseAwaited;

  private @Nullable DelayedApply applying;
  private @Nullable DelayedApply before; // may still pin the AOF

  /**
   * Starts without a delay.
   *
   * @param applier applies commands, either on arrival or when they are due
   * @param rereadFrom starts rereading our AOF at an offset
   * @param isBaseAwaited whether a base is waiting for the dataset to reach a suitable offset
   */
  Delay(
      Config config,
      StreamStore store,
      MasterStream applier,
      StreamIntake intake,
      LongFunction<LogReread> rereadFrom,
      ApplyLimitFile limitFile,
      LongSupplier clock,
      BooleanSupplier isBaseAwaited) {
    this.config = config;
    this.stream = store.stream();
    this.position = store.position();
    this.applier = applier;
    this.intake = intake;
    this.rereadFrom = rereadFrom;
    this.limitFile = limitFile;
    this.clock = clock;
    this.isBaseAwaited = isBaseAwaited;
  }

  /** The delayed applier, or null if commands are applied on arrival. */
  @Nullable DelayedApply applying() {
    return applying;
  }

  /** Whether incoming commands are only journaled, not applied. */
  boolean isOn() {
    return applying != null;
  }

  /** Whether the dataset has reached the end of the replication stream. */
  boolean isCaughtUp() {
    return applying == null || applying.isCaughtUp();
  }

  /**
   * Checks that the replica has caught up or reached its apply limit.
   *
   * @throws CommandError otherwise
   */
  void requireEndReached() {
    if (applying != null) {
      applying.requireEndReached();
    }
  }

  /** The command that was due and could not be applied, if there is one. */
  @Nullable UnsupportedCommandException unsupported() {
    return applying == null ? null : applying.unsupported();
  }

  /** Whether a delay that has ended still pins the AOF. */
  boolean holdsLogYet() {
    return before != null && !before.isOver();
  }

  /**
   * Starts delayed apply for a dataset that was loaded at an offset before the end of the stream.
   *
   * @param known arrival times of the rest of the stream
   * @param saved the limit from before the restart
   */
  void beginAt(long offset, int database, ArrivalTimes known, ApplyLimit saved) {
    begin(-1, offset, database, known, saved);
  }

  /**
   * Starts or stops the delay to match the configuration. Called when a master link starts.
   *
   * @param mayBegin whether the dataset matches the replication stream
   */
  void adapt(boolean mayBegin) {
    if (!isOutdated(mayBegin)) {
      return;
    }
    if (isOn()) {
      end();
    } else {
      int database = stream.databaseAtEnd();
      long here = stream.offset();
      begin(
          database,
          here,
          database,
          ArrivalTimes.of(List.of(), here, clock.getAsLong()),
          ApplyLimit.NONE);
    }
  }

  /** Whether {@link #adapt} would change anything. */
  boolean isOutdated(boolean mayBegin) {
    boolean wanted = DelayAtStart.isWanted(config);
    return applying == null ? wanted && mayBegin : !wanted && applying.isCaughtUp();
  }

  private void begin(
      int databaseAtEnd, long offset, int database, ArrivalTimes known, ApplyLimit saved) {
    intake.begin(databaseAtEnd);
    applier.rereadFrom(offset, database);
    ApplySchedule schedule = new ApplySchedule(config.replication, known);
    schedule.restore(saved);
    if (schedule.until() < offset) {
      // The limit predates a dataset replacement or a promotion, and would stop the replica
      // forever.
      LOG.warn(
          "repl-apply-until {} is lower than the offset of the dataset and has been cleared",
          schedule.until());
      schedule.until(-1);
    }
    LOG.info(
        "delayed apply starts at offset {}; the replication stream ends at offset {}",
        offset,
        stream.offset());
    LogReread reread = rereadFrom.apply(offset);
    applying = new DelayedApply(applier, stream, schedule, limitFile, reread, clock, isBaseAwaited);
    position.trail(applying);
  }

  /** Stops the delay at the dataset's current offset. New commands are applied on arrival. */
  void end() {
    DelayedApply ended = applying;
    if (ended != null) {
      stream.databaseAtEnd(applier.databaseApplied());
      applying = null;
      position.trail(null);
      before = ended;
      ended.close();
      applier.restart();
    }
  }

  /**
   * Journals bytes received from the master.
   *
   * @throws IOException if they are not valid commands, which makes the link unusable
   */
  void journal(byte[] bytes, int length) throws IOException {
    assert applying != null;
    intake.take(bytes, length);
    applying.arrived();
  }

  /** Discards received bytes that were not appended, because the link restarts at our offset. */
  void restart() {
    intake.restart();
  }

  /** Applies the commands that are due; returns whether more remain. */
  boolean run(long nowMillis) {
    return applying != null && applying.run(nowMillis);
  }

  /** Keeps a saved limit up to date, and deletes it once there is no delay. */
  void updateSavedLimit() {
    limitFile.follow(
        applying == null || !limitFile.hasLimit() ? ApplyLimit.NONE : applying.limit());
  }

  /** Frees the buffers. The executor must have stopped. */
  @Override
  public void close() {
    intake.close();
  }
}
