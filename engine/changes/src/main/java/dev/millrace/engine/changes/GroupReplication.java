package dev.millrace.engine.changes;

import dev.millrace.backlog.Environment;
import dev.millrace.engine.plugin.Attachments;
import dev.millrace.engine.plugin.PluginContext;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Replicates the change stream's consumer groups. The master sends its {@link StreamState} in the
 * replication stream, as the argument of a PING. A Redis or Valkey replica ignores that PING.
 *
 * <p>When a client changes a group, the state is normally sent before the client's reply, as for an
 * ordinary Redis Stream. Sending is delayed if it would exceed {@value #BYTES_PER_SECOND} bytes per
 * second.
 *
 * <p>Owned by: the thread {@code changes}, except where noted.
 */
final class GroupReplication {
  private static final long BYTES_PER_SECOND = 64 << 10;
  private static final long BURST_NANOS = TimeUnit.SECONDS.toNanos(8);
  private static final long DELAY_MAX_NANOS = TimeUnit.SECONDS.toNanos(30);

  /**
   * The consumer groups are resent at this interval, even if unchanged. A replica of a replica
   * needs them too, but the master cannot see when one connects.
   */
  private static final long REPEAT_NANOS = TimeUnit.SECONDS.toNanos(60);

  private final PluginContext server;
  private final Environment environment;
  private volatile boolean due;
  private volatile boolean hasReplicas = true;
  private long allowedNanos;
  private long sentNanos;

  /** The absence of groups is resent too, once there has been one. */
  private boolean hasHadGroups;

  /** Executor thread. */
  private final Attachments attachments;

  GroupReplication(PluginContext server) {
    this.server = server;
    attachments = new Attachments(server.replication());
    environment = server.machine().environment();
    sentNanos = environment.nanoTime();
    allowedNanos = sentNanos - BURST_NANOS;
  }

  /** Notes that the groups have changed. */
  void changed() {
    due = true;
  }

  /** Sends the consumer group state now, ignoring the rate limit. */
  void send(StreamState state) {
    long now = environment.nanoTime();
    byte[] payload = state.encode();
    long cost = TimeUnit.SECONDS.toNanos(1) / BYTES_PER_SECOND * payload.length;
    allowedNanos =
        now + Math.min(DELAY_MAX_NANOS, Math.max(allowedNanos - now, -BURST_NANOS) + cost);
    sentNanos = now;
    due = false;
    server.executor().execute(() -> append(payload));
  }

  /** Sends the consumer group state if replicas may lack it and the rate limit allows. */
  void sendIfDue(Supplier<StreamState> state) {
    if (due && hasReplicas && environment.nanoTime() - allowedNanos >= 0) {
      send(state.get());
    }
  }

  /** Schedules a resend if a replica may have other consumer groups. Call periodically. */
  void checkReplicas(boolean hasGroups) {
    hasHadGroups |= hasGroups;
    if (hasHadGroups && environment.nanoTime() - sentNanos >= REPEAT_NANOS) {
      due = true;
    }
    boolean isUsed = hasHadGroups;
    server.executor().execute(() -> noteNewReplicas(isUsed));
  }

  private void noteNewReplicas(boolean isUsed) {
    boolean hasNew = attachments.hasNew();
    hasReplicas = isReplicating();
    // A replica that took a base first may have missed the end of the last group.
    if (hasNew && (isUsed || attachments.hasSentBaseFirst())) {
      due = true;
    }
  }

  /**
   * Whether this server may write its consumer groups to the replication stream. It must be a
   * master, and a replica must have connected since startup.
   *
   * <p>A restarted master without replicas may have been replaced by a failover. Any write would
   * then make its replication stream diverge from the new master's.
   */
  private boolean isReplicating() {
    return !server.role().isReplica() && server.replication().replicas().anyEverAttached();
  }

  /**
   * Appends the encoded consumer groups to the replication stream. If that is not possible now,
   * schedules a retry. Executor thread.
   */
  private void append(byte[] payload) {
    hasReplicas = isReplicating();
    // Do not append during a pause, because a failover waits for the offset to stop advancing.
    if (!hasReplicas
        || server.clients().pauses().isPaused(environment.monotonicMillis())
        || !server.replication().ping(payload)) {
      due = true;
    }
  }
}
