package dev.millrace.engine.replication;

import dev.millrace.aof.SegmentedLog;
import dev.millrace.aof.resync.ResyncPolicy;
import dev.millrace.backlog.ReplicationHistory;
import dev.millrace.engine.admin.info.InfoWriter;
import dev.millrace.engine.persistence.WriteTimes;
import dev.millrace.engine.pipeline.Clock;
import dev.millrace.engine.pipeline.ReplicationStream;
import java.util.List;

/**
 * Reports how long an outage of a replica the AOF covers: as it is now, and at the present write
 * rate. A replica reports it too, because its own AOF decides after a failover.
 *
 * <p>Owned by: executor thread.
 */
final class OutageWindow {
  private static final long SECOND_MILLIS = 1000;

  private final ReplicaLinks replication;
  private final ReplicationStream stream;
  private final WriteTimes times;
  private final Clock clock;
  private final WriteRate rate = new WriteRate();
  private long restartsSeen;

  OutageWindow(ReplicaLinks replication, ReplicationStream stream, WriteTimes times, Clock clock) {
    this.replication = replication;
    this.stream = stream;
    this.times = times;
    this.clock = clock;
  }

  /** Samples the write rate. Called ten times a second. */
  void tick(long nowMillis) {
    if (restartsSeen != stream.restarts()) {
      // The offset has jumped, as in a full sync.
      restartsSeen = stream.restarts();
      rate.restart();
    }
    rate.sample(stream.offset(), nowMillis);
    times.servableFrom(servableFrom());
  }

  /** The offset before which the gap is too costly, or the replication IDs may be forgotten. */
  private long servableFrom() {
    List<ReplicationHistory.Earlier> ids = replication.history().earlier();
    long knownFrom = ids.size() < ReplicationHistory.EARLIER_MAX ? 0 : ids.getLast().validUpTo();
    return Math.max(
        knownFrom, stream.offset() - ResyncPolicy.allowedGap(replication.resyncs().sources()));
  }

  /** How fast the replication stream grows. */
  double bytesPerSecond(long nowMillis) {
    return restartsSeen == stream.restarts() ? rate.bytesPerSecond(stream.offset(), nowMillis) : 0;
  }

  void writeInfo(InfoWriter out) {
    SegmentedLog log = replication.segments();
    if (log != null) {
      out.field("log_first_byte_age_seconds", log.isInMemory() ? 0 : ageSeconds());
      out.field("log_retention_seconds", log.isInMemory() ? 0 : retentionSeconds(log));
    }
  }

  private long ageSeconds() {
    long written = times.oldestServableMillis();
    return written < 0 ? 0 : Math.max(0, clock.wallMillis() - written) / SECOND_MILLIS;
  }

  private long retentionSeconds(SegmentedLog log) {
    long bytes =
        Math.min(
            log.retention().streamBytes(),
            ResyncPolicy.allowedGap(replication.resyncs().sources()));
    double seconds = bytes == 0 ? 0 : bytes / bytesPerSecond(clock.getAsLong());
    long limitMillis = log.options().retentionMillis();
    if (limitMillis != Long.MAX_VALUE) {
      seconds = Math.min(seconds, (double) limitMillis / SECOND_MILLIS);
    }
    return Double.isInfinite(seconds) ? Outlook.UNLIMITED : (long) seconds;
  }
}
