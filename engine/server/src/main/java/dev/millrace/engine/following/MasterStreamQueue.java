package dev.millrace.engine.following;

import dev.millrace.engine.command.Clients;
import dev.millrace.engine.core.ReplicaCondition;
import dev.millrace.engine.following.link.MasterLink;
import dev.millrace.engine.pipeline.ReplicationStream;
import dev.millrace.engine.pipeline.Slice;
import dev.millrace.engine.recovery.UnsupportedCommandException;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Queues the chunks received from the master, and applies them in order. A delayed replica writes
 * them to its AOF instead of applying them. After malformed input, the rest of that connection's
 * data is discarded.
 *
 * <p>The queue is bounded (law L7), because a {@link MasterLink} stops reading while too many of
 * its chunks are queued.
 *
 * <p>Owned by: executor thread.
 */
final class MasterStreamQueue implements Slice {
  private static final Logger LOG = LoggerFactory.getLogger(MasterStreamQueue.class);
  static final int CHUNKS_PER_ROUND = 4;

  private final CurrentLink link;
  private final MasterStream applier;
  private final Delay delay;
  private final ReplicaPosition position;
  private final ReplicaCondition condition;
  private final ReplicationStream stream;
  private final Clients clients;
  private final BooleanSupplier isSnapshotCongested;
  private final ArrayDeque<Chunk> received = new ArrayDeque<>();
  private boolean disconnected;

  /** Received bytes that have not been processed yet. */
  private record Chunk(MasterLink from, byte[] bytes, int length, Runnable done) {}

  MasterStreamQueue(
      CurrentLink link,
      MasterStream applier,
      Delay delay,
      ReplicaPosition position,
      ReplicationStream stream,
      Clients clients,
      BooleanSupplier isSnapshotCongested) {
    this.isSnapshotCongested = isSnapshotCongested;
    this.link = link;
    this.applier = applier;
    this.delay = delay;
    this.position = position;
    this.condition = position.condition();
    this.stream = stream;
    this.clients = clients;
  }

  /** Queues received bytes. {@code done} runs once they are applied or discarded. */
  void add(MasterLink from, byte[] bytes, int length, Runnable done) {
    received.add(new Chunk(from, bytes, length, done));
  }

  /** Number of queued bytes. */
  long waitingBytes() {
    return received.stream().mapToLong(Chunk::length).sum();
  }

  /**
   * Applies some queued chunks, unless AOF writes or a running snapshot are falling behind (law
   * L7).
   */
  @Override
  public boolean run(long nowMillis) {
    if (clients.pauses().isPaused(nowMillis)) {
      // CLIENT PAUSE also applies to the master's stream, because the dataset must not change.
      return false;
    }
    for (int i = 0; i < CHUNKS_PER_ROUND && canContinue(); i++) {
      applyNext();
    }
    reconnectIfDelayToggled();
    boolean more = !isSnapshotCongested.getAsBoolean() && delay.run(nowMillis);
    UnsupportedCommandException unsupported = delay.unsupported();
    if (unsupported != null) {
      stuckAt(unsupported);
    }
    return more || canContinue();
  }

  /**
   * The executor must not sleep while data from the master is queued, because that would increase
   * replication lag.
   */
  @Override
  public boolean mayPause() {
    return false;
  }

  private boolean canContinue() {
    return !received.isEmpty() && stream.hasRoom() && !isSnapshotCongested.getAsBoolean();
  }

  /**
   * Forces a reconnect if {@code repl-apply-delay} was turned on or off. That change takes effect
   * only when the master link connects.
   */
  private void reconnectIfDelayToggled() {
    MasterLink open = link.get();
    if (open != null && open.isConnected() && position.isDelayOutdated()) {
      open.disconnect();
    }
  }

  /** Applies all queued chunks, ignoring pauses and backpressure. */
  void applyAll() {
    while (!received.isEmpty()) {
      applyNext();
    }
  }

  private void applyNext() {
    Chunk chunk = received.remove();
    long before = stream.offset();
    try {
      if (link.is(chunk.from) && !disconnected) {
        if (delay.isOn()) {
          delay.journal(chunk.bytes, chunk.length);
        } else {
          applier.apply(chunk.bytes, 0, chunk.length);
        }
        chunk.from.acks().applied(stream.offset());
        if (stream.offset() != before && delay.unsupported() == null) {
          condition.advanced();
        }
      }
    } catch (UnsupportedCommandException e) {
      stuckAt(e);
      chunk.from.acks().applied(stream.offset());
      disconnect(chunk.from, e);
    } catch (IOException e) {
      LOG.error("dropping the link to the master: {}", e.getMessage());
      disconnect(chunk.from, e);
    } finally {
      chunk.done.run();
    }
  }

  private void disconnect(MasterLink from, IOException why) {
    disconnected = true;
    from.disconnect(String.valueOf(why.getMessage()));
  }

  private void stuckAt(UnsupportedCommandException command) {
    String reason = String.valueOf(command.getMessage());
    if (command.isPartlyApplied()) {
      condition.torn(reason, applier.appliedOffset());
    } else {
      condition.stuck(reason, applier.appliedOffset());
    }
  }

  /**
   * Prepares for a new connection to the master. Discards any partly received command or
   * transaction, which the master will resend.
   */
  void restart() {
    disconnected = false;
    if (delay.isOn()) {
      delay.restart();
    } else {
      applier.restart();
    }
  }
}
