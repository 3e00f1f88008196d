package dev.millrace.engine.sentinel.simulation;

import dev.millrace.engine.simulation.InvariantViolation;
import dev.millrace.engine.simulation.machine.Host;
import dev.millrace.engine.simulation.machine.Service;
import dev.millrace.engine.simulation.machine.World;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/** One simulation run. The seed determines the servers, the Sentinels and the fault schedule. */
final class Simulation {
  private static final long DISCOVERY_MILLIS = 30_000;

  private static final long CONVERGENCE_MILLIS = 120_000;

  final World world;
  private final SplittableRandom random;
  final Deployment deployment;
  private final Faults faults;
  private final Set<Service> restarted = new HashSet<>();

  /**
   * The servers that a Sentinel failed to recognize after its own restart. The Sentinel emitted an
   * {@code +unrelated-server} event for each, although they belong to the deployment.
   */
  private final Set<String> unrecognized = new HashSet<>();

  private Simulation(World world) {
    this.world = world;
    random = world.random().split();
    deployment = new Deployment(world);
    faults = new Faults(world, deployment);
    for (Service sentinel : deployment.sentinels) {
      sentinel.onEnd(() -> restarted.add(sentinel));
      sentinel.onLogLine(line -> {
        if (line.contains(" +unrelated-server ") && restarted.contains(sentinel)) {
          unrecognized.add(line.split(" ", 6)[4]);
        }
      });
    }
  }

  /** Runs the scenario after all Sentinels have discovered all servers. */
  static void run(long seed, Consumer<Simulation> scenario) {
    World.run(
        seed,
        world -> {
          Simulation simulation = new Simulation(world);
          simulation.deployment.start();
          simulation.await(simulation.deployment::isDiscoveryComplete, DISCOVERY_MILLIS);
          simulation.advance(simulation.random.nextInt(20_000));
          scenario.accept(simulation);
        });
  }

  void runRandomScenario() {
    switch (Math.floorMod(world.seed(), 7)) {
      case 0, 1 -> crashVoters();
      case 2 -> misconfigureMaster();
      case 3 -> restartMaster();
      default -> injectRandomFaults();
    }
  }

  Group group() {
    return deployment.groups.get(0);
  }

  void advance(long millis) {
    world.sleep(Duration.ofMillis(millis));
  }

  boolean isReportedByAll(SimulatedRedis server) {
    return deployment.sentinels.stream()
        .allMatch(sentinel ->
            Deployment.reportedMaster(sentinel, group()).equals(server.announcedHost()));
  }

  private void injectRandomFaults() {
    for (int count = 1 + random.nextInt(14); count > 0; count--) {
      faults.injectRandom(40_000);
      advance(random.nextInt(10_000));
    }
    advance(40_000);
    awaitConvergence();
  }

  private void crashVoters() {
    faults.disturbElection(deployment.groups.get(0), 60_000);
    advance(60_000);
    awaitConvergence();
  }

  /** An operator makes the master a replica of its own replica, so no server accepts writes. */
  private void misconfigureMaster() {
    List<SimulatedRedis> servers = deployment.groups.get(0).servers();
    servers.get(0).replication.follow(servers.get(1).announcedHost(), Host.PORT);
    advance(random.nextInt(60_000));
    awaitConvergence();
  }

  /**
   * A stock master that restarts quickly with its data, but a new replication ID, must not be
   * failed over.
   */
  private void restartMaster() {
    Group group = deployment.groups.get(0);
    int lastWrite = group.servers().getFirst().replication.dataset();
    faults.restartMaster(group);
    advance(30_000);
    awaitConvergence();
    checkNoFailover(group);
    checkHas(group, lastWrite);
  }

  private void checkNoFailover(Group group) {
    SimulatedRedis master = group.servers().get(0);
    InvariantViolation.unless(
        group.soleMaster() == master, "%s was replaced: %s", master, deployment);
  }

  void checkHas(Group group, int write) {
    SimulatedRedis master = group.soleMaster();
    boolean has = master != null && deployment.writes.has(master.replication.dataset(), write);
    InvariantViolation.unless(has, "Write %d of %s is lost", write, group.name());
  }

  /** Checks that the Sentinels and servers converge and stay converged. */
  void awaitConvergence() {
    await(
        () -> {
          deployment.groups.forEach(this::adoptUnrecognized);
          return deployment.hasConverged();
        },
        CONVERGENCE_MILLIS);
    advance(15_000);
    InvariantViolation.unless(deployment.hasConverged(), "No lasting agreement: %s", deployment);
  }

  /**
   * Simulates an operator who sends REPLICAOF to servers that the Sentinels no longer recognize.
   *
   * <p>Redis gets a new replication ID when it restarts from its AOF. If a Sentinel restarts too,
   * it mistakes that Redis for an unrelated server, and does not make it a replica again.
   */
  private void adoptUnrecognized(Group group) {
    if (unrecognized.isEmpty()) {
      return;
    }
    List<String> reported =
        deployment.sentinels.stream()
            .map(one -> Deployment.reportedMaster(one, group))
            .distinct()
            .toList();
    for (SimulatedRedis server : group.servers()) {
      if (server.appendOnly
          && reported.size() == 1
          && !reported.contains(server.announcedHost())
          && server.isResponsive()
          && unrecognized.remove(server.announcedHost())) {
        server.replication.follow(reported.getFirst(), Host.PORT);
      }
    }
  }

  void await(BooleanSupplier condition, long withinMillis) {
    long end = world.nanos() + Duration.ofMillis(withinMillis).toNanos();
    while (!condition.getAsBoolean()) {
      InvariantViolation.unless(world.nanos() < end, "No agreement: %s", deployment);
      advance(1000);
    }
  }
}
