package dev.millrace.engine.cluster.state.simulated;

import dev.millrace.engine.cluster.state.Cluster;
import dev.millrace.engine.cluster.state.Node;
import dev.millrace.engine.cluster.state.SlotTable;
import dev.millrace.engine.cluster.wire.NodeFlag;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Checks that the cluster converges once faults stop: all nodes must have the same view, and every
 * slot must be served.
 */
final class Agreement {
  private Agreement() {}

  /**
   * Describes the first disagreement or unhealthy state among the live nodes; null if they have
   * converged.
   */
  static @Nullable String firstProblem(List<SimulatedNode> liveNodes) {
    BitSet served = new BitSet();
    Map<Long, SimulatedNode> epochs = new HashMap<>();
    for (SimulatedNode node : liveNodes) {
      if (!node.isResponsive()) {
        return node + " does not answer";
      }
      if (!node.cluster().isOk()) {
        return node + " finds the cluster down";
      }
      if (!node.cluster().fault().isEmpty()) {
        return node + " reports: " + node.cluster().fault();
      }
      Node self = node.self();
      BitSet slots = node.cluster().slots().of(self);
      if (served.intersects(slots)) {
        return node + " has slots of another";
      }
      served.or(slots);
      SimulatedNode other = self.hasSlots() ? epochs.putIfAbsent(self.configEpoch(), node) : null;
      if (other != null) {
        return node + " has the same epoch as " + other;
      }
      String problem = self.isMaster() ? null : replicaProblem(node, liveNodes);
      for (SimulatedNode witness : liveNodes) {
        problem = problem == null ? viewMismatch(witness, node, slots) : problem;
      }
      if (problem != null) {
        return problem;
      }
    }
    return served.cardinality() == SlotTable.SLOTS ? null : "slots are served by nobody";
  }

  private static @Nullable String replicaProblem(
      SimulatedNode node, List<SimulatedNode> liveNodes) {
    Node master = node.self().master();
    SimulatedNode followed = node.server.master();
    return master == null
            || followed == null
            || !liveNodes.contains(followed)
            || !followed.self().id().equals(master.id())
            || !followed.self().isMaster()
        ? node + " does not follow a master"
        : null;
  }

  /**
   * Compares what {@code witness} knows about {@code node} with the actual state. Returns the
   * difference, or null if there is none.
   */
  private static @Nullable String viewMismatch(
      SimulatedNode witness, SimulatedNode node, BitSet slots) {
    Cluster cluster = witness.cluster();
    Node self = node.self();
    Node seen = cluster.nodes().find(self.id());
    if (seen == null) {
      return witness + " does not know " + node;
    }
    if (!seen.address().ip().equals(node.ip())) {
      return witness + " does not know the address of " + node;
    }
    if (seen.hasFailed() || seen.is(NodeFlag.SUSPECTED)) {
      return witness + " does not reach " + node;
    }
    if (seen.isMaster() != self.isMaster() || !id(seen.master()).equals(id(self.master()))) {
      return witness + " does not know whom " + node + " follows";
    }
    if (!cluster.slots().of(seen).equals(slots)) {
      return witness + " does not know which slots " + node + " has";
    }
    return self.hasSlots() && seen.configEpoch() != self.configEpoch()
        ? witness + " does not know the epoch of " + node
        : null;
  }

  private static String id(@Nullable Node node) {
    return node == null ? "" : node.id();
  }
}
