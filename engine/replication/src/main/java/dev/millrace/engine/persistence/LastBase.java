package dev.millrace.engine.persistence;

import dev.millrace.engine.persistence.lifecycle.BaseRequests;
import dev.millrace.engine.persistence.rewrite.LogRepair;
import dev.millrace.engine.persistence.stream.CurrentAof;
import dev.millrace.engine.persistence.stream.DatasetPosition;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes a final base snapshot at shutdown in three cases: the AOF lacks keys that DEBUG POPULATE
 * created, the AOF needs repair, or Redis would load the AOF incorrectly.
 *
 * <p>Owned by: executor thread.
 */
final class LastBase {

  private static final Logger LOG = LoggerFactory.getLogger(LastBase.class);

  private final BaseRequests requests;
  private final CurrentAof aof;
  private final DatasetPosition position;
  private final LogRepair repair;
  private boolean hasUnloggedKeys;
  private boolean isRequested;

  LastBase(BaseRequests requests, CurrentAof aof, DatasetPosition position, LogRepair repair) {
    this.requests = requests;
    this.aof = aof;
    this.position = position;
    this.repair = repair;
  }

  /** Records that DEBUG POPULATE created keys, which are not written to the AOF. */
  void populated() {
    hasUnloggedKeys = true;
  }

  /** Called when a shutdown begins or is cancelled, so that the snapshot can be requested again. */
  void reset() {
    isRequested = false;
  }

  /**
   * Whether the shutdown must keep waiting for a final base snapshot of the AOF. Also requests that
   * snapshot if one is needed.
   */
  boolean isAwaited(boolean mustLoadInRedis) {
    if (!aof.isWriting() || !position.mayTakeBase()) {
      return false;
    }
    boolean isMisread = mustLoadInRedis && position.isAtEnd() && aof.isMisread();
    boolean isNeeded = hasUnloggedKeys || repair.isPossible() || isMisread;
    // A snapshot that is already pending may miss the latest changes. So let it finish before
    // requesting the final snapshot.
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
