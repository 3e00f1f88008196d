package dev.millrace.engine.persistence;

import dev.millrace.backlog.Cooldown;
import dev.millrace.engine.config.SavePoint;
import dev.millrace.engine.persistence.rdb.RdbSaves;
import dev.millrace.engine.snapshot.SnapshotOutcome.Result;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts a save when a save point is reached, and retries failed saves.
 *
 * <p>Owned by: executor thread.
 */
final class DueSaves {
  private static final Logger LOG = LoggerFactory.getLogger(DueSaves.class);
  private static final long RETRY_MILLIS = 5_000;

  /**
   * Retry delay when no save points are configured. It is longer, because a failed save then does
   * not block writes.
   */
  private static final long SLOW_RETRY_MILLIS = 60_000;

  private static final long SECOND_MILLIS = 1_000;

  private final Supplier<List<SavePoint>> points;
  private final RdbSaves saves;
  private final LongSupplier changes;

  /** Delays the next attempt after a cancelled save. */
  private final Cooldown afterCancel = new Cooldown(RETRY_MILLIS);

  /**
   * Creates the scheduler.
   *
   * @param changes the total number of changes to the dataset
   */
  DueSaves(Supplier<List<SavePoint>> points, RdbSaves saves, LongSupplier changes) {
    this.points = points;
    this.saves = saves;
    this.changes = changes;
  }

  /**
   * Retries a failed save once the retry delay has passed, and returns whether a save started. Call
   * only while no snapshot is running.
   */
  boolean retry(long nowMillis) {
    long pauseMillis = points.get().isEmpty() ? SLOW_RETRY_MILLIS : RETRY_MILLIS;
    if (saves.lastOk() || nowMillis - saves.endedMillis() < pauseMillis) {
      return false;
    }
    LOG.info("The last save failed. Saving again...");
    saves.start(changes.getAsLong(), nowMillis, _ -> {});
    return true;
  }

  /**
   * Starts a save if a save point is reached, and returns whether it did. Call only while no
   * snapshot is running.
   */
  boolean start(long nowMillis) {
    if (!saves.lastOk() || !afterCancel.isOver(nowMillis)) {
      return false;
    }
    SavePoint reached = reached(nowMillis);
    if (reached == null) {
      return false;
    }
    LOG.info("{} changes in {} seconds. Saving...", reached.changes(), reached.seconds());
    saves.start(changes.getAsLong(), nowMillis, result -> ended(result, nowMillis));
    return true;
  }

  /**
   * Follows the save points beside an AOF. Call only while no snapshot is running.
   *
   * @param mayStart asked only while a save is due
   */
  void startOptional(long nowMillis, BooleanSupplier mayStart) {
    SavePoint reached = reached(nowMillis);
    boolean isPaused = !saves.lastOk() && nowMillis - saves.endedMillis() < SLOW_RETRY_MILLIS;
    if (reached != null && !isPaused && afterCancel.isOver(nowMillis) && mayStart.getAsBoolean()) {
      LOG.info("{} changes in {} seconds. Saving...", reached.changes(), reached.seconds());
      saves.startOptional(changes.getAsLong(), nowMillis, result -> ended(result, nowMillis));
    }
  }

  private void ended(Result result, long startedMillis) {
    if (result == Result.ABORTED) {
      afterCancel.start(startedMillis);
    }
  }

  private @Nullable SavePoint reached(long nowMillis) {
    long elapsedSeconds = (nowMillis - saves.savedAtMillis()) / SECOND_MILLIS;
    return reached(points.get(), changes.getAsLong() - saves.changesSaved(), elapsedSeconds);
  }

  /** The first save point whose change and time thresholds are met; null if none. */
  static @Nullable SavePoint reached(List<SavePoint> points, long unsaved, long elapsedSeconds) {
    for (SavePoint point : points) {
      if (unsaved >= point.changes() && elapsedSeconds > point.seconds()) {
        return point;
      }
    }
    return null;
  }
}
