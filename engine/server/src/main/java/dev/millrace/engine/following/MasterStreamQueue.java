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
 * What has come from the master and is not in our stream yet. It is applied in its order, or
 * journaled while there is a delay; after something that is no command, whatever still comes by the
 * same connection is dropped.
 *
 * <p>L7: what waits are at most the chunks that a {@link MasterLink} hands over before it is told
 * that one is done.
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
  private boolean brokenOff;

  /** Some bytes that are not taken yet. */
  private record Chunk(MasterLink from, byte[] bytes, int length, Runnable done) {}

  /** Nothing has come yet. */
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

  /** The next bytes have come; {@code done} is run once they are applied, or dropped. */
  void add(MasterLink from, byte[] bytes, int length, Runnable done) {
    received.add(new Chunk(from, bytes, length, done));
  }

  /** How much waits. */
  long waitingBytes() {
    return received.stream().mapToLong(Chunk::length).sum();
  }

  /** Applies some of what was received, as long as the journal and a snapshot keep up (L7). */
  @Override
  public boolean run(long nowMillis) {
    if (clients.pauses().isPaused(nowMillis)) {
      // CLIENT PAUSE holds for the master too: the dataset is to stay as it is.
      return false;
    }
    for (int i = 0; i < CHUNKS_PER_ROUND && mayGoOn(); i++) {
      applyNext();
    }
    renewLinkForDelay();
    boolean more = !isSnapshotCongested.getAsBoolean() && delay.run(nowMillis);
    UnsupportedCommandException due = delay.unsupported();
    if (due != null) {
      stuckAt(due);
    }
    return more || mayGoOn();
  }

  /** The master's stream goes on, and this server is behind until it has applied it. */
  @Override
  public boolean mayRest() {
    return false;
  }

  private boolean mayGoOn() {
    return !received.isEmpty() && stream.hasRoom() && !isSnapshotCongested.getAsBoolean();
  }

  /** A link that begins anew asks what the delay is to be. */
  private void renewLinkForDelay() {
    MasterLink open = link.get();
    if (open != null && open.isConnected() && position.isDelayOutdated()) {
      open.breakOff();
    }
  }

  /** Applies all that was received, whatever else is asked for meanwhile. */
  void applyAll() {
    while (!received.isEmpty()) {
      applyNext();
    }
  }

  private void applyNext() {
    Chunk chunk = received.remove();
    long before = stream.offset();
    try {
      if (link.is(chunk.from) && !brokenOff) {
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
      breakOff(chunk.from, e);
    } catch (IOException e) {
      LOG.error("dropping the link to the master: {}", e.getMessage());
      breakOff(chunk.from, e);
    } finally {
      chunk.done.run();
    }
  }

  private void breakOff(MasterLink from, IOException why) {
    brokenOff = true;
    from.breakOff(String.valueOf(why.getMessage()));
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
   * Another connection begins, at our offset: what of the one before is half a unit is forgotten.
   */
  void restart() {
    brokenOff = false;
    if (delay.isOn()) {
      delay.restart();
    } else {
      applier.restart();
    }
  }
}
