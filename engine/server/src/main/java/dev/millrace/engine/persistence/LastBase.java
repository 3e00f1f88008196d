package dev.millrace.engine.persistence;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The base that a shutdown writes, once, if the AOF lacks keys, needs a repair, or would be misread
 * by a stock server.
 *
 * <p>Owned by: executor thread.
 */
final class LastBase {

  private static final Logger LOG = LoggerFactory.getLogger(LastBase.class);

  private final BaseRequests requests;
  private final DiskLog disk;
  private final DatasetPosition position;
  private final LogRepair repair;
  private boolean hasUnloggedKeys;
  private boolean isRequested;

  LastBase(BaseRequests requests, DiskLog disk, DatasetPosition position, LogRepair repair) {
    this.requests = requests;
    this.disk = disk;
    this.position = position;
    this.repair = repair;
  }

  /** DEBUG POPULATE has made keys that are not in the stream. */
  void populated() {
    hasUnloggedKeys = true;
  }

  /** A shutdown has begun, or was cancelled. */
  void reset() {
    isRequested = false;
  }

  /** Requests the base if it is needed, and returns true until it is written or has failed. */
  boolean isAwaited(boolean isForStockToo) {
    if (!disk.isWriting() || !position.mayTakeBase()) {
      return false;
    }
    boolean isMisread = isForStockToo && position.isAtEnd() && disk.isMisread();
    boolean isNeeded = hasUnloggedKeys || repair.isPossible() || isMisread;
    // A base that is under way may have been cut too early.
    if (isNeeded && !isRequested && !requests.isBasePending()) {
      isRequested = true;
      requests.add(BaseRequests.Cause.COMMAND);
      if (isMisread) {
        LOG.info(
            "Writing an AOF base before exiting, so that Redis can load this directory too. SHUTDOWN NOSAVE skips it.");
      }
    }
    return (isNeeded || isRequested) && requests.isBasePending();
  }
}
