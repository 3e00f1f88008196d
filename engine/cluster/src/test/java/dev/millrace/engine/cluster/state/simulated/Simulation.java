package dev.millrace.engine.cluster.state.simulated;

import dev.millrace.engine.cluster.state.Changes.Failover;
import dev.millrace.engine.cluster.wire.Packet;
import dev.millrace.engine.simulation.InvariantViolation;
import dev.millrace.engine.simulation.Timeline;
import dev.millrace.engine.simulation.Writes;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Consumer;

/** One simulation run. The seed determines the nodes, their settings and the fault schedule. */
final class Simulation implements Observer {
  private static final int MASTERS_MIN = 3;
  private static final int NODES_MIN = 5;
  private static final int NODES_MAX = 9;
  private static final long CREATION_MILLIS = 60_000;

  private static final long CONVERGENCE_MILLIS = 180_000;

  private final long seed;
  private final SplittableRandom random;
  private final Network network;
  private final Timeline timeline;
  private final Promises invariants;
  private final Faults faults;
  private final User user;
  private final Configuration configuration;

  Simulation(long seed, Mistake injectedBug) {
    this.seed = seed;
    random = new SplittableRandom(seed);
    network = new Network(random, injectedBug);
    timeline = network.timeline;
    Writes writes = new Writes();
    invariants = new Promises(writes);
    faults = new Faults(network);
    user = new User(network, invariants);
    configuration = Configuration.any(random);
    int count = NODES_MIN + random.nextInt(NODES_MAX - NODES_MIN + 1);
    for (int i = 0; i < count; i++) {
      String name = Character.toString('a' + i);
      new SimulatedNode(network, name, configuration, writes, this);
    }
  }

  /** Runs a scenario, and fails if an invariant is violated. */
  void run(Trouble scenario) {
    run(() -> {
      switch (scenario) {
        case ANY -> injectRandomFaults();
        case ELECTIONS -> crashVoters();

        case HANDOVER -> disturbHandover();
        case MOVED_SLOTS -> moveSlots();
      }
    });
  }

  /** Runs one of the scenarios in {@link Replacements}. */
  void run(Consumer<Replacements> scenario) {
    run(() -> scenario.accept(new Replacements(network, user, configuration, this::await)));
  }

  private void run(Runnable afterCreation) {
    StateLog log = new StateLog(network);
    try (log) {
      create();
      timeline.advance(random.nextInt(5_000));
      afterCreation.run();
    } catch (AssertionError | RuntimeException failure) {
      throw new AssertionError(
          "%s%nin the run of seed %d, where this happened last:%n%s%nIn the end:%n%s"
              .formatted(failure, seed, network.story, log.named(report())),
          failure);
    }
  }

  private String report() {
    StringBuilder text = new StringBuilder();
    network.nodes.forEach(node -> text.append(node.report()).append('\n'));
    return text.toString();
  }

  private void create() {
    List<SimulatedNode> nodes = network.nodes;
    int masters = MASTERS_MIN + random.nextInt(nodes.size() / 2 - MASTERS_MIN + 2);
    nodes.forEach(SimulatedNode::start);
    user.create(nodes.subList(0, masters));
    await(nodes, CREATION_MILLIS);
    for (int i = masters; i < nodes.size(); i++) {
      user.replicate(nodes.get(i), nodes.get(random.nextInt(masters)));
    }
    await(nodes, CREATION_MILLIS);
  }

  private void injectRandomFaults() {
    for (int count = 1 + random.nextInt(12); count > 0; count--) {
      if (random.nextInt(3) == 0) {
        user.change();
      } else {
        faults.injectRandom(20_000);
      }
      timeline.advance(random.nextInt(5_000));
    }
    repairAndConverge();
  }

  /**
   * Makes several replicas run for election in the same epoch, and crashes masters right after they
   * have voted.
   */
  private void crashVoters() {
    faults.disturbElections(20_000);
    for (int count = 2 + random.nextInt(4); count > 0; count--) {
      user.failover(Failover.FORCED);
      timeline.advance(random.nextInt(400));
    }
    timeline.advance(random.nextInt(10_000));
    repairAndConverge();
  }

  /** Runs a manual failover under random faults. */
  private void disturbHandover() {
    network.slowDown(1 + random.nextInt(1_000));
    network.nodes.forEach(node -> node.server.lag(random.nextInt(3_000)));
    network.nodes.forEach(node -> node.disk.slow(random.nextInt(4) == 0));
    timeline.advance(random.nextInt(5_000));
    user.failover(Failover.AGREED);
    for (int count = random.nextInt(5); count > 0; count--) {
      timeline.advance(random.nextInt(2_000));
      faults.injectRandom(7_000);
    }
    timeline.advance(10_000);
    network.slowDown(3);
    network.nodes.forEach(node -> node.server.lag(0));
    network.nodes.forEach(node -> node.disk.slow(false));
    repairAndConverge();
  }

  /**
   * Migrates slots. Crashes some nodes right after they have acknowledged one of the migration's
   * commands.
   */
  private void moveSlots() {
    user.moveSlots();
    for (int count = random.nextInt(3); count > 0; count--) {
      timeline.advance(random.nextInt(1_000));
      faults.crashAfterCommands(1 + random.nextInt(2));
    }
    timeline.advance(10_000);
    repairAndConverge();
  }

  /** Repairs all faults, then checks that the cluster converges and stays converged. */
  private void repairAndConverge() {
    faults.repairAll();
    timeline.advance(5_000);
    user.closeSlots();
    await(network.nodes, CONVERGENCE_MILLIS);
    timeline.advance(10_000 + 2 * configuration.nodeTimeout());
    await(network.nodes, 0);
  }

  private void await(List<SimulatedNode> liveNodes, long withinMillis) {
    long end = timeline.now() + withinMillis;
    for (String problem = Agreement.firstProblem(liveNodes);
        problem != null;
        problem = Agreement.firstProblem(liveNodes)) {
      InvariantViolation.unless(timeline.now() < end, "No agreement: %s", problem);
      timeline.advance(1_000);
    }
  }

  @Override
  public void onStarted(SimulatedNode node) {
    invariants.onStarted(node);
  }

  @Override
  public void onRestored(SimulatedNode node) {
    invariants.onRestored(node);
  }

  @Override
  public void onSend(SimulatedNode node, SimulatedNode to, Packet packet) {
    invariants.onSend(node, to, packet);
    faults.onSend(node, packet);
  }

  @Override
  public void onPersisted(SimulatedNode node, String file) {
    invariants.onPersisted(node, file);
    faults.onPersisted(node);
  }

  @Override
  public void onCommandAcknowledged(SimulatedNode node) {
    faults.onCommandAcknowledged(node);
  }

  @Override
  public void afterEvent(SimulatedNode node) {
    if (invariants.checkPromotion(node)) {
      faults.onPromoted(node);
    }
  }
}
