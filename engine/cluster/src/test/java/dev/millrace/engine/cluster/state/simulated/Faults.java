package dev.millrace.engine.cluster.state.simulated;

import dev.millrace.engine.cluster.wire.Packet;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Function;

/** Injects and repairs faults. */
final class Faults {
  /** The critical points at which a node can be crashed. */
  private enum Moment {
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
  private final List<Fault> present = new ArrayList<>();
  private Moment moment = Moment.NONE;
  private int deaths;

  Faults(Network network) {
    this.network = network;
    this.random = network.random;
  }

  /** Injects a random fault now, and repairs it within {@code withinMillis}. */
  void strike(int withinMillis) {
    begin(any(), withinMillis);
  }

  private void begin(Fault fault, int withinMillis) {
    network.tell(fault.who(), "--- " + fault.what());
    present.add(fault);
    network.timeline.after(random.nextInt(withinMillis), () -> mend(fault));
  }

  private void mend(Fault fault) {
    if (present.remove(fault)) {
      network.tell(fault.who(), "--- no longer " + fault.what());
      fault.mended().run();
    }
  }

  /** Repairs all faults and restarts all stopped nodes. */
  void mendAll() {
    moment = Moment.NONE;
    List.copyOf(present).forEach(this::mend);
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
      begin(together("hears no replica", replica, cuts), withinMillis);
    }
    moment = Moment.VOTES;
    deaths = 1 + random.nextInt(12);
  }

  /** Crashes {@code count} nodes right after they acknowledge an operator's command. */
  void killObedient(int count) {
    moment = Moment.OBEYS;
    deaths = count;
  }

  /** Kills a node permanently. */
  void lose(SimulatedNode node) {
    network.tell(node, "--- lost");
    if (random.nextBoolean()) {
      isolated(node);
    }
    node.kill();
  }

  private Fault any() {
    SimulatedNode node = one();
    return switch (random.nextInt(18)) {
      case 0, 1, 2 -> killed(node);
      case 3 -> crashAtCriticalPoint(node);
      case 4, 5 -> stopped(node);
      case 6, 7 -> isolated(node);
      case 8 -> together("heard by nobody", node, others(node, other -> cut(node, other)));
      case 9 -> deaf(node);
      case 10 -> cut(node, one());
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

  private SimulatedNode one() {
    return network.nodes.get(random.nextInt(network.nodes.size()));
  }

  private Fault killed(SimulatedNode node) {
    node.kill();
    return new Fault("killed", node, () -> startAgain(node));
  }

  private void startAgain(SimulatedNode node) {
    if (!node.runs() && random.nextInt(5) == 0) {
      node.move();
    }
    node.start();
  }

  private Fault stopped(SimulatedNode node) {
    node.stop();
    return new Fault("stopped", node, node::goOn);
  }

  private Fault deaf(SimulatedNode node) {
    return together("deaf", node, others(node, other -> cut(other, node)));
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

  private Fault partition(String what, SimulatedNode who, List<SimulatedNode> side) {
    List<Fault> cuts = new ArrayList<>();
    for (SimulatedNode here : side) {
      for (SimulatedNode there : network.nodes) {
        if (!side.contains(there)) {
          cuts.add(cut(here, there));
          cuts.add(cut(there, here));
        }
      }
    }
    return together(what + " " + side, who, cuts);
  }

  private List<Fault> others(SimulatedNode node, Function<SimulatedNode, Fault> fault) {
    return network.nodes.stream().filter(other -> other != node).map(fault).toList();
  }

  private static Fault together(String what, SimulatedNode who, List<Fault> all) {
    return new Fault(what, who, () -> all.forEach(one -> one.mended().run()));
  }

  private Fault cut(SimulatedNode from, SimulatedNode to) {
    network.cut(from, to);
    return new Fault("not heard by " + to, from, () -> network.mend(from, to));
  }

  // Faults that crash a node at a critical point, such as right after a vote

  private Fault crashAtCriticalPoint(SimulatedNode node) {
    moment = Moment.values()[1 + random.nextInt(Moment.values().length - 1)];
    deaths = 1;
    return new Fault("the next dies when it " + moment, node, () -> moment = Moment.NONE);
  }

  void sends(SimulatedNode who, Packet packet) {
    happened(
        who,
        switch (packet.type()) {
          case VOTE_REQUEST -> Moment.ASKS_FOR_VOTES;
          case VOTE -> Moment.VOTES;
          case HANDOVER -> Moment.HANDS_OVER;
          case UPDATE -> Moment.CORRECTS;
          default -> Moment.NONE;
        });
  }

  void kept(SimulatedNode who) {
    happened(who, Moment.KEEPS);
  }

  void obeyed(SimulatedNode who) {
    happened(who, Moment.OBEYS);
  }

  void promoted(SimulatedNode who) {
    happened(who, Moment.IS_PROMOTED);
  }

  private void happened(SimulatedNode who, Moment what) {
    if (who.runs() && deaths > 0 && what != Moment.NONE && what == moment) {
      deaths--;
      network.tell(who, "dies as it " + what);
      int deadMillis = random.nextInt(20);
      int awayMillis = 1 + random.nextInt(random.nextInt(4) > 0 ? 50 : 3_000);
      network.timeline.after(deadMillis + awayMillis, () -> startAgain(who));
      if (deadMillis % 2 == 0) {
        who.killHere();
      }
      network.timeline.after(deadMillis, who::kill);
    }
  }
}
