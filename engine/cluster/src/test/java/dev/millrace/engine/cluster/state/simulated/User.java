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
  private static final int SLOTS_MAX = 5;

  /**
   * How long the operator waits before adding a removed node again. CLUSTER FORGET bans the node's
   * ID for one minute. We wait longer, because a suspended peer processes the command late, and so
   * also lifts the ban late.
   */
  private static final int REJOIN_DELAY_MILLIS = 100_000;

  private final Network network;
  private final SplittableRandom random;
  private final Promises invariants;

  User(Network network, Promises invariants) {
    this.network = network;
    this.random = network.random;
    this.invariants = invariants;
  }

  /** An asynchronous step that calls {@code next} when it completes. */
  private interface Step {
    void run(Runnable next);
  }

  private void send(SimulatedNode node, String command, Consumer<Changes> change) {
    send(node, command, change, () -> {});
  }

  /** Sends a CLUSTER command to a node, and runs {@code then} once it is acknowledged. */
  private void send(SimulatedNode node, String command, Consumer<Changes> change, Runnable then) {
    if (!node.isResponsive()) {
      return;
    }
    node.receive(() -> {
      try {
        network.trace("--- told: " + command);
        node.apply(cluster -> {
          change.accept(cluster.changes());
          cluster
              .changes()
              .save(failure -> {
                if (failure == null) {
                  network.timeline.after(network.latency(), then);
                  node.observer.onCommandAcknowledged(node);
                }
              });
          cluster.updateAndSave();
        });
      } catch (CommandError refusal) {
        network.trace("refuses: " + refusal.reply());
      }
    });
  }

  private void runInOrder(List<Step> steps) {
    if (!steps.isEmpty()) {
      network.timeline.after(
          random.nextInt(PAUSE_MILLIS),
          () -> steps.getFirst().run(() -> runInOrder(steps.subList(1, steps.size()))));
    }
  }

  // Cluster creation

  /** Distributes the slots among the masters and joins all nodes with CLUSTER MEET. */
  void create(List<SimulatedNode> masters) {
    int share = SlotTable.SLOTS / masters.size() + 1;
    for (int i = 0; i < masters.size(); i++) {
      int end = Math.min((i + 1) * share, SlotTable.SLOTS);
      int[] slots = IntStream.range(i * share, end).toArray();
      send(masters.get(i), "ADDSLOTS", changes -> changes.slots().addSlots(slots));
    }
    boolean byHand = random.nextInt(8) == 0;
    SimulatedNode first = network.nodes.getFirst();
    for (SimulatedNode node : network.nodes) {
      if (!byHand) {
        int epoch = network.nodes.indexOf(node) + 1;
        send(node, "SET-CONFIG-EPOCH " + epoch, changes -> changes.slots().setEpoch(epoch));
      }
      if (node != first) {
        meet(node, first);
      }
    }
  }

  void meet(SimulatedNode node, SimulatedNode other) {
    send(node, "MEET " + other, changes -> changes.meet(other.ip(), PORT, BUS_PORT, other.ip()));
  }

  /** Sends CLUSTER REPLICATE. */
  void replicate(SimulatedNode node, SimulatedNode master) {
    String id = master.self().id();
    send(node, "REPLICATE " + master, changes -> changes.replicate(id));
  }

  // Reconfiguration

  /** Performs a random reconfiguration. */
  void change() {
    switch (random.nextInt(9)) {
      case 0 -> failover(Failover.FORCED);
      case 1 -> failover(Failover.TAKEN);
      case 2, 3 -> failover(Failover.AGREED);
      case 4 -> reassignReplica();
      case 5 -> removeReplica();
      default -> moveSlots();
    }
  }

  /**
   * Returns the responsive nodes that match the predicate. The predicate receives each node's view
   * of itself.
   */
  private List<SimulatedNode> nodesMatching(Predicate<Node> kind) {
    return network.nodes.stream()
        .filter(node -> node.isResponsive() && kind.test(node.self()))
        .toList();
  }

  private <T> T pick(List<T> all) {
    return all.get(random.nextInt(all.size()));
  }

  /** Sends CLUSTER FAILOVER to a random replica. */
  void failover(Failover mode) {
    List<SimulatedNode> replicas = nodesMatching(Node::isReplica);
    if (!replicas.isEmpty()) {
      failover(pick(replicas), mode);
    }
  }

  /** Sends CLUSTER FAILOVER to the given replica. */
  void failover(SimulatedNode replica, Failover mode) {
    invariants.onFailoverRequested(replica, mode);
    send(replica, "FAILOVER " + mode, changes -> changes.failover(mode));
  }

  private void reassignReplica() {
    List<SimulatedNode> replicas = nodesMatching(Node::isReplica);
    List<SimulatedNode> masters = nodesMatching(Node::hasSlots);
    if (!replicas.isEmpty() && !masters.isEmpty()) {
      replicate(pick(replicas), pick(masters));
    }
  }

  /** Migrates a few slots between two masters, but only if the cluster is healthy. */
  void moveSlots() {
    if (Agreement.firstProblem(network.nodes) != null) {
      return;
    }
    List<SimulatedNode> owners = nodesMatching(Node::hasSlots);
    SimulatedNode from = pick(owners);
    SimulatedNode to = pick(nodesMatching(Node::isMaster));
    if (from == to) {
      return;
    }
    int[] slots =
        from.cluster().slots().of(from.self()).stream()
            .skip(random.nextInt(100))
            .limit(1 + random.nextInt(SLOTS_MAX))
            .toArray();
    List<Step> steps = new ArrayList<>();
    for (int slot : slots) {
      steps.addAll(migrationSteps(slot, from, to));
    }
    runInOrder(steps);
  }

  private List<Step> migrationSteps(int slot, SimulatedNode from, SimulatedNode to) {
    String source = from.self().id();
    String target = to.self().id();
    String command = "SETSLOT " + slot;
    return List.of(
        next ->
            send(
                to,
                command + " IMPORTING " + from,
                it -> it.slots().setImporting(slot, source),
                next),
        next ->
            send(
                from,
                command + " MIGRATING " + to,
                it -> it.slots().setMigrating(slot, target),
                next),
        next -> moveKeys(slot, from, to, next),
        next -> send(to, command + " NODE " + to, it -> it.slots().setOwner(slot, target), next),
        next -> send(from, command + " NODE " + to, it -> it.slots().setOwner(slot, target), next));
  }

  private static void moveKeys(int slot, SimulatedNode from, SimulatedNode to, Runnable then) {
    if (from.isResponsive()
        && to.isResponsive()
        && from.server.isMaster()
        && to.server.isMaster()) {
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
    deleteNode(pick(replicas));
    network.timeline.after(REJOIN_DELAY_MILLIS, this::rejoinRemovedNodes);
  }

  /** Removes a replica, as {@code redis-cli --cluster del-node} does. */
  void deleteNode(SimulatedNode replica) {
    forget(replica.self().id());
    invariants.onFailoverRequested(replica, Failover.TAKEN);
    send(replica, "RESET", changes -> changes.reset(false));
  }

  /** Sends CLUSTER FORGET for this ID to all other nodes. */
  void forget(String id) {
    for (SimulatedNode node : network.nodes) {
      if (!node.self().id().equals(id)) {
        send(node, "FORGET " + id, changes -> changes.forget(id));
      }
    }
  }

  /** Assigns an unserved slot to {@code owner}, as {@code redis-cli --cluster fix} does. */
  void fix(int slot, SimulatedNode owner) {
    send(
        owner,
        "DELSLOTS, ADDSLOTS " + slot + ", BUMPEPOCH",
        changes -> {
          changes.slots().deleteSlots(slot);
          changes.slots().addSlots(slot);
          changes.slots().bumpEpoch();
        });
  }

  void bumpEpoch(SimulatedNode master) {
    send(master, "BUMPEPOCH", changes -> changes.slots().bumpEpoch());
  }

  void moveSlot(int slot, SimulatedNode from, SimulatedNode to) {
    runInOrder(migrationSteps(slot, from, to));
  }

  // Repair

  /** Rejoins removed nodes with CLUSTER MEET. */
  void rejoinRemovedNodes() {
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
        if (slots.migratingTo(slot) != null || slots.importingFrom(slot) != null) {
          int open = slot;
          send(node, "SETSLOT " + slot + " STABLE", changes -> changes.slots().setStable(open));
        }
      }
    }
  }
}
