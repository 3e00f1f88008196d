package dev.millrace.engine.cluster.state.simulated;

import dev.millrace.engine.cluster.state.Node;
import dev.millrace.engine.cluster.state.simulated.SimulatedImport.Bug;
import dev.millrace.engine.cluster.wire.Packet;
import dev.millrace.engine.simulation.InvariantViolation;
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
  private static final int FAULT_PHASE_MILLIS = 30_000;

  private final long seed;
  private final Bug bug;
  private final SplittableRandom random;
  private final Network network;
  private final CountingWriters writers;
  private final Map<SimulatedNode, SimulatedImport> imports = new HashMap<>();
  private int completed;

  SlotMoveSimulation(long seed, Bug bug) {
    this.seed = seed;
    this.bug = bug;
    random = new SplittableRandom(seed);
    network = new Network(random, Mistake.NONE);
    int replicas = seed % 2 == 0 ? 1 : 0;
    writers = new CountingWriters(network, bug == Bug.NO_PAUSE);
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
      for (long end = network.timeline.now() + FAULT_PHASE_MILLIS; network.timeline.now() < end; ) {
        if (random.nextInt(16) == 0) {
          injectFault();
        }
        startImport(anyNode(), writers.anySlot());
        network.timeline.advance(random.nextInt(4) == 0 ? random.nextInt(800) : 0);
      }
      network.timeline.advance(15_000);
      awaitConvergence();
      writers.requireProgress(5_000);
      return completed;
    } catch (AssertionError | RuntimeException failure) {
      String state =
          network.nodes.stream().map(SimulatedNode::report).collect(Collectors.joining());
      throw new AssertionError(
          "%s%nwith seed %d:%n%s%n%s".formatted(failure, seed, network.story, log.named(state)),
          failure);
    }
  }

  private void create() {
    List<SimulatedNode> nodes = network.nodes;
    nodes.forEach(SimulatedNode::start);
    User user = new User(network, new Promises(new Writes()));
    user.create(nodes.subList(0, MASTERS));
    awaitConvergence();
    for (int i = MASTERS; i < nodes.size(); i++) {
      user.replicate(nodes.get(i), nodes.get(i - MASTERS));
    }
    network.timeline.advance(2_000);
    awaitConvergence();
  }

  private void awaitConvergence() {
    for (int seconds = 0; Agreement.firstProblem(network.nodes) != null; seconds++) {
      String problem = String.valueOf(Agreement.firstProblem(network.nodes));
      InvariantViolation.unless(seconds < 180, "No agreement: %s", problem);
      network.timeline.advance(1_000);
    }
  }

  private SimulatedNode anyNode() {
    return network.nodes.get(random.nextInt(network.nodes.size()));
  }

  private void injectFault() {
    SimulatedNode node = anyNode();
    int millis = random.nextInt(4_000);
    switch (random.nextInt(6)) {
      case 0 -> {
        network.trace(node, "is stopped for " + millis + " ms");
        node.stop();
        network.timeline.after(millis, node::resume);
      }
      case 1 -> {
        node.disk.slow(true);
        network.timeline.after(millis, () -> node.disk.slow(false));
      }
      case 2 -> network.nodes.forEach(each -> each.server.stall(random.nextInt(1 + 2 * millis)));
      case 3 -> kill(node);
      case 4 -> partition(node, anyNode(), millis);
      default -> network.nodes.forEach(other -> partition(node, other, millis));
    }
  }

  /**
   * Kills a node and restarts it after a random delay. Its replica may or may not have been
   * promoted by then.
   */
  private void kill(SimulatedNode node) {
    if (node.isResponsive()) {
      network.trace(node, "is killed");
      node.kill();
      network.timeline.after(random.nextInt(8_000), node::start);
    }
  }

  private void partition(SimulatedNode one, SimulatedNode other, int millis) {
    network.trace(one, "is cut from " + other + " for " + millis + " ms");
    network.cut(one, other);
    network.cut(other, one);
    network.timeline.after(
        millis,
        () -> {
          network.heal(one, other);
          network.heal(other, one);
        });
  }

  private void startImport(SimulatedNode target, int slot) {
    Node owner = target.cluster().slots().owner(slot);
    SimulatedNode source = owner == null ? null : network.at(owner.address().ip());
    SimulatedImport last = imports.get(target);
    boolean isFree =
        target.isResponsive() && target.self().hasSlots() && (last == null || !last.isRunning());
    if (owner != null && source != null && source != target && isFree) {
      SimulatedImport next = new SimulatedImport(source, owner, target, slot, bug);
      imports.put(target, next);
      next.start(() -> completed(source, target, slot));
    }
  }

  private void completed(SimulatedNode source, SimulatedNode target, int slot) {
    completed++;
    InvariantViolation.unless(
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
  public void onStarted(SimulatedNode node) {}

  @Override
  public void onSend(SimulatedNode node, SimulatedNode to, Packet packet) {}

  @Override
  public void onPersisted(SimulatedNode node, String file) {}

  @Override
  public void onCommandAcknowledged(SimulatedNode node) {}

  @Override
  public void afterEvent(SimulatedNode node) {}
}
