package dev.millrace.engine.cluster.state.simulated;

import dev.millrace.engine.simulation.InvariantViolation;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.stream.Stream;

/**
 * Simulated clients that detect lost writes by incrementing one counter per slot.
 *
 * <p>Replication is asynchronous, so an increment may be lost if the master is replaced before
 * replicating it. It may also be lost if the master has replicas and is already marked as failed.
 *
 * <p>All other increments are called <em>safe</em> and must survive. To check this, each safe
 * increment must return a unique value that is greater than all earlier safe values.
 */
final class CountingWriters {
  private static final int COUNTERS = 8;
  private static final int SLOT_DISTANCE = 2048;

  /**
   * An increment that a master has acknowledged.
   *
   * @param replicas how many replicas the master had at that time
   * @param floor the highest value of this counter that was fully replicated at that time
   */
  private record Increment(
      SimulatedNode node, int counter, long value, long offset, long replicas, long floor) {}

  private final Network network;
  private final boolean ignorePause;
  private final List<BitSet> safe = Stream.generate(BitSet::new).limit(COUNTERS).toList();
  private final List<Increment> pending = new ArrayList<>();

  /**
   * Creates the clients.
   *
   * @param ignorePause if true, injects a bug: nodes accept writes to a slot even while it is
   *     paused for a handoff
   */
  CountingWriters(Network network, boolean ignorePause) {
    this.network = network;
    this.ignorePause = ignorePause;
  }

  int anySlot() {
    return slot(network.random.nextInt(COUNTERS));
  }

  private static int slot(int counter) {
    return 10 + counter * SLOT_DISTANCE;
  }

  /**
   * Tries to increment a random counter, and schedules the next call. The write goes to every node
   * that believes it serves the slot, because clients with stale slot maps could reach any of them.
   */
  void write() {
    int counter = network.random.nextInt(COUNTERS);
    int slot = slot(counter);
    for (SimulatedNode node : network.nodes) {
      if (node.isResponsive()
          && node.server.acceptsWrites()
          && node.cluster().slots().isServedHere(slot)
          && (ignorePause || !node.cluster().handoffs().isPaused(slot))) {
        long value = node.server.counter(slot) + 1;
        node.server.counter(slot, value);
        long floor = safe.get(counter).length() - 1L;
        if (replicas(node) == 0 || !isDeclaredFailed(node)) {
          pending.add(
              new Increment(node, counter, value, node.server.offset(), replicas(node), floor));
        }
      }
    }
    pending.removeIf(increment -> !increment.node.server.isMaster() || becomesSafe(increment));
    network.timeline.after(1 + network.random.nextInt(10), this::write);
  }

  /**
   * Returns the number of replicas of a master. The master's own list may be out of date, so this
   * method also counts the nodes that actually follow it, and returns the larger number.
   */
  private long replicas(SimulatedNode master) {
    long following = network.nodes.stream().filter(node -> node.server.master() == master).count();
    return Math.max(following, master.self().replicas().size());
  }

  private boolean isDeclaredFailed(SimulatedNode master) {
    return network.nodes.stream()
        .map(node -> node.cluster().nodes().find(master.self().id()))
        .anyMatch(seen -> seen != null && seen.hasFailed());
  }

  private boolean becomesSafe(Increment increment) {
    if (increment.node.server.replicasAt(increment.offset)
        < Math.max(increment.replicas, replicas(increment.node))) {
      return false;
    }
    BitSet values = safe.get(increment.counter);
    int value = Math.toIntExact(increment.value);
    InvariantViolation.unless(
        value > increment.floor && !values.get(value),
        "%s has lost writes to slot %d: it returned %d",
        increment.node,
        slot(increment.counter),
        value);
    values.set(value);
    return true;
  }

  /**
   * Advances time by {@code millis}. During that time, every counter must get at least one
   * increment that reaches all replicas.
   */
  void requireProgress(long millis) {
    int[] before = safe.stream().mapToInt(BitSet::length).toArray();
    network.timeline.advance(millis);
    for (int i = 0; i < COUNTERS; i++) {
      InvariantViolation.unless(
          safe.get(i).length() > before[i], "slot %d accepts no writes", slot(i));
    }
  }
}
