package dev.millrace.engine.changes;

import dev.millrace.engine.part.PartContext;
import dev.millrace.engine.replication.Replica;
import dev.millrace.engine.replication.Replication;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Replicates the consumer groups. The master appends its {@link StreamState} to the replication
 * stream as the argument of a PING, which a stock replica ignores.
 *
 * <p>While the budget lasts, the state is in the stream before the client gets its reply, as on an
 * ordinary stream. Beyond {@value #BYTES_PER_SECOND} bytes per second it follows later.
 *
 * <p>Owned by: the thread {@code changes}, except where noted.
 */
final class GroupReplication {
  private static final long BYTES_PER_SECOND = 64 << 10;
  private static final long BURST_NANOS = TimeUnit.SECONDS.toNanos(8);
  private static final long DELAY_MAX_NANOS = TimeUnit.SECONDS.toNanos(30);

  /** The state is resent periodically, because the master does not see sub-replicas attach. */
  private static final long REPEAT_NANOS = TimeUnit.SECONDS.toNanos(60);

  private final PartContext server;
  private volatile boolean due;
  private volatile boolean hasReplicas = true;
  private long allowedNanos = System.nanoTime() - BURST_NANOS;
  private long sentNanos = System.nanoTime();

  /** Changes whenever a replica attaches or comes online. Executor thread. */
  private long attachments;

  GroupReplication(PartContext server) {
    this.server = server;
  }

  /** Notes that the groups have changed. */
  void changed() {
    due = true;
  }

  /** Sends the state now, whatever the budget. */
  void send(StreamState state) {
    long now = System.nanoTime();
    byte[] payload = state.encode();
    long cost = TimeUnit.SECONDS.toNanos(1) / BYTES_PER_SECOND * payload.length;
    allowedNanos =
        now + Math.min(DELAY_MAX_NANOS, Math.max(allowedNanos - now, -BURST_NANOS) + cost);
    sentNanos = now;
    due = false;
    server.executor().execute(() -> append(payload));
  }

  /** Sends the state if the replicas lack it and the budget allows. */
  void sendIfDue(Supplier<StreamState> state) {
    if (due && hasReplicas && System.nanoTime() - allowedNanos >= 0) {
      send(state.get());
    }
  }

  /** Checks for replicas that may lack the groups. Call it periodically while there are groups. */
  void checkReplicas() {
    if (System.nanoTime() - sentNanos >= REPEAT_NANOS) {
      due = true;
    }
    server.executor().execute(this::countReplicas);
  }

  private void countReplicas() {
    Replication replication = server.replication();
    long online =
        replication.replicas().attached().stream()
            .filter(replica -> replica.state() == Replica.State.ONLINE)
            .count();
    long count = (replication.fullSyncCount() + replication.partialOkCount()) << 16 | online;
    hasReplicas = isReplicating();
    if (count != attachments) {
      attachments = count;
      due = true;
    }
  }

  /**
   * A restarted former master must not write on its own, or it would diverge from its successor.
   */
  private boolean isReplicating() {
    return server.role().link() == null && server.replication().replicas().haveComeBefore();
  }

  /** Executor thread. */
  private void append(byte[] payload) {
    hasReplicas = isReplicating();
    // Do not append during a pause, because a failover waits for the offset to stop advancing.
    if (!hasReplicas
        || server.clients().pauses().isPaused(System.currentTimeMillis())
        || !server.replication().ping(payload)) {
      due = true;
    }
  }
}
