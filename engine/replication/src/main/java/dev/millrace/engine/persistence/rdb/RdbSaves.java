package dev.millrace.engine.persistence.rdb;

import dev.millrace.backlog.ReplicationHistory;
import dev.millrace.engine.snapshot.RdbHeader;
import dev.millrace.engine.snapshot.SnapshotOutcome;
import dev.millrace.engine.snapshot.SnapshotStore;
import java.nio.file.Path;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes the dataset to the RDB file given by {@code dir} and {@code dbfilename}: for SAVE, BGSAVE,
 * save points, and a shutdown.
 *
 * <pre>
 * 1. write and fsync temp-<pid>-<name>   crash: a leftover that the next start deletes
 * 2. rename it over the RDB file         crash: the old or the new file, both complete
 * 3. fsync the directory
 * </pre>
 *
 * <p>Owned by: executor thread.
 */
public final class RdbSaves {
  private static final Logger LOG = LoggerFactory.getLogger(RdbSaves.class);

  private final Snapshots snapshots;
  private final Supplier<Path> target;
  private final Supplier<RdbHeader> header;
  private final ForeignDumps dumps;
  private final Supplier<ReplicationHistory> history;
  private final LongSupplier wallMillis;
  private boolean saving;
  private long failuresInARow;
  private boolean stopsWrites;
  private boolean isOptional;
  private long lastSaveMillis;
  private long savedAtMillis;
  private long lastDurationMillis = -1;
  private long startedMillis;
  private long changesAtStart;
  private long changesSaved;

  /**
   * Starts with no save in progress.
   *
   * @param target supplies the RDB file's path at the start of each save
   * @param startMillis the server's start time, which counts as the time of the last save
   */
  public RdbSaves(
      Snapshots snapshots,
      Supplier<Path> target,
      Supplier<RdbHeader> header,
      ForeignDumps dumps,
      Supplier<ReplicationHistory> history,
      long startMillis,
      LongSupplier wallMillis) {
    this.snapshots = snapshots;
    this.target = target;
    this.header = header;
    this.dumps = dumps;
    this.history = history;
    this.wallMillis = wallMillis;
    this.savedAtMillis = startMillis;
    this.lastSaveMillis = wallMillis.getAsLong();
  }

  /** Whether a save is in progress. */
  public boolean isSaving() {
    return saving;
  }

  public boolean lastOk() {
    return failuresInARow == 0;
  }

  /** Whether a save that was neither optional nor in the foreground has failed, and none since. */
  public boolean stopsWrites() {
    return stopsWrites;
  }

  /** Whether a save of {@link #startOptional} is in progress. */
  public boolean isSavingOptionally() {
    return saving && isOptional;
  }

  /** See {@link ForeignDumps#hasDump}. */
  public boolean hasDump() {
    return dumps.hasDump();
  }

  public long failuresInARow() {
    return failuresInARow;
  }

  /** The time of the last successful save, in Unix milliseconds. */
  public long lastSaveMillis() {
    return lastSaveMillis;
  }

  /** As {@link #lastSaveMillis}, but on the monotonic clock. */
  public long savedAtMillis() {
    return savedAtMillis;
  }

  /** When the last save ended, whatever its result; meaningless while one is running. */
  public long endedMillis() {
    return startedMillis + lastDurationMillis;
  }

  /** Duration of the last save, or -1. */
  public long lastDurationMillis() {
    return lastDurationMillis;
  }

  /** The start time of the save in progress. */
  public long startedMillis() {
    return startedMillis;
  }

  /** The value of {@code Call.changesTotal()} covered by the last successful save. */
  public long changesSaved() {
    return changesSaved;
  }

  /**
   * Starts a save; no snapshot may be running.
   *
   * @param changes {@code Call.changesTotal()} now
   * @param whenEnded called on the executor thread
   */
  public void start(long changes, long nowMillis, Consumer<SnapshotOutcome.Result> whenEnded) {
    assert !saving;
    saving = true;
    isOptional = false;
    startedMillis = nowMillis;
    changesAtStart = changes;
    Path file = target.get();
    // Containers that share this directory may have the same PID. So the temporary file's name also
    // includes the RDB file's name.
    Path temporary =
        file.resolveSibling("temp-" + ProcessHandle.current().pid() + "-" + file.getFileName());
    ReplicationHistory historyNow = history.get();
    snapshots.start(
        SnapshotStore.FILES,
        temporary,
        header.get(),
        () -> dumps.replace(file, temporary, historyNow),
        outcome -> {
          ended(outcome);
          whenEnded.accept(outcome.result());
        });
  }

  /** Starts a save for SAVE or a shutdown. As in Redis, a failure does not block writes. */
  public void startInForeground(
      long changes, long nowMillis, Consumer<SnapshotOutcome.Result> whenEnded) {
    long failuresBefore = failuresInARow;
    boolean stoppedWrites = stopsWrites;
    start(
        changes,
        nowMillis,
        result -> {
          failuresInARow = Math.min(failuresInARow, failuresBefore);
          stopsWrites &= stoppedWrites;
          whenEnded.accept(result);
        });
  }

  /** Starts a save of data that the AOF has too. A failure does not block writes. */
  public void startOptional(
      long changes, long nowMillis, Consumer<SnapshotOutcome.Result> whenEnded) {
    start(changes, nowMillis, whenEnded);
    isOptional = true;
  }

  private void ended(SnapshotOutcome outcome) {
    saving = false;
    boolean saved = outcome.result() == SnapshotOutcome.Result.DONE;
    // A cancelled save, for example after FLUSHALL, does not count as a disk failure.
    if (outcome.result() != SnapshotOutcome.Result.ABORTED) {
      failuresInARow = saved ? 0 : failuresInARow + 1;
      stopsWrites = !saved && (stopsWrites || !isOptional);
    }
    lastDurationMillis = outcome.durationNanos() / 1_000_000;
    if (saved) {
      savedAtMillis = endedMillis();
      lastSaveMillis = wallMillis.getAsLong();
      changesSaved = changesAtStart;
      LOG.info(
          "saved {} keys, {} bytes, in {} ms", outcome.keys(), outcome.bytes(), lastDurationMillis);
    } else if (outcome.result() == SnapshotOutcome.Result.ABORTED) {
      LOG.warn("the dataset could not be saved: the snapshot was cancelled");
    } else {
      Throwable failure = outcome.failure();
      LOG.error(
          "the dataset could not be saved: {}",
          failure == null || failure.getMessage() == null ? failure : failure.getMessage());
      LOG.debug("stack trace of the preceding error", failure);
    }
  }
}
