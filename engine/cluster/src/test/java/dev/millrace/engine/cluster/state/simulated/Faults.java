package dev.millrace.engine.cluster.state.simulated;

import dev.millrace.engine.cluster.wire.Packet;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Function;

/** Injects and repairs faults. */
final class Faults {
  /** The critical points at which a node can be crashed. */
  private enum CrashPoint {
    NONE,
    ASKS_FOR_VOTES,
    VOTES,
    HANDS_OVER,
    CORRECTS,
    KEEPS,
    OBEYS,
    IS_PROMOTED
  }

  private static final int USUAL_LATENCY = 3;

  private final Network network;
  private final SplittableRandom random;
  private final List<Fault> active = new ArrayList<>();
  private CrashPoint crashPoint = CrashPoint.NONE;
  private int crashesLeft;

  Faults(Network network) {
    this.network = network;
    this.random = network.random;
  }

  /** Injects a random fault now, and repairs it within {@code withinMillis}. */
  void injectRandom(int withinMillis) {
    inject(randomFault(), withinMillis);
  }

  private void inject(Fault fault, int withinMillis) {
    network.trace(fault.node(), "--- " + fault.description());
    active.add(fault);
    network.timeline.after(random.nextInt(withinMillis), () -> repair(fault));
  }

  private void repair(Fault fault) {
    if (active.remove(fault)) {
      network.trace(fault.node(), "--- no longer " + fault.description());
      fault.repair().run();
    }
  }

  /** Repairs all faults and restarts all stopped nodes. */
  void repairAll() {
    crashPoint = CrashPoint.NONE;
    List.copyOf(active).forEach(this::repair);
    network.nodes.forEach(SimulatedNode::start);
  }

  /**
   * Crashes nodes right after they vote. Also partitions the replicas from each other, so that
   * several request votes in the same epoch.
   */
  void disturbElections(int withinMillis) {
    List<SimulatedNode> replicas =
        network.nodes.stream().filter(node -> node.self().isReplica()).toList();
    for (SimulatedNode replica : replicas) {
      List<Fault> cuts =
          replicas.stream().filter(other -> other != replica).map(o -> cut(o, replica)).toList();
      inject(combine("hears no replica", replica, cuts), withinMillis);
    }
    crashPoint = CrashPoint.VOTES;
    crashesLeft = 1 + random.nextInt(12);
  }

  /** Crashes {@code count} nodes right after they acknowledge an operator's command. */
  void crashAfterCommands(int count) {
    crashPoint = CrashPoint.OBEYS;
    crashesLeft = count;
  }

  private Fault randomFault() {
    SimulatedNode node = randomNode();
    return switch (random.nextInt(18)) {
      case 0, 1, 2 -> killed(node);
      case 3 -> crashAtCriticalPoint(node);
      case 4, 5 -> stopped(node);
      case 6, 7 -> isolated(node);
      case 8 -> combine("heard by nobody", node, others(node, other -> cut(node, other)));
      case 9 -> inboundBlocked(node);
      case 10 -> cut(node, randomNode());
      case 11, 12 -> split(node);
      case 13 -> {
        node.disk.slow(true);
        yield new Fault("slow disk", node, () -> node.disk.slow(false));
      }
      case 14 -> {
        node.disk.full(true);
        yield new Fault("full disk", node, () -> node.disk.full(false));
      }
      case 15 -> {
        network.slowDown(20 + random.nextInt(800));
        yield new Fault("slow network", node, () -> network.slowDown(USUAL_LATENCY));
      }
      case 16 -> {
        node.server.lag(random.nextInt(5_000));
        yield new Fault("slow replication", node, () -> node.server.lag(0));
      }
      default -> {
        List.copyOf(node.wires).forEach(Wire::reset);
        yield new Fault("connections lost", node, () -> {});
      }
    };
  }

  private SimulatedNode randomNode() {
    return network.nodes.get(random.nextInt(network.nodes.size()));
  }

  private Fault killed(SimulatedNode node) {
    node.kill();
    return new Fault("killed", node, () -> restart(node));
  }

  private void restart(SimulatedNode node) {
    if (!node.isAlive() && random.nextInt(5) == 0) {
      node.move();
    }
    node.start();
  }

  private Fault stopped(SimulatedNode node) {
    node.stop();
    return new Fault("stopped", node, node::resume);
  }

  private Fault inboundBlocked(SimulatedNode node) {
    return combine("deaf", node, others(node, other -> cut(other, node)));
  }

  private Fault isolated(SimulatedNode node) {
    return partition("isolated", node, List.of(node));
  }

  private Fault split(SimulatedNode node) {
    return partition(
        "network split",
        node,
        network.nodes.stream().filter(each -> random.nextBoolean()).toList());
  }

  private Fault partition(String what, SimulatedNode node, List<SimulatedNode> side) {
    List<Fault> cuts = new ArrayList<>();
    for (SimulatedNode here : side) {
      for (SimulatedNode there : network.nodes) {
        if (!side.contains(there)) {
          cuts.add(cut(here, there));
          cuts.add(cut(there, here));
        }
      }
    }
    return combine(what + " " + side, node, cuts);
  }

  private List<Fault> others(SimulatedNode node, Function<SimulatedNode, Fault> fault) {
    return network.nodes.stream().filter(other -> other != node).map(fault).toList();
  }

  private static Fault combine(String what, SimulatedNode node, List<Fault> all) {
    return new Fault(what, node, () -> all.forEach(one -> one.repair().run()));
  }

  private Fault cut(SimulatedNode from, SimulatedNode to) {
    network.cut(from, to);
    return new Fault("not heard by " + to, from, () -> network.heal(from, to));
  }

  // Faults that crash a node at a critical point, such as right after a vote

  private Fault crashAtCriticalPoint(SimulatedNode node) {
    crashPoint = CrashPoint.values()[1 + random.nextInt(CrashPoint.values().length - 1)];
    crashesLeft = 1;
    return new Fault(
        "the next dies when it " + crashPoint, node, () -> crashPoint = CrashPoint.NONE);
  }

  void onSend(SimulatedNode node, Packet packet) {
    crashIfArmed(
        node,
        switch (packet.type()) {
          case VOTE_REQUEST -> CrashPoint.ASKS_FOR_VOTES;
          case VOTE -> CrashPoint.VOTES;
          case HANDOVER -> CrashPoint.HANDS_OVER;
          case UPDATE -> CrashPoint.CORRECTS;
          default -> CrashPoint.NONE;
        });
  }

  void onPersisted(SimulatedNode node) {
    crashIfArmed(node, CrashPoint.KEEPS);
  }

  void onCommandAcknowledged(SimulatedNode node) {
    crashIfArmed(node, CrashPoint.OBEYS);
  }

  void onPromoted(SimulatedNode node) {
    crashIfArmed(node, CrashPoint.IS_PROMOTED);
  }

  private void crashIfArmed(SimulatedNode node, CrashPoint what) {
    if (node.isAlive() && crashesLeft > 0 && what != CrashPoint.NONE && what == crashPoint) {
      crashesLeft--;
      network.trace(node, "dies as it " + what);
      int killDelayMillis = random.nextInt(20);
      int downMillis = 1 + random.nextInt(random.nextInt(4) > 0 ? 50 : 3_000);
      network.timeline.after(killDelayMillis + downMillis, () -> restart(node));
      if (killDelayMillis % 2 == 0) {
        node.killHere();
      }
      network.timeline.after(killDelayMillis, node::kill);
    }
  }
}
