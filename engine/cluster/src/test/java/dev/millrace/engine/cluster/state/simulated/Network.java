package dev.millrace.engine.cluster.state.simulated;

import dev.millrace.engine.simulation.SimulatedNetwork;
import dev.millrace.engine.simulation.Story;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/** The simulated network between cluster nodes, including their IP addresses. */
final class Network extends SimulatedNetwork {
  final Mistake injectedBug;
  final List<SimulatedNode> nodes = new ArrayList<>();

  /**
   * Set once the volume of any node has been restored from a backup. While this flag is set,
   * replicas check whether their master has lost data.
   */
  boolean hasRestoredVolumes;

  private int addressesGiven;

  Network(SplittableRandom random, Mistake injectedBug) {
    super(random, new Story(Integer.getInteger("cluster.story", 200)));
    this.injectedBug = injectedBug;
  }

  /** Returns a previously unused IP address. */
  String freeAddress() {
    return "10.0.0." + ++addressesGiven;
  }

  /** The node at this IP address, or null. */
  @Nullable SimulatedNode at(String ip) {
    for (SimulatedNode node : nodes) {
      if (node.ip().equals(ip)) {
        return node;
      }
    }
    return null;
  }

  /** The node with this ID; null if there is none any more. */
  @Nullable SimulatedNode withId(String id) {
    return nodes.stream().filter(node -> node.self().id().equals(id)).findAny().orElse(null);
  }

  /** Whether traffic flows in both directions between two nodes. */
  boolean connects(SimulatedNode one, SimulatedNode other) {
    return !isCut(one, other) && !isCut(other, one);
  }
}
