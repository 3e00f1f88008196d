package dev.millrace.engine.replication.forecast;

import dev.millrace.aof.SegmentedLog;
import dev.millrace.aof.resync.ResyncPolicy;
import dev.millrace.backlog.ReplicationHistory;
import dev.millrace.engine.admin.info.InfoWriter;
import dev.millrace.engine.persistence.stream.WriteTimes;
import dev.millrace.engine.pipeline.Clock;
import dev.millrace.engine.pipeline.ReplicationStream;
import dev.millrace.engine.protocol.ReplyWriter;
import dev.millrace.engine.replication.absent.Outlook;
import dev.millrace.engine.replication.resync.ReplicaLinks;
import dev.millrace.engine.replication.role.Role;
import java.util.List;
import java.util.StringJoiner;
import java.util.concurrent.TimeUnit;

/**
 * Reports how long an outage of a replica the AOF covers: as it is now, and in the busiest stretch
 * of the {@link WriteHistory}. A replica reports it too, because its own AOF decides after a
 * failover.
 *
 * <p>Owned by: executor thread. {@link #restore} runs before the executor starts, and {@link
 * #close} after it has stopped.
 */
public final class OutageWindow {
  private static final long SECOND_MILLIS = 1000;
  private static final int STEPS_MAX = 1024;
  private static final int[] OUTAGE_MINUTES = {5, 15, 30};
  private static final int[] OUTAGE_HOURS = {1, 2, 4, 8, 12, 24, 48, 72, 168};

  private final ReplicaLinks replication;
  private final ReplicationStream stream;
  private final WriteTimes times;
  private final Clock clock;
  private final WriteRate rate = new WriteRate();
  private final WriteHistoryFile file;
  private WriteSampler writes;
  private long restartsSeen;
  private String peaks = "";
  private long peaksMillis;

  public OutageWindow(
      ReplicaLinks replication,
      ReplicationStream stream,
      WriteTimes times,
      WriteHistoryFile file,
      Clock clock) {
    this.replication = replication;
    this.stream = stream;
    this.times = times;
    this.file = file;
    this.clock = clock;
    this.writes = new WriteSampler(new WriteHistory(clock.getAsLong()));
  }

  /** Loads the history of earlier runs. Does I/O. */
  void restore() {
    writes = new WriteSampler(file.read(clock.getAsLong(), clock.wallMillis()));
  }

  /** Begins to count writes, unless a tick has done so. */
  void loaded(long nowMillis) {
    noteJump(nowMillis);
    if (writes.offset() < 0) {
      writes.jumpTo(stream.offset(), nowMillis);
    }
  }

  /** Samples the writes. Called ten times a second. */
  void tick(Role role, long nowMillis) {
    noteJump(nowMillis);
    rate.sample(stream.offset(), nowMillis);
    if (role.master().isSet()) {
      writes.sampleReplica(stream.offset(), role.age().lagMillis(), nowMillis);
    } else {
      writes.sampleMaster(stream.offset(), nowMillis);
    }
    times.servableFrom(servableFrom());
  }

  /** Saves the history in the background, if that is due. Call after {@link #tick}. */
  void save() {
    file.update(writes, clock.wallMillis());
  }

  /** Saves the final history. Does I/O. */
  void close() {
    noteJump(clock.getAsLong());
    writes.finish(stream.offset(), clock.getAsLong());
    file.close(writes, clock.wallMillis());
  }

  private void noteJump(long nowMillis) {
    if (restartsSeen != stream.restarts()) {
      // The offset has jumped, as in a full sync.
      restartsSeen = stream.restarts();
      rate.restart();
      writes.jumpTo(stream.offset(), nowMillis);
    }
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
      out.field("log_peak_write_bytes", peaks());
      out.field("log_write_history_seconds", writes.history().spanMillis() / SECOND_MILLIS);
    }
  }

  /** Each outage takes a pass over the history, so the result serves for a second. */
  private String peaks() {
    if (peaks.isEmpty() || clock.getAsLong() - peaksMillis >= SECOND_MILLIS) {
      StringJoiner all = new StringJoiner(",");
      for (int minutes : OUTAGE_MINUTES) {
        all.add(minutes + "m=" + writes.history().mostBytes(TimeUnit.MINUTES.toMillis(minutes)));
      }
      for (int hours : OUTAGE_HOURS) {
        all.add(hours + "h=" + writes.history().mostBytes(TimeUnit.HOURS.toMillis(hours)));
      }
      peaks = all.toString();
      peaksMillis = clock.getAsLong();
    }
    return peaks;
  }

  /** Writes the reply to MILLRACE WRITES. */
  public void writeHistory(ReplyWriter reply) {
    WriteHistory history = writes.history();
    int stepMinutes = history.stepMinutes(STEPS_MAX);
    long[] steps = history.steps(stepMinutes);
    reply.map(4);
    reply.bulk("offset");
    reply.integer(writes.offset());
    reply.bulk("end-ms");
    reply.integer(history.stepsEndMillis() - clock.getAsLong() + clock.wallMillis());
    reply.bulk("step-ms");
    reply.integer(stepMinutes * WriteHistory.MINUTE_MILLIS);
    reply.bulk("bytes");
    reply.array(steps.length);
    for (long bytes : steps) {
      reply.integer(bytes);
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
    double seconds = writes.history().shortestMillis(Math.max(0, bytes)) / SECOND_MILLIS;
    long limitMillis = log.options().retentionMillis();
    if (limitMillis != Long.MAX_VALUE) {
      seconds = Math.min(seconds, (double) limitMillis / SECOND_MILLIS);
    }
    return Double.isInfinite(seconds) ? Outlook.UNLIMITED : (long) seconds;
  }
}
