package dev.millrace.engine.cluster.state;

import dev.millrace.engine.command.CommandError;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** The table of known nodes, including this node, and the blacklist of forgotten ones. */
public final class Nodes {
  private final World world;
  private final Map<String, Node> byId = new LinkedHashMap<>();
  private final List<Node> all = new ArrayList<>();

  // Maps each forgotten node's ID to the time until which gossip must not add the node again.
  private final Map<String, Long> forgotten = new HashMap<>();

  // The nodes that were forgotten and then added again by CLUSTER MEET, by ID. Peers may still
  // gossip that such a node is forgotten. That gossip is ignored until the time stored here.
  private final Map<String, Long> readmitted = new HashMap<>();
  private @Nullable Node self;

  Nodes(World world) {
    this.world = world;
  }

  /** This node. */
  public Node self() {
    assert self != null;
    return self;
  }

  boolean hasSelf() {
    return self != null;
  }

  void self(Node node) {
    self = node;
  }

  /** All known nodes. */
  public List<Node> all() {
    return Collections.unmodifiableList(all);
  }

  /** Returns a copy of the node list, for callers that add or remove nodes while iterating. */
  List<Node> copy() {
    return List.copyOf(all);
  }

  /** The node with this ID, or null. */
  public @Nullable Node find(String id) {
    return byId.get(id);
  }

  /**
   * Looks up a node by ID, or throws a command error.
   *
   * @param unknown the error text that precedes the ID
   */
  Node require(String id, String unknown) {
    Node node = find(id);
    if (node == null) {
      throw new CommandError("ERR " + unknown + id);
    }
    return node;
  }

  Node random() {
    return all.get(world.random(all.size()));
  }

  void add(Node node) {
    byId.put(node.id(), node);
    all.add(node);
  }

  /** Changes a node's ID after a handshake or a hard reset. */
  void rename(Node node, String id) {
    byId.remove(node.id());
    node.id(id);
    byId.put(id, node);
  }

  /** Removes a node and the other nodes' references to it. */
  void remove(Node gone) {
    for (Node replica : List.copyOf(gone.replicas())) {
      replica.setMaster(null);
    }
    gone.setMaster(null);
    byId.remove(gone.id());
    all.remove(gone);
    all.forEach(node -> node.failureReports.remove(gone));
    gone.closeLinks();
  }

  /** Whether any master has replicas. */
  boolean anyReplicas() {
    return all.stream().anyMatch(node -> node.isMaster() && !node.replicas().isEmpty());
  }

  /**
   * Blacklists a node ID so that gossip cannot add it again. An existing ban is never extended, or
   * nodes would keep renewing each other's bans forever.
   */
  void ban(String id, long seconds) {
    if (!isForgotten(id) && seconds > 0) {
      readmitted.remove(id);
      forgotten.put(id, world.now() + seconds * 1000);
    }
  }

  /**
   * Removes a forgotten node from the blacklist after a new CLUSTER MEET. Other nodes may still
   * gossip that the node is forgotten, so such gossip is ignored for {@code seconds}.
   */
  void readmit(String id, long seconds) {
    if (forgotten.remove(id) != null) {
      readmitted.put(id, world.now() + seconds * 1000);
    }
  }

  boolean isReadmitted(String id) {
    readmitted.values().removeIf(until -> until < world.now());
    return readmitted.containsKey(id);
  }

  void liftBans() {
    forgotten.clear();
  }

  /** Returns the remaining ban time of each forgotten node ID, in whole seconds. */
  Map<String, Long> forgotten() {
    Map<String, Long> seconds = new TreeMap<>();
    forgotten.forEach((id, until) -> seconds.put(id, (until - world.now()) / 1000));
    seconds.values().removeIf(left -> left <= 0);
    return seconds;
  }

  boolean isForgotten(String id) {
    forgotten.values().removeIf(until -> until < world.now());
    return forgotten.containsKey(id);
  }

  /** The greatest config epoch of any node. */
  long greatestConfigEpoch() {
    return all.stream().mapToLong(node -> node.configEpoch).max().orElse(0);
  }
}
