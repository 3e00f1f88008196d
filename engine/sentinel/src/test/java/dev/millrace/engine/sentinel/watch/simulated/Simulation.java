package dev.millrace.engine.sentinel.watch.simulated;

import dev.millrace.engine.client.Reply;
import dev.millrace.engine.simulation.InvariantViolation;
import dev.millrace.engine.simulation.Timeline;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;

/** One simulation run. The seed determines the servers, the Sentinels and the fault schedule. */
final class Simulation implements SimulatedSentinel.Observer {
  private static final long DISCOVERY_MILLIS = 30_000;

  private static final long CONVERGENCE_MILLIS = 120_000;

  private final long seed;
  private final SplittableRandom random;
  final Cluster cluster;
  private final Timeline timeline;
  private final Promises invariants;
  private final Faults faults;
  private final Set<SimulatedSentinel> started = new HashSet<>();
  private final Set<SimulatedSentinel> restarted = new HashSet<>();

  /**
   * The servers that a Sentinel failed to recognize after its own restart. The Sentinel emitted an
   * {@code +unrelated-server} event for each, although they belong to the deployment.
   */
  private final Set<Machine> unrecognized = new HashSet<>();

  Simulation(long seed, Mistake injectedBug) {
    this.seed = seed;
    random = new SplittableRandom(seed);
    cluster = new Cluster(random, injectedBug, this);
    timeline = cluster.network.timeline;
    invariants = new Promises(cluster);
    faults = new Faults(cluster);
  }

  /** Runs a random scenario, and fails if an invariant is violated. */
  void run() {
    run(this::runRandomScenario);
  }

  /** Runs the scenario after all Sentinels have discovered all servers. */
  void run(Runnable scenario) {
    try {
      cluster.start();
      await(cluster::isDiscoveryComplete, DISCOVERY_MILLIS);
      timeline.advance(random.nextInt(20_000));
      scenario.run();
    } catch (InvariantViolation broken) {
      throw new AssertionError(
          "%s%nin the run of seed %d, where this happened last:%n%s"
              .formatted(broken.getMessage(), seed, cluster.network.story),
          broken);
    }
  }

  private void runRandomScenario() {
    switch (random.nextInt(7)) {
      case 0, 1 -> crashVoters();
      case 2 -> misconfigureMaster();
      case 3 -> restartMaster();
      default -> injectRandomFaults();
    }
  }

  Group group() {
    return cluster.groups.get(0);
  }

  void advance(long millis) {
    timeline.advance(millis);
  }

  boolean isReportedByAll(SimulatedRedis server) {
    return cluster.sentinels.stream()
        .allMatch(
            sentinel -> Cluster.reportedMaster(sentinel, group()).equals(server.announcedHost()));
  }

  private void injectRandomFaults() {
    for (int count = 1 + random.nextInt(14); count > 0; count--) {
      faults.injectRandom(40_000);
      timeline.advance(random.nextInt(10_000));
    }
    timeline.advance(40_000);
    awaitConvergence();
  }

  private void crashVoters() {
    faults.disturbElection(cluster.groups.get(0), 60_000);
    timeline.advance(60_000);
    awaitConvergence();
  }

  /** An operator makes the master a replica of its own replica, so no server accepts writes. */
  private void misconfigureMaster() {
    List<SimulatedRedis> servers = cluster.groups.get(0).servers();
    servers.get(0).replication.follow(servers.get(1).announcedHost(), servers.get(1).port);
    timeline.advance(random.nextInt(60_000));
    awaitConvergence();
  }

  /**
   * A stock master that restarts quickly with its data, but a new replication ID, must not be
   * failed over.
   */
  private void restartMaster() {
    Group group = cluster.groups.get(0);
    int lastWrite = group.servers().getFirst().replication.dataset();
    faults.restartMaster(group);
    timeline.advance(30_000);
    awaitConvergence();
    checkNoFailover(group);
    checkHas(group, lastWrite);
  }

  private void checkNoFailover(Group group) {
    SimulatedRedis master = group.servers().get(0);
    InvariantViolation.unless(group.soleMaster() == master, "%s was replaced: %s", master, cluster);
  }

  void checkHas(Group group, int write) {
    SimulatedRedis master = group.soleMaster();
    boolean has = master != null && cluster.writes.has(master.replication.dataset(), write);
    InvariantViolation.unless(has, "Write %d of %s is lost", write, group.name());
  }

  /** Checks that the Sentinels and servers converge and stay converged. */
  void awaitConvergence() {
    await(
        () -> {
          cluster.groups.forEach(this::adoptUnrecognized);
          return cluster.hasConverged();
        },
        CONVERGENCE_MILLIS);
    timeline.advance(15_000);
    InvariantViolation.unless(cluster.hasConverged(), "No lasting agreement: %s", cluster);
  }

  /**
   * Simulates an operator who sends REPLICAOF to servers that the Sentinels no longer recognize.
   *
   * <p>Redis gets a new replication ID when it restarts from its AOF. If a Sentinel restarts too,
   * it mistakes that Redis for an unrelated server, and does not make it a replica again.
   */
  private void adoptUnrecognized(Group group) {
    List<String> reported =
        cluster.sentinels.stream()
            .map(one -> Cluster.reportedMaster(one, group))
            .distinct()
            .toList();
    for (SimulatedRedis server : group.servers()) {
      if (server.appendOnly
          && reported.size() == 1
          && !reported.contains(server.announcedHost())
          && server.isResponsive()
          && unrecognized.remove(server)) {
        server.replication.follow(reported.getFirst(), server.port);
      }
    }
  }

  void await(BooleanSupplier condition, long withinMillis) {
    long end = timeline.now() + withinMillis;
    while (!condition.getAsBoolean()) {
      InvariantViolation.unless(timeline.now() < end, "No agreement: %s", cluster);
      timeline.advance(1000);
    }
  }

  @Override
  public void started(SimulatedSentinel source) {
    invariants.started(source.name);
    if (!started.add(source)) {
      restarted.add(source);
    }
  }

  @Override
  public void event(SimulatedSentinel source, String type, String text) {
    invariants.event(source.name, type, text);
    faults.event(source, type);
    if (type.equals("+unrelated-server") && restarted.contains(source)) {
      unrecognized.add(cluster.network.originalOwner(text.split(" ", 4)[2]));
    }
  }

  @Override
  public void onSend(SimulatedSentinel source, String address, List<String> words) {
    invariants.onSend(source.name, address, words);
  }

  @Override
  public void onReply(SimulatedSentinel source, List<String> words, Reply reply) {
    if (invariants.onReply(source.name, words, reply)) {
      faults.event(source, Faults.VOTE_GIVEN);
    }
  }

  @Override
  public void saved(SimulatedSentinel source, List<List<String>> lines) {
    invariants.saved(source.name, lines);
  }
}
