package dev.millrace.engine.following.queue;

import dev.millrace.backlog.Environment;
import dev.millrace.engine.command.Clients;
import dev.millrace.engine.core.CatchUp;
import dev.millrace.engine.core.ReplicaCondition;
import dev.millrace.engine.following.delay.Delay;
import dev.millrace.engine.following.link.CurrentLink;
import dev.millrace.engine.following.link.LinkState;
import dev.millrace.engine.following.link.MasterLink;
import dev.millrace.engine.following.stream.MasterStream;
import dev.millrace.engine.following.stream.StreamPipe;
import dev.millrace.engine.pipeline.ReplicationStream;
import dev.millrace.engine.pipeline.RequestRing;
import dev.millrace.engine.pipeline.Slice;
import dev.millrace.engine.recovery.stream.StreamBatch;
import dev.millrace.engine.recovery.stream.UnsupportedCommandException;
import java.io.IOException;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Applies the commands that are waiting in the master link's {@link StreamPipe}. A delayed replica
 * writes them to its AOF instead of applying them. After malformed input, the rest of that
 * connection's data is discarded.
 *
 * <p>Owned by: executor thread.
 */
public final class MasterStreamQueue implements Slice, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(MasterStreamQueue.class);

  private static final long NOT_WAITING = Long.MIN_VALUE;

  private final Environment environment;
  private final CurrentLink link;
  private final MasterStream applier;
  private final Delay delay;

  private final ReplicaPosition position;
  private final ReplicaCondition condition;
  private final ReplicationStream stream;
  private final Clients clients;
  private final BooleanSupplier isSnapshotCongested;
  private final StreamPace pace;
  private final StreamPipes pipes;
  private final Runnable onReady;
  private @Nullable StreamPipe pipe;

  /** The master's offset of the pipe's first byte. */
  private long pipeOffset;

  /** When the pipe ceased to be empty. Set by the link's thread. */
  private volatile long waitingSinceNanos = NOT_WAITING;

  public MasterStreamQueue(
      Environment environment,
      CurrentLink link,
      MasterStream applier,
      Delay delay,
      ReplicaPosition position,
      ReplicaCondition condition,
      ReplicationStream stream,
      Clients clients,
      StreamPipes pipes,
      RequestRing requests,
      BooleanSupplier isSnapshotCongested,
      StreamPace pace) {
    this.pipes = pipes;
    this.environment = environment;
    // A task runs before the clients' requests, so a read that arrives with a write sees that
    // write.
    Runnable apply =
        () -> {
          applyIfPossible(environment.monotonicMillis());
          endWaitIfEmpty();
        };
    this.onReady =
        () -> {
          waitingSinceNanos = environment.nanoTime();
          requests.submit(apply);
        };
    this.isSnapshotCongested = isSnapshotCongested;
    this.pace = pace;
    this.link = link;
    this.applier = applier;
    this.delay = delay;
    this.position = position;
    this.condition = condition;
    this.stream = stream;
    this.clients = clients;
  }

  /** Opens the pipe for a connection on which the replication stream begins at {@code offset}. */
  public StreamPipe open(MasterLink from, StreamPace.Master master, long offset) {
    StreamPipe opened = pipes.fromMaster(delay.isOn(), onReady);
    if (link.is(from)) {
      close();
      pipe = opened;
      pipeOffset = offset;

      boolean isFull = from.state() == LinkState.SYNC;
      pace.begin(master, isFull ? CatchUp.Resync.FULL : CatchUp.Resync.PARTIAL);
    } else {
      opened.discard();
    }
    return opened;
  }

  /** Number of queued bytes. */
  public long waitingBytes() {
    return pipe == null ? 0 : pipe.waitingBytes();
  }

  /**
   * Applies some queued commands, unless AOF writes or a running snapshot are falling behind (law
   * L7).
   */
  @Override
  public boolean run(long nowMillis) {
    if (clients.pauses().isPaused(nowMillis)) {
      // CLIENT PAUSE also applies to the master's stream, because the dataset must not change.
      return false;
    }
    applyIfPossible(nowMillis);
    reconnectIfDelayToggled();
    boolean more = !isSnapshotCongested.getAsBoolean() && delay.run(nowMillis);
    UnsupportedCommandException unsupported = delay.unsupported();
    if (unsupported != null) {
      stuckAt(unsupported);
    }

    updatePace(nowMillis);
    return more || canContinue();
  }

  private void applyIfPossible(long nowMillis) {
    updatePace(nowMillis);
    if (canContinue() && !clients.pauses().isPaused(nowMillis)) {
      applyNext();
    }
  }

  private void updatePace(long nowMillis) {
    if (hasBatch()) {
      pace.update(nowMillis);
    }
  }

  private boolean canContinue() {
    return hasBatch()
        && stream.hasRoom()
        && !isSnapshotCongested.getAsBoolean()
        && !pace.isPaused();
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

  /** Applies all queued commands, ignoring pauses and backpressure. */
  public void applyAll() {

    while (hasBatch()) {
      applyNext();
    }
  }

  private boolean hasBatch() {
    return pipe != null && pipe.peek() != null;
  }

  private void applyNext() {
    StreamPipe source = Objects.requireNonNull(pipe);
    StreamBatch batch = Objects.requireNonNull(source.peek());
    MasterLink from = Objects.requireNonNull(link.get());
    long before = stream.offset();

    if (dropsLinkAtGap(from, batch)) {
      return;
    }
    try {
      if (delay.isOn()) {
        delay.journal(batch);

      } else {
        applier.apply(batch, batch.end());
      }
      if (dropsLinkAtGap(from, batch)) {
        return;
      }
      source.removeIfApplied();

      reportWait(from);
      from.acks().applied(stream.offset());
      if (stream.offset() != before && delay.unsupported() == null) {
        condition.advanced();
      }
    } catch (UnsupportedCommandException e) {
      stuckAt(e);
      from.acks().applied(stream.offset());
      disconnect(from, e);
    } catch (IOException e) {
      LOG.error("dropping the link to the master: {}", e.getMessage());
      disconnect(from, e);
    }
  }

  /**
   * Checks that our stream ends where the master's next command begins (law L1). Otherwise our
   * offset no longer describes the dataset, so the link must not resume from it (law L5).
   */
  private boolean dropsLinkAtGap(MasterLink from, StreamBatch batch) {
    long expected = pipeOffset + batch.nextPosition();
    if (stream.offset() == expected) {
      return false;
    }
    String gap = "our stream ends at offset " + stream.offset() + " instead of " + expected;
    LOG.error(
        "Dropping the link to the master after an internal error; please report it. A full sync follows",
        new AssertionError(gap));
    condition.diverged();
    close();
    from.disconnect(gap);
    return true;
  }

  private void reportWait(MasterLink to) {
    long since = waitingSinceNanos;
    if (since != NOT_WAITING) {
      to.acks().queued(environment.nanoTime() - since);
    }
    endWaitIfEmpty();
  }

  private void endWaitIfEmpty() {
    if (!hasBatch()) {
      waitingSinceNanos = NOT_WAITING;
    }
  }

  private void disconnect(MasterLink from, IOException why) {
    close();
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
   * Prepares for a new connection to the master. Discards the unapplied commands, which the master
   * will resend.
   */
  public void restart() {

    close();
    if (!delay.isOn()) {
      applier.restart();
    }
  }

  /** Discards the rest of the current connection's commands. */
  @Override
  public void close() {
    if (pipe != null) {
      pipe.discard();
      pipe = null;
    }
  }
}
