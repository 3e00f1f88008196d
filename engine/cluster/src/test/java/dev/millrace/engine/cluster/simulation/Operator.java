package dev.millrace.engine.cluster.simulation;

import static dev.millrace.engine.simulation.InvariantViolation.unless;

import dev.millrace.engine.client.Reply;
import dev.millrace.engine.cluster.simulation.Faults.CrashPoint;
import dev.millrace.engine.simulation.machine.Host;
import dev.millrace.engine.simulation.scenario.Draw;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.function.IntUnaryOperator;

/** An operator with redis-cli, who abandons an operation when a node refuses or does not reply. */
final class Operator {

  private final Deployment cluster;
  private final Faults faults;
  private final Draw draw;
  private int keysWritten;
  private boolean hasRemoved;

  Operator(Deployment cluster, Faults faults) {
    this.cluster = cluster;
    this.faults = faults;
    draw = cluster.draw.split();
  }

  /** Sends a CLUSTER subcommand, and returns whether it was acknowledged. */
  boolean order(Member node, String subcommand) {
    Reply reply = node.call("CLUSTER " + subcommand);
    cluster.world.trace("--- " + node + ": CLUSTER " + subcommand + ": " + reply);
    if (reply instanceof Reply.Failure) {
      return false;
    }
    faults.reached(node, CrashPoint.OBEYS);
    return true;
  }

  /**
   * Makes the first nodes masters. {@code masterOf} maps each other node's index to its master's.
   */
  void create(int masters, IntUnaryOperator masterOf) {
    List<Member> nodes = cluster.nodes;
    nodes.forEach(node -> node.service.start());
    boolean setsEpochs = !draw.oneIn(4);
    for (int i = 0; i < nodes.size(); i++) {
      Member node = nodes.get(i);
      cluster.await(node + " is not ready", node.service::isReady);
      if (i < masters) {
        order(
            node,
            "ADDSLOTSRANGE %d %d"
                .formatted(i * NodeTable.SLOTS / masters, (i + 1) * NodeTable.SLOTS / masters - 1));
      }
      if (setsEpochs) {
        order(node, "SET-CONFIG-EPOCH " + (i + 1));
      }
    }
    nodes.stream().skip(1).forEach(node -> meet(node, nodes.getFirst()));
    cluster.awaitAgreement();
    for (int i = masters; i < nodes.size(); i++) {
      replicate(nodes.get(i), nodes.get(masterOf.applyAsInt(i)));
    }
    cluster.awaitAgreement();
  }

  void meet(Member node, Member other) {
    order(node, "MEET " + other.ip() + " " + Host.PORT);
  }

  void replicate(Member node, Member master) {
    order(node, "REPLICATE " + master.id());
  }

  void changeAnything() {
    switch (draw.between(0, 8)) {
      case 0 -> orderAnyReplica("FAILOVER FORCE");
      case 1 -> orderAnyReplica("FAILOVER TAKEOVER");
      case 2, 3 -> orderAnyReplica("FAILOVER");
      case 4 -> orderAnyReplica("REPLICATE " + draw.of(cluster.owners()).id());
      case 5 -> anyReplica().ifPresent(this::remove);
      default -> cluster.after(0, this::migrateSlots);
    }
  }

  void orderAnyReplica(String subcommand) {
    anyReplica().ifPresent(replica -> order(replica, subcommand));
  }

  private Optional<Member> anyReplica() {
    List<Member> ready = cluster.where(node -> node.service.isReady() && node.self().isReplica());
    return ready.isEmpty() ? Optional.empty() : Optional.of(draw.of(ready));
  }

  /** As {@code redis-cli --cluster del-node}. */
  void remove(Member replica) {
    hasRemoved = true;
    forget(replica.id());
    order(replica, "RESET");
  }

  void forget(String id) {
    cluster.where(node -> !node.id().equals(id)).forEach(node -> order(node, "FORGET " + id));
  }

  void rejoinRemovedNodes() {
    if (!hasRemoved) {
      return;
    }
    cluster.sleep(Deployment.BAN_MILLIS + 10_000);
    Member first = cluster.nodes.getFirst();
    cluster
        .where(node -> !first.view().knows(node.id()) || !node.view().knows(first.id()))
        .forEach(node -> meet(node, first));
  }

  /** Returns an unused key in one of the slots. */
  String newKey(BitSet slots) {
    while (true) {
      String key = "m" + keysWritten++;
      if (slots.get(Writers.slotOf(key))) {
        return key;
      }
    }
  }

  /** Migrates a few slots between two masters, if the cluster is healthy. */
  void migrateSlots() {
    if (Agreement.firstProblem(cluster.nodes) != null) {
      return;
    }
    Member from = draw.of(cluster.owners());
    Member to = draw.of(cluster.where(node -> node != from && node.self().isMaster()));
    int left = draw.between(1, 5);
    while (left > 0 && from.self().hasSlots() && migrate(newKey(from.self().slots()), from, to)) {
      left--;
    }
  }

  /** Writes a key, and moves its slot as {@code redis-cli --cluster reshard} does. */
  boolean migrate(String key, Member from, Member to) {
    int slot = Writers.slotOf(key);
    String migrate = "MIGRATE %s %d %s 0 500".formatted(to.ip(), Host.PORT, key);
    if (!(from.call("SET " + key + " 1") instanceof Reply.Status
        && setSlot(to, slot, "IMPORTING", from)
        && setSlot(from, slot, "MIGRATING", to)
        && from.call(migrate) instanceof Reply.Status
        && setSlot(to, slot, "NODE", to))) {
      return false;
    }
    unless(to.self().slots().get(slot), "%s acknowledges a slot that is not on its disk", to);
    unless(to.call("GET " + key) != Reply.Nothing.TEXT, "%s lacks the migrated key %s", to, key);
    return setSlot(from, slot, "NODE", to);
  }

  private boolean setSlot(Member node, int slot, String state, Member other) {
    cluster.sleepUpTo(300);
    return order(node, "SETSLOT " + slot + " " + state + " " + other.id());
  }

  void closeSlots() {
    for (Member node : cluster.nodes) {
      node.view().self().openSlots().stream()
          .forEach(slot -> order(node, "SETSLOT " + slot + " STABLE"));
    }
  }
}
