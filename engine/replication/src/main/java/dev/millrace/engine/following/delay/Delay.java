package dev.millrace.engine.following.delay;

import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.following.stream.MasterStream;
import dev.millrace.engine.persistence.stream.ArrivalTimes;
import dev.millrace.engine.persistence.stream.DatasetPosition;
import dev.millrace.engine.persistence.stream.StreamStore;
import dev.millrace.engine.pipeline.ReplicationStream;
import dev.millrace.engine.recovery.stream.StreamBatch;
import dev.millrace.engine.recovery.stream.UnsupportedCommandException;
import java.io.IOException;
import java.util.List;
import java.util.function.LongFunction;
import java.util.function.LongSupplier;
import java.util.function.LongUnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts and stops delayed replication ({@code repl-apply-delay}). While a delay is active,
 * commands from the master are written to the AOF on arrival and applied later.
 *
 * <p>Owned by: executor thread.
 */
public final class Delay implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Delay.class);

  private final Config config;
  private final ReplicationStream stream;
  private final DatasetPosition position;
  private final MasterStream applier;
  private final StreamIntake intake;
  private final LongFunction<LogReread> rereadFrom;
  private final ApplyLimitFile limitFile;
  private final LongSupplier clock;
  private final LongUnaryOperator fromWall;

  private @Nullable DelayedApply delayedApply;
  private @Nullable DelayedApply previous; // closed, but may still be reading the AOF

  /**
   * Creates the instance with delayed replication turned off.
   *
   * @param applier applies commands, either on arrival or after their delay
   * @param rereadFrom starts reading our AOF at an offset
   * @param fromWall converts a Unix time to the monotonic {@code clock}
   */
  public Delay(
      Config config,
      StreamStore store,
      MasterStream applier,
      StreamIntake intake,
      LongFunction<LogReread> rereadFrom,
      ApplyLimitFile limitFile,
      LongSupplier clock,
      LongUnaryOperator fromWall) {
    this.config = config;
    this.stream = store.stream();
    this.position = store.position();
    this.applier = applier;
    this.intake = intake;
    this.rereadFrom = rereadFrom;
    this.limitFile = limitFile;
    this.clock = clock;
    this.fromWall = fromWall;
  }

  /** The delayed applier, or null if commands are applied as soon as possible. */
  public @Nullable DelayedApply delayedApply() {
    return delayedApply;
  }

  /**
   * Whether a delay is active, so that incoming commands are written to the AOF but not applied
   * yet.
   */
  public boolean isOn() {
    return delayedApply != null;
  }

  /** Whether the dataset has reached the end of the replication stream. */
  public boolean isCaughtUp() {
    return delayedApply == null || delayedApply.isCaughtUp();
  }

  /**
   * Checks that a delayed replica has applied everything it has received, or everything up to its
   * {@link ApplyLimit}.
   *
   * @throws CommandError if it still has commands to apply
   */
  public void requireEndReached() {
    if (delayedApply != null) {
      delayedApply.requireEndReached();
    }
  }

  /** The unsupported command at which the delayed replica stopped applying, or null. */
  public @Nullable UnsupportedCommandException unsupported() {
    return delayedApply == null ? null : delayedApply.unsupported();
  }

  /** Whether delayed replication has been stopped, but its reader thread still has the AOF open. */
  public boolean isStillReadingLog() {
    return previous != null && !previous.hasReaderExited();
  }

  /**
   * Starts delayed replication at server startup.
   *
   * @param offset how far startup has replayed the AOF; more commands may follow
   * @param arrivals when those remaining commands arrived from the master
   * @param saved the MILLRACE APPLY UNTIL limit from before the restart
   */
  public void beginAt(long offset, int database, ArrivalTimes arrivals, ApplyLimit saved) {
    begin(-1, offset, database, arrivals, saved);
  }

  /** Whether {@link #requireEndReached} passes. */
  public boolean isEndReached() {
    return delayedApply == null || delayedApply.isEndReached();
  }

  /**
   * Turns delayed replication on or off to match {@code repl-apply-delay}. Called when a master
   * link starts.
   *
   * @param mayBegin whether the dataset matches the replication stream; if not, delayed replication
   *     is not turned on
   */
  public void reconfigure(boolean mayBegin) {
    if (!needsReconfigure(mayBegin)) {
      return;
    }
    if (isOn()) {
      end();
    } else {
      int database = stream.databaseAtEnd();
      long offset = stream.offset();
      begin(
          database,
          offset,
          database,
          ArrivalTimes.of(List.of(), offset, clock.getAsLong()),
          ApplyLimit.NONE);
    }
  }

  /** Whether {@link #reconfigure} would change anything. */
  public boolean needsReconfigure(boolean mayBegin) {
    boolean wanted = DelayAtStart.isEnabled(config);
    return delayedApply == null ? wanted && mayBegin : !wanted && delayedApply.isCaughtUp();
  }

  private void begin(
      int databaseAtEnd, long offset, int database, ArrivalTimes arrivals, ApplyLimit saved) {
    intake.begin(databaseAtEnd);
    applier.rereadFrom(offset, database);
    ApplySchedule schedule = new ApplySchedule(config.replication, arrivals, fromWall);
    schedule.restore(saved);
    if (schedule.until() < offset) {
      // The dataset is already past the repl-apply-until offset, so the replica would never apply
      // anything. Clear the setting. It is outdated, because the dataset has since been replaced or
      // the server promoted.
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
    delayedApply = new DelayedApply(applier, stream, schedule, limitFile, reread, clock);
    position.setDelayed(delayedApply);
  }

  /** Records a promotion at the limit, so that the start after a crash completes it. */
  public void promoting() {
    DelayedApply applying = delayedApply();
    if (applying != null && !applying.isCaughtUp() && !applying.limit().equals(ApplyLimit.NONE)) {
      limitFile.promoting(applying.appliedOffset(), stream.offset());
    }
  }

  /**
   * Turns delayed replication off, without applying the commands that are still waiting. New
   * commands are applied on arrival.
   */
  public void end() {
    DelayedApply ended = delayedApply;
    if (ended != null) {
      stream.databaseAtEnd(applier.databaseApplied());
      delayedApply = null;
      position.setDelayed(null);
      previous = ended;
      ended.close();
      applier.restart();
    }
  }

  /**
   * Appends commands from the master to our replication stream without applying them.
   *
   * @throws IOException if they are not valid commands, which makes the link unusable
   */
  public void journal(StreamBatch batch) throws IOException {
    assert delayedApply != null;
    intake.take(batch);
    delayedApply.arrived();
  }

  /** Applies commands whose delay has elapsed. Returns true if more may be ready to apply. */
  public boolean run(long nowMillis) {
    return delayedApply != null && delayedApply.run(nowMillis);
  }

  /** Keeps the {@link ApplyLimitFile} up to date, and deletes the file once no delay is active. */
  public void updateSavedLimit() {
    limitFile.update(
        delayedApply == null || !limitFile.hasLimit() ? ApplyLimit.NONE : delayedApply.limit());
  }

  /** Frees the buffers. The executor must have stopped. */
  @Override
  public void close() {
    if (delayedApply != null) {
      delayedApply.close();
    }
  }
}
