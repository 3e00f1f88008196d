package dev.millrace.engine.cluster.state.simulated;

import dev.millrace.engine.cluster.state.Node;
import dev.millrace.engine.cluster.state.simulated.SimulatedImport.Shortcut;
import dev.millrace.engine.cluster.wire.Packet;
import dev.millrace.engine.simulation.Broken;
import dev.millrace.engine.simulation.Writes;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.Collectors;

/**
 * Simulates masters that import slots from each other concurrently. Meanwhile, {@link
 * CountingWriters} sends writes, and nodes are killed, suspended and partitioned. Each master has
 * one replica if the seed is even, and none if it is odd.
 *
 * <p>Slot handoff, slot claims, elections and the cluster bus use the production code.
 */
final class SlotMoveSimulation implements Observer {
  private static final int MASTERS = 4;
  private static final int TROUBLE_MILLIS = 30_000;

  private final long seed;
  private final Shortcut shortcut;
  private final SplittableRandom random;
  private final Network network;
  private final CountingWriters writers;
  private final Map<SimulatedNode, SimulatedImport> imports = new HashMap<>();
  private int completed;

  SlotMoveSimulation(long seed, Shortcut shortcut) {
    this.seed = seed;
    this.shortcut = shortcut;
    random = new SplittableRandom(seed);
    network = new Network(random, Mistake.NONE);
    int replicas = seed % 2 == 0 ? 1 : 0;
    writers = new CountingWriters(network, shortcut == Shortcut.NO_PAUSE);
    Configuration configuration =
        new Configuration(500 + random.nextInt(2_500), 10, 1, true, random.nextBoolean(), 0);
    Writes writes = new Writes();
    for (int i = 0; i < MASTERS * (1 + replicas); i++) {
      new SimulatedNode(network, Character.toString('a' + i), configuration, writes, this);
    }
  }

  /** Runs the simulation and returns the number of completed imports. */
  int run() {
    StateLog log = new StateLog(network);
    try (log) {
      create();
      writers.write();
      for (long end = network.timeline.now() + TROUBLE_MILLIS; network.timeline.now() < end; ) {
        if (random.nextInt(16) == 0) {
          disturb();
        }
        startImport(anyNode(), writers.anySlot());
        network.timeline.pass(random.nextInt(4) == 0 ? random.nextInt(800) : 0);
      }
      network.timeline.pass(15_000);
      awaitAgreement();
      writers.requireProgress(5_000);
      return completed;
    } catch (AssertionError | RuntimeException broken) {
      String state =
          network.nodes.stream().map(SimulatedNode::report).collect(Collectors.joining());
      throw new AssertionError(
          "%s%nwith seed %d:%n%s%n%s".formatted(broken, seed, network.story, log.named(state)),
          broken);
    }
  }

  private void create() {
    List<SimulatedNode> nodes = network.nodes;
    nodes.forEach(SimulatedNode::start);
    User user = new User(network, new Promises(new Writes()));
    user.create(nodes.subList(0, MASTERS));
    awaitAgreement();
    for (int i = MASTERS; i < nodes.size(); i++) {
      user.replicate(nodes.get(i), nodes.get(i - MASTERS));
    }
    network.timeline.pass(2_000);
    awaitAgreement();
  }

  private void awaitAgreement() {
    for (int seconds = 0; Agreement.missing(network.nodes) != null; seconds++) {
      String missing = String.valueOf(Agreement.missing(network.nodes));
      Broken.unless(seconds < 180, "No agreement: %s", missing);
      network.timeline.pass(1_000);
    }
  }

  private SimulatedNode anyNode() {
    return network.nodes.get(random.nextInt(network.nodes.size()));
  }

  private void disturb() {
    SimulatedNode node = anyNode();
    int millis = random.nextInt(4_000);
    switch (random.nextInt(6)) {
      case 0 -> {
        network.tell(node, "is stopped for " + millis + " ms");
        node.stop();
        network.timeline.after(millis, node::goOn);
      }
      case 1 -> {
        node.disk.slow(true);
        network.timeline.after(millis, () -> node.disk.slow(false));
      }
      case 2 -> network.nodes.forEach(each -> each.server.stall(random.nextInt(1 + 2 * millis)));
      case 3 -> kill(node);
      case 4 -> cut(node, anyNode(), millis);
      default -> network.nodes.forEach(other -> cut(node, other, millis));
    }
  }

  /**
   * Kills a node and restarts it after a random delay. Its replica may or may not have been
   * promoted by then.
   */
  private void kill(SimulatedNode node) {
    if (node.answers()) {
      network.tell(node, "is killed");
      node.kill();
      network.timeline.after(random.nextInt(8_000), node::start);
    }
  }

  private void cut(SimulatedNode one, SimulatedNode other, int millis) {
    network.tell(one, "is cut from " + other + " for " + millis + " ms");
    network.cut(one, other);
    network.cut(other, one);
    network.timeline.after(
        millis,
        () -> {
          network.mend(one, other);
          network.mend(other, one);
        });
  }

  private void startImport(SimulatedNode target, int slot) {
    Node owner = target.cluster().slots().owner(slot);
    SimulatedNode source = owner == null ? null : network.at(owner.address().ip());
    SimulatedImport last = imports.get(target);
    boolean isFree =
        target.answers() && target.self().hasSlots() && (last == null || !last.isRunning());
    if (owner != null && source != null && source != target && isFree) {
      SimulatedImport next = new SimulatedImport(source, owner, target, slot, shortcut);
      imports.put(target, next);
      next.start(() -> completed(source, target, slot));
    }
  }

  private void completed(SimulatedNode source, SimulatedNode target, int slot) {
    completed++;
    Broken.unless(
        target.cluster().slots().owner(slot) == target.self(),
        "%s has completed the import of slot %d, and does not own it",
        target,
        slot);
    if (random.nextInt(8) == 0) {
      network.timeline.after(
          random.nextInt(20), () -> kill(random.nextBoolean() ? source : target));
    }
  }

  @Override
  public void started(SimulatedNode who) {}

  @Override
  public void sends(SimulatedNode who, SimulatedNode to, Packet packet) {}

  @Override
  public void kept(SimulatedNode who, String file) {}

  @Override
  public void obeyed(SimulatedNode who) {}

  @Override
  public void happened(SimulatedNode who) {}
}
