package dev.millrace.aof.resync;

import dev.millrace.aof.ledger.RetentionLimit;
import dev.millrace.backlog.OffsetRange;
import dev.millrace.backlog.ReplicationHistory;
import org.jspecify.annotations.Nullable;

/**
 * The data available to a master for a resync: the backlog, the AOF or a snapshot.
 *
 * @param history this server's replication IDs
 * @param end the stream's current end offset
 * @param backlog the backlog's range; null if there is no backlog
 * @param log the range that can be sent from the AOF; null if there is no AOF
 * @param logBeganAt the offset at which the AOF was created
 * @param logLimit the retention limit that explains why older data is no longer in the AOF
 * @param snapshotBytes estimated size of a full sync; 0 if unknown
 * @param maxGapPercent how many missed bytes may be sent from the AOF, as a percentage of the
 *     snapshot size; 0 means unlimited
 */
public record ResyncSources(
    ReplicationHistory history,
    long end,
    @Nullable OffsetRange backlog,
    @Nullable OffsetRange log,
    long logBeganAt,
    RetentionLimit logLimit,
    long snapshotBytes,
    int maxGapPercent) {
  /** These sources once the AOF has been extended back to {@code start}. */
  public ResyncSources withLogFrom(long start) {
    OffsetRange longer =
        log == null || log.start() <= start ? log : new OffsetRange(start, log.end());
    return new ResyncSources(
        history, end, backlog, longer, logBeganAt, logLimit, snapshotBytes, maxGapPercent);
  }

  public ResyncSources withSnapshotBytes(long bytes) {
    return new ResyncSources(
        history, end, backlog, log, logBeganAt, logLimit, bytes, maxGapPercent);
  }
}
