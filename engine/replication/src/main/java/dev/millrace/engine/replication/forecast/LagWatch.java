package dev.millrace.engine.replication.forecast;

import dev.millrace.aof.SegmentedLog;
import dev.millrace.aof.core.SegmentInfo;
import dev.millrace.aof.resync.ResyncPolicy;
import dev.millrace.aof.retention.Claim;
import dev.millrace.aof.retention.Headroom;
import dev.millrace.backlog.Environment;
import dev.millrace.backlog.ReplicationId;
import dev.millrace.engine.admin.info.InfoWriter;
import dev.millrace.engine.config.ReplicationSettings;
import dev.millrace.engine.core.StreamPosition;
import dev.millrace.engine.core.StreamTimes;
import dev.millrace.engine.replication.attached.Replica;
import dev.millrace.engine.replication.attached.ReplicaSender;
import dev.millrace.engine.replication.resync.ReplicaLinks;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Measures the {@link Lag} of each connected replica for INFO, ranks its transfers by it, and warns
 * in the server log when one falls behind.
 *
 * <p>Owned by: executor thread.
 */
public final class LagWatch {
  private static final Logger LOG = LoggerFactory.getLogger(LagWatch.class);
  private static final long SECOND_MILLIS = 1000;

  /** The lag below which a replica is in sync if {@code min-replicas-max-lag} is 0. */
  private static final long IN_SYNC_SECONDS = 10;

  /** The lag history of one replica. */
  private static final class Trend {
    final WriteRate growth = new WriteRate();
    final WriteRate gain = new WriteRate();
    final long attachedMillis;
    Lag.State reported = Lag.State.KEEPING_UP;

    Trend(long attachedMillis) {
      this.attachedMillis = attachedMillis;
    }
  }

  private final Environment environment;
  private final ReplicaLinks replication;
  private final ReplicationSettings settings;
  private final StreamTimes times = new StreamTimes();
  private final Map<Replica, Trend> trends = new HashMap<>();
  private @Nullable ReplicationId timesId;

  /**
   * Writes from this offset on have timestamps from the monotonic clock. The times of earlier
   * writes are only estimates.
   */
  private long measuredFrom;

  public LagWatch(Environment environment, ReplicaLinks replication, ReplicationSettings settings) {
    this.environment = environment;
    this.replication = replication;
    this.settings = settings;
  }

  /** Samples each replica's lag and logs state changes. Called ten times a second. */
  public void tick(long nowMillis) {
    if (!replication.history().id().equals(timesId)) {
      restartTimes();
    }
    times.add(replication.offset(), environment.nanoTime());
    if (replication.replicas().isEmpty() && trends.isEmpty()) {
      return;
    }
    List<Replica> attached = replication.replicas().attached();
    trends.keySet().retainAll(attached);
    for (Replica replica : attached) {
      Trend trend = trends.computeIfAbsent(replica, _ -> new Trend(nowMillis));
      ReplicaSender sender = replica.sender();
      if (sender != null) {
        sender.rank(hasPriority(replica));
      }
      // Sample only once the replica's offset is known. The lag's initial jump from 0 would look
      // like growth. While its base is being written, the lag is not the replica's doing.
      if (replica.sentOffset() != Long.MAX_VALUE && !replica.state().awaitsBase()) {
        trend.growth.sample(lagBytes(replica), nowMillis);
        trend.gain.sample(-lagBytes(replica), nowMillis);
      }
      // Do not warn about a replica that has just reconnected: it has had no time to acknowledge
      // anything.
      if (nowMillis - trend.attachedMillis >= Lag.CAUGHT_UP_MILLIS) {
        report(replica, trend, of(replica, nowMillis));
      }
    }
  }

  /** Never a backup or an import, nor a replica that has not loaded its full sync. */
  private boolean hasPriority(Replica replica) {
    if (!replica.isOnlineServer()) {
      return false;
    }
    long seconds = settings.minReplicasMaxLag.value();
    // Writes from before a restart or promotion may be far older than their estimate.
    boolean isDated = measuredFrom - replica.reachedOffset() <= settings.replBacklogSize.value();
    long millisMax = (seconds == 0 ? IN_SYNC_SECONDS : seconds) * SECOND_MILLIS;
    return (isDated && lagMillis(replica) < millisMax) || replication.consensus().isInSync(replica);
  }

  /**
   * Rebuilds the index of write times after a restart or full sync. Past write times are estimated
   * from when each AOF segment was sealed.
   */
  private void restartTimes() {
    long wallMillis = environment.currentTimeMillis();
    timesId = replication.history().id();
    times.discardFrom(0);
    measuredFrom = replication.offset();
    long nowNanos = environment.nanoTime();
    SegmentedLog log = replication.aof().current();
    if (log != null) {
      for (SegmentInfo segment : log.segments()) {
        if (segment.sealed() && segment.range().end() <= measuredFrom) {
          long ageMillis = Math.max(1, wallMillis - segment.sealedMillis());
          times.add(segment.range().end(), nowNanos - TimeUnit.MILLISECONDS.toNanos(ageMillis));
        }
      }
    }
  }

  private long lagBytes(Replica replica) {
    return Math.max(0, replication.offset() - replica.reachedOffset());
  }

  /** The age of the oldest write that the replica has not acknowledged. */
  public long lagMillis(Replica replica) {
    long reached = replication.offset() - lagBytes(replica);
    return TimeUnit.NANOSECONDS.toMillis(times.nanosAtLeast(reached, environment.nanoTime()));
  }

  /** A master's reply to {@code REPLCONF position}. */
  public StreamPosition position(long askedOffset) {
    ReplicationId id = replication.history().id();
    boolean isMeasured = id.equals(timesId) && askedOffset >= measuredFrom;
    long ageNanos = isMeasured ? times.nanosAtMost(askedOffset, environment.nanoTime()) : -1;
    return new StreamPosition(id, replication.offset(), 0, StreamPosition.millisAtMost(ageNanos));
  }

  public Lag of(Replica replica, long nowMillis) {
    long end = replication.offset();
    long bytes = lagBytes(replica);
    SegmentedLog log = replication.aof().current();
    // Compute how much more the replica may lag before it is disconnected. That happens only if the
    // AOF deletes data that has not been sent yet. So measure from the sent offset, not from the
    // acknowledged offset.
    long pinned = Math.min(end, replica.sentOffset());
    Headroom onDisk = log == null ? null : log.retention().headroom(Claim.connectedAt(pinned), end);
    Trend trend = trends.get(replica);
    return new Lag(
        bytes,
        lagMillis(replica),
        trend == null ? 0 : trend.growth.bytesPerSecond(bytes, nowMillis),
        onDisk != null
            ? onDisk
            : Headroom.within(
                settings.replBacklogSize.value(), bytes, ResyncPolicy.BACKLOG_SETTING));
  }

  /** The seconds until the lag is gone at its present decline; -1 if it does not decline. */
  public long catchUpSeconds(Replica replica, long nowMillis) {
    Trend trend = trends.get(replica);
    if (trend == null || replica.state() != Replica.State.ONLINE) {
      return -1;
    }
    if (lagMillis(replica) < Lag.CAUGHT_UP_MILLIS) {
      return 0;
    }
    long bytes = lagBytes(replica);
    double gain = trend.gain.bytesPerSecond(-bytes, nowMillis);
    return gain > 0 ? (long) Math.ceil(bytes / gain) : -1;
  }

  private static void report(Replica replica, Trend trend, Lag lag) {
    Lag.State state = lag.stateAfter(trend.reported);
    if (state == trend.reported) {
      return;
    }
    trend.reported = state;
    String name = replica.name();
    if (state == Lag.State.KEEPING_UP) {
      LOG.info("Replica {} has caught up.", name);
      return;
    }
    LOG.warn(
        "Replica {} {}: it lags by {} and {} seconds, and the lag grows by {} per second."
            + " It can lag by {} more, or go on for about {} seconds. Give it a faster link or"
            + " machine, write less, or {}.",
        name,
        state == Lag.State.AT_RISK
            ? "will soon be disconnected and need a full sync"
            : "is falling behind",
        InfoWriter.human(lag.bytes()),
        lag.millis() / SECOND_MILLIS,
        InfoWriter.human((long) lag.growthBytesPerSecond()),
        InfoWriter.human(lag.headroom().bytes()),
        lag.remainingSeconds(),
        lag.headroom().setting().isEmpty()
            ? "free space on the volume"
            : "let the server keep an AOF on disk");
  }
}
