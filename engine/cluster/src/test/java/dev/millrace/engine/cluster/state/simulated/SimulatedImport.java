package dev.millrace.engine.cluster.state.simulated;

import dev.millrace.engine.cluster.state.Cluster;
import dev.millrace.engine.cluster.state.Handoffs;
import dev.millrace.engine.cluster.state.Node;
import dev.millrace.engine.command.CommandError;
import java.util.BitSet;
import java.util.function.Consumer;

/**
 * Simulates the migration of one slot from a source node to a target node. Requests are sent in the
 * same order as in the real server. The slot holds just one counter, which the source sends to the
 * target after pausing writes.
 *
 * <p>A real target claims the slot only after a majority of the masters have seen its new epoch,
 * and its replicas have the data. This class waits for neither, to test that {@link Handoffs}
 * refuses an early claim.
 */
final class SimulatedImport {
  private static final int RESENT_AFTER_MILLIS = 200;

  /** Importer bugs that can be injected to verify that the simulation detects them. */
  enum Bug {
    NONE,
    /** The importer does not tell the source which epoch it will use to claim the slot. */
    NO_FENCE,
    /**
     * The importer does not wait until its replicas have the imported data. It passes 0 as the
     * offset that they must reach.
     */
    NO_WAIT_FOR_REPLICAS,
    /** Writes to the slot are not paused while its ownership is transferred. */
    NO_PAUSE
  }

  /**
   * One run of a node's process, from start to exit. The node's connections do not survive into the
   * next run.
   */
  private record Incarnation(SimulatedNode node, Cluster cluster) {
    boolean isAlive() {
      return node.isAlive() && node.cluster() == cluster;
    }
  }

  private final Network network;
  private final Bug bug;
  private final long connection;
  private final Incarnation source;
  private final Incarnation target;
  private final Node owner;
  private final int slot;
  private final BitSet slots = new BitSet();
  private Runnable whenCompleted = () -> {};
  private long epoch;
  private long copiedOffset;
  private boolean finished;

  /**
   * Creates an import without starting it.
   *
   * @param owner the source node's entry in the target's node table
   */
  SimulatedImport(SimulatedNode source, Node owner, SimulatedNode target, int slot, Bug bug) {
    this.network = target.network;
    this.bug = bug;
    this.connection = network.random.nextLong();
    this.source = new Incarnation(source, source.cluster());
    this.target = new Incarnation(target, target.cluster());
    this.owner = owner;
    this.slot = slot;
    slots.set(slot);
  }

  boolean isRunning() {
    return !finished && target.isAlive();
  }

  void start(Runnable completed) {
    whenCompleted = completed;
    send(
        target,
        handoffs -> {
          epoch = handoffs.reserveEpochs();
          network.timeline.after(network.random.nextInt(20), this::pause);
        });
  }

  private void pause() {
    send(
        source,
        handoffs -> {
          handoffs.pause(connection, slots, Handoffs.PAUSE_MILLIS_MAX);
          network.trace("pauses slot " + slot + " for " + target.node);
          long value = source.node.server.counter(slot);
          send(target, _ -> copy(value));
        });
  }

  private void copy(long value) {
    if (!target.node.server.acceptsWrites()) {
      end();
      return;
    }
    target.node.server.counter(slot, value);
    copiedOffset = bug == Bug.NO_WAIT_FOR_REPLICAS ? 0 : target.node.server.offset();
    network.timeline.after(network.random.nextInt(150), this::reserve);
  }

  private void reserve() {
    send(
        source,
        handoffs -> {
          if (bug != Bug.NO_FENCE) {
            handoffs.reserve(connection, epoch, Handoffs.PAUSE_MILLIS_MAX);
          }
          send(
              target,
              there -> {
                if (!there.claim(slots, owner, copiedOffset, this::decided)) {
                  end();
                }
              });
        });
  }

  private void decided(Handoffs.Outcome outcome) {
    network.trace("import of slot " + slot + " from " + source.node + ": " + outcome);
    if (outcome == Handoffs.Outcome.OWNED) {
      whenCompleted.run();
    }
    end();
  }

  private void end() {
    if (!finished) {
      finished = true;
      network.timeline.after(
          network.latency(), () -> deliver(source, handoffs -> handoffs.resume(connection)));
    }
  }

  /** Sends a request. Some requests are delayed until the source's write pause has timed out. */
  private void send(Incarnation to, Consumer<Handoffs> request) {
    boolean isLate = network.random.nextInt(20) == 0;
    long delay = isLate ? network.random.nextInt(2_000) : network.latency();
    network.timeline.after(delay, () -> deliver(to, request));
  }

  private void deliver(Incarnation to, Consumer<Handoffs> request) {
    if (!to.isAlive()) {
      end();
      return;
    }
    if (!network.connects(source.node, target.node)) {
      network.timeline.after(RESENT_AFTER_MILLIS, () -> deliver(to, request));
      return;
    }
    to.node.receive(() ->
        to.node.apply(cluster -> {
          try {
            request.accept(cluster.handoffs());
          } catch (CommandError refused) {
            end();
          }
          cluster.updateAndSave();
        }));
  }
}
