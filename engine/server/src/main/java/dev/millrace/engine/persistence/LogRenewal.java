package dev.millrace.engine.persistence;

import dev.millrace.aof.BaseDraft;
import dev.millrace.aof.JournalState;
import dev.millrace.aof.SegmentedLog;
import dev.millrace.backlog.Environment;
import dev.millrace.backlog.ReplicationHistory;
import dev.millrace.engine.pipeline.Slice;
import dev.millrace.engine.snapshot.RdbHeader;
import dev.millrace.engine.snapshot.SnapshotOutcome;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Begins the log anew with a base of the present dataset, for a replica that is promoted while its
 * dataset is not what its log holds: after a full copy that could not be loaded. Until the base
 * stands, a restart finds the log as it was before; never the one's base and the other's stream.
 *
 * <p>The snapshot is cut where the log before ends, and the snapshot thread takes the further steps
 * of {@link LogKeeper} when the base is written.
 *
 * <p>Owned by: executor thread.
 */
public final class LogRenewal implements Slice {
  private static final Logger LOG = LoggerFactory.getLogger(LogRenewal.class);
  private static final long RETRY_MILLIS = 5_000;
  private static final long NOT_WANTED = Long.MAX_VALUE;

  private final Environment environment;
  private final LogKeeper keeper;
  private final DiskLog disk;
  private final Snapshots snapshots;
  private final LongFunction<RdbHeader> header;
  private final Supplier<ReplicationHistory> history;
  private final Runnable renewed;
  private LogKeeper.@Nullable Change change;
  private long dueMillis = NOT_WANTED;

  /**
   * Renews the log.
   *
   * @param header what a base taken at an offset says about itself
   * @param history the IDs that the stream goes under
   * @param renewed told when the log stands for the dataset
   */
  LogRenewal(
      LogKeeper keeper,
      DiskLog disk,
      Snapshots snapshots,
      LongFunction<RdbHeader> header,
      Supplier<ReplicationHistory> history,
      Runnable renewed) {
    this.environment = disk.environment();
    this.keeper = keeper;
    this.disk = disk;
    this.snapshots = snapshots;
    this.header = header;
    this.history = history;
    this.renewed = renewed;
  }

  /** Begins as soon as no snapshot runs; with no log there is nothing to do. */
  public void begin() {
    dueMillis = disk.isRunning() ? 0 : NOT_WANTED;
  }

  /** Whether the log does not stand for the dataset yet. */
  public boolean isUnderWay() {
    return dueMillis != NOT_WANTED || change != null;
  }

  /** Whether it could not be done, and is tried again later. */
  boolean hasFailed() {
    return change != null && dueMillis != NOT_WANTED;
  }

  /** A master is followed again: its dataset will begin the log. */
  public void giveUp() {
    dueMillis = NOT_WANTED;
    LogKeeper.Change given = change;
    change = null;
    if (given != null) {
      given.giveUp();
    }
  }

  /** Also if the clock was set back since the last attempt. */
  private boolean isDue(long nowMillis) {
    return dueMillis != NOT_WANTED
        && (nowMillis >= dueMillis || dueMillis - nowMillis > RETRY_MILLIS);
  }

  @Override
  public boolean run(long nowMillis) {
    boolean another = change == null && keeper.isChanging();
    if (isDue(nowMillis) && !another && !snapshots.isRunning()) {
      dueMillis = NOT_WANTED;
      renew(nowMillis);
    }
    return false;
  }

  private void renew(long nowMillis) {
    SegmentedLog log = disk.require();
    LogKeeper.Change begun = keeper.begin(keeper.state());
    change = begun;
    ReplicationHistory here = history.get();
    DraftStore store = new DraftStore(() -> log.newRestartBase(begun.offset()));
    snapshots.start(
        store,
        Path.of("base-" + begun.offset() + ".rdb"),
        header.apply(begun.offset()),
        () -> store.adopt(draft -> replace(log, begun, draft, here)),
        outcome -> ended(begun, outcome, nowMillis));
  }

  /** On the snapshot thread. */
  private void replace(
      SegmentedLog log, LogKeeper.Change begun, BaseDraft draft, ReplicationHistory here)
      throws IOException {
    try {
      while (disk.state() == JournalState.RUNNING || log.isPinned()) {
        // The journal comes to its STOP; transfers to replicas of before end with their next piece.
        environment.sleep(TimeUnit.MILLISECONDS.toNanos(1));
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted while waiting for the journal to stop", e);
    }
    if (disk.state() == JournalState.DISK_FULL) {
      // The room that it waits for may be what the draft takes.
      throw new IOException("not enough disk space to finish writing the previous AOF");
    }
    begun.complete(() -> {
      log.restart(draft, here);
      return log;
    });
  }

  private void ended(LogKeeper.Change begun, SnapshotOutcome outcome, long startedMillis) {
    if (outcome.result() == SnapshotOutcome.Result.DONE) {
      LOG.info("started a new AOF with a base of {} keys", outcome.keys());
      change = null;
      renewed.run();
      begun.ended(true);
    } else if (change != null) {
      LOG.error(
          "cannot start a new AOF, will retry: {}",
          Objects.requireNonNullElse(outcome.failure(), outcome.result()).toString());
      dueMillis = startedMillis + RETRY_MILLIS;
    }
  }
}
