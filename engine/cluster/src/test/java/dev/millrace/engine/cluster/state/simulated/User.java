package dev.millrace.engine.cluster.state.simulated;

import dev.millrace.engine.cluster.state.Changes;
import dev.millrace.engine.cluster.state.Changes.Failover;
import dev.millrace.engine.cluster.state.Node;
import dev.millrace.engine.cluster.state.SlotTable;
import dev.millrace.engine.command.CommandError;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/**
 * A simulated operator using redis-cli, who abandons an operation when a node returns an error or
 * does not respond.
 */
final class User {
  private static final int PORT = 6379;
  private static final int BUS_PORT = 16379;
  private static final int PAUSE_MILLIS = 300;
  private static final int MOST_SLOTS = 5;

  /**
   * How long the operator waits before adding a removed node again. CLUSTER FORGET bans the node's
   * ID for one minute. We wait longer, because a suspended peer processes the command late, and so
   * also lifts the ban late.
   */
  private static final int FORGOTTEN_MILLIS = 100_000;

  private final Network network;
  private final SplittableRandom random;
  private final Promises promises;

  User(Network network, Promises promises) {
    this.network = network;
    this.random = network.random;
    this.promises = promises;
  }

  /** An asynchronous step that calls {@code next} when it completes. */
  private interface Step {
    void take(Runnable next);
  }

  private void tell(SimulatedNode node, String order, Consumer<Changes> change) {
    tell(node, order, change, () -> {});
  }

  /** Sends a CLUSTER command to a node, and runs {@code then} once it is acknowledged. */
  private void tell(SimulatedNode node, String order, Consumer<Changes> change, Runnable then) {
    if (!node.answers()) {
      return;
    }
    node.receive(() -> {
      try {
        network.tell("--- told: " + order);
        node.does(cluster -> {
          change.accept(cluster.changes());
          cluster
              .changes()
              .save(failure -> {
                if (failure == null) {
                  network.timeline.after(network.latency(), then);
                  node.observer.obeyed(node);
                }
              });
          cluster.settle();
        });
      } catch (CommandError refusal) {
        network.tell("refuses: " + refusal.reply());
      }
    });
  }

  private void runInOrder(List<Step> steps) {
    if (!steps.isEmpty()) {
      network.timeline.after(
          random.nextInt(PAUSE_MILLIS),
          () -> steps.getFirst().take(() -> runInOrder(steps.subList(1, steps.size()))));
    }
  }

  // Cluster creation

  /** Distributes the slots among the masters and joins all nodes with CLUSTER MEET. */
  void create(List<SimulatedNode> masters) {
    int share = SlotTable.SLOTS / masters.size() + 1;
    for (int i = 0; i < masters.size(); i++) {
      int end = Math.min((i + 1) * share, SlotTable.SLOTS);
      int[] slots = IntStream.range(i * share, end).toArray();
      tell(masters.get(i), "ADDSLOTS", changes -> changes.slots().addSlots(slots));
    }
    boolean byHand = random.nextInt(8) == 0;
    SimulatedNode first = network.nodes.getFirst();
    for (SimulatedNode node : network.nodes) {
      if (!byHand) {
        int epoch = network.nodes.indexOf(node) + 1;
        tell(node, "SET-CONFIG-EPOCH " + epoch, changes -> changes.slots().setEpoch(epoch));
      }
      if (node != first) {
        meet(node, first);
      }
    }
  }

  void meet(SimulatedNode node, SimulatedNode other) {
    tell(node, "MEET " + other, changes -> changes.meet(other.ip(), PORT, BUS_PORT, other.ip()));
  }

  /** Sends CLUSTER REPLICATE. */
  void replicate(SimulatedNode node, SimulatedNode master) {
    String id = master.self().id();
    tell(node, "REPLICATE " + master, changes -> changes.replicate(id));
  }

  // Reconfiguration

  /** Performs a random reconfiguration. */
  void change() {
    switch (random.nextInt(9)) {
      case 0 -> failover(Failover.FORCED);
      case 1 -> failover(Failover.TAKEN);
      case 2, 3 -> failover(Failover.AGREED);
      case 4 -> giveReplica();
      case 5 -> removeReplica();
      default -> moveSlots();
    }
  }

  /**
   * Returns the responsive nodes that match the predicate. The predicate receives each node's view
   * of itself.
   */
  private List<SimulatedNode> nodesMatching(Predicate<Node> kind) {
    return network.nodes.stream().filter(node -> node.answers() && kind.test(node.self())).toList();
  }

  private <T> T one(List<T> all) {
    return all.get(random.nextInt(all.size()));
  }

  /** Sends CLUSTER FAILOVER to a random replica. */
  void failover(Failover how) {
    List<SimulatedNode> replicas = nodesMatching(Node::isReplica);
    if (!replicas.isEmpty()) {
      failover(one(replicas), how);
    }
  }

  /** Sends CLUSTER FAILOVER to the given replica. */
  void failover(SimulatedNode replica, Failover how) {
    promises.ordered(replica, how);
    tell(replica, "FAILOVER " + how, changes -> changes.failover(how));
  }

  private void giveReplica() {
    List<SimulatedNode> replicas = nodesMatching(Node::isReplica);
    List<SimulatedNode> masters = nodesMatching(Node::hasSlots);
    if (!replicas.isEmpty() && !masters.isEmpty()) {
      replicate(one(replicas), one(masters));
    }
  }

  /** Migrates a few slots between two masters, but only if the cluster is healthy. */
  void moveSlots() {
    if (Agreement.missing(network.nodes) != null) {
      return;
    }
    List<SimulatedNode> owners = nodesMatching(Node::hasSlots);
    SimulatedNode from = one(owners);
    SimulatedNode to = one(nodesMatching(Node::isMaster));
    if (from == to) {
      return;
    }
    int[] slots =
        from.cluster().slots().of(from.self()).stream()
            .skip(random.nextInt(100))
            .limit(1 + random.nextInt(MOST_SLOTS))
            .toArray();
    List<Step> steps = new ArrayList<>();
    for (int slot : slots) {
      steps.addAll(moving(slot, from, to));
    }
    runInOrder(steps);
  }

  private List<Step> moving(int slot, SimulatedNode from, SimulatedNode to) {
    String source = from.self().id();
    String target = to.self().id();
    String order = "SETSLOT " + slot;
    return List.of(
        next ->
            tell(to, order + " IMPORTING " + from, it -> it.slots().takeSlot(slot, source), next),
        next ->
            tell(from, order + " MIGRATING " + to, it -> it.slots().moveSlot(slot, target), next),
        next -> moveKeys(slot, from, to, next),
        next -> tell(to, order + " NODE " + to, it -> it.slots().giveSlot(slot, target), next),
        next -> tell(from, order + " NODE " + to, it -> it.slots().giveSlot(slot, target), next));
  }

  private static void moveKeys(int slot, SimulatedNode from, SimulatedNode to, Runnable then) {
    if (from.answers() && to.answers() && from.server.isMaster() && to.server.isMaster()) {
      if (from.server.keys(slot) > 0) {
        to.server.write(slot, true);
        from.server.write(slot, false);
      }
      then.run();
    }
  }

  /** Removes a replica from the cluster and re-adds it later. */
  private void removeReplica() {
    List<SimulatedNode> replicas = nodesMatching(Node::isReplica);
    if (replicas.isEmpty()) {
      return;
    }
    deleteNode(one(replicas));
    network.timeline.after(FORGOTTEN_MILLIS, this::reunite);
  }

  /** Removes a replica, as {@code redis-cli --cluster del-node} does. */
  void deleteNode(SimulatedNode replica) {
    forget(replica.self().id());
    promises.ordered(replica, Failover.TAKEN);
    tell(replica, "RESET", changes -> changes.reset(false));
  }

  /** Sends CLUSTER FORGET for this ID to all other nodes. */
  void forget(String id) {
    for (SimulatedNode node : network.nodes) {
      if (!node.self().id().equals(id)) {
        tell(node, "FORGET " + id, changes -> changes.forget(id));
      }
    }
  }

  /** Assigns an unserved slot to {@code owner}, as {@code redis-cli --cluster fix} does. */
  void fix(int slot, SimulatedNode owner) {
    tell(
        owner,
        "DELSLOTS, ADDSLOTS " + slot + ", BUMPEPOCH",
        changes -> {
          changes.slots().deleteSlots(slot);
          changes.slots().addSlots(slot);
          changes.slots().bumpEpoch();
        });
  }

  void bumpEpoch(SimulatedNode master) {
    tell(master, "BUMPEPOCH", changes -> changes.slots().bumpEpoch());
  }

  void moveSlot(int slot, SimulatedNode from, SimulatedNode to) {
    runInOrder(moving(slot, from, to));
  }

  // Repair

  /** Rejoins removed nodes with CLUSTER MEET. */
  void reunite() {
    SimulatedNode first = network.nodes.getFirst();
    for (SimulatedNode node : network.nodes) {
      if (first.cluster().nodes().find(node.self().id()) == null
          || node.cluster().nodes().find(first.self().id()) == null) {
        meet(node, first);
      }
    }
  }

  /** Sends SETSLOT STABLE for every slot left in the migrating or importing state. */
  void closeSlots() {
    for (SimulatedNode node : network.nodes) {
      SlotTable slots = node.cluster().slots();
      for (int slot = 0; slot < SlotTable.SLOTS; slot++) {
        if (slots.movingTo(slot) != null || slots.comingFrom(slot) != null) {
          int open = slot;
          tell(node, "SETSLOT " + slot + " STABLE", changes -> changes.slots().keepSlot(open));
        }
      }
    }
  }
}
