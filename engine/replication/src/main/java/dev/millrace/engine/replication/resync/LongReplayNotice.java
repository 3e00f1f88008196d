package dev.millrace.engine.replication.resync;

import dev.millrace.aof.resync.ResyncPolicy;
import dev.millrace.engine.admin.info.InfoWriter;
import dev.millrace.engine.persistence.rdb.Snapshots;
import dev.millrace.engine.replication.attached.Replica;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells the operator that a full sync would have been much smaller than a partial resync. It does
 * so once in the server's run, because the replicas of a site return together.
 *
 * <p>Owned by: executor thread.
 */
final class LongReplayNotice {
  private static final Logger LOG = LoggerFactory.getLogger(LongReplayNotice.class);
  private static final int DATASETS_MIN = 5;

  // A shorter replay ends too soon to matter, however small the dataset is.
  private static final long BYTES_MIN = 16L << 20;

  private enum State {
    PENDING,
    LOGGED
  }

  private final Snapshots snapshots;
  private State state = State.PENDING;

  LongReplayNotice(Snapshots snapshots) {
    this.snapshots = snapshots;
  }

  /** Called when a partial resync from the AOF begins. */
  void resumed(Replica replica, long missedBytes) {
    // Not the size of the newest base, which may be from before the dataset grew.
    long datasetBytes = snapshots.datasetBytes();
    if (state == State.PENDING
        && replica.isServer()
        && missedBytes >= Math.max(BYTES_MIN, DATASETS_MIN * datasetBytes)) {
      state = State.LOGGED;
      LOG.info(
          "The partial resync of replica {} sends {}, although the whole dataset takes {}. Unless the"
              + " replica can take a base first, a full sync may be faster: {} sets the gap from which a replica gets one. This is"
              + " logged only once.",
          replica.name(),
          InfoWriter.human(missedBytes),
          InfoWriter.human(datasetBytes),
          ResyncPolicy.GAP_SETTING);
    }
  }
}
