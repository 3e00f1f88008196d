package dev.millrace.engine.sentinel.watch.simulated;

import dev.millrace.engine.client.Reply;
import dev.millrace.engine.simulation.Broken;
import dev.millrace.engine.simulation.Timeline;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;

/** One simulation run. The seed determines the servers, the Sentinels and the fault schedule. */
final class Simulation implements SimulatedSentinel.Observer {
  private static final long DISCOVERY_MILLIS = 30_000;
  private static final long REPLACEMENT_MILLIS = 90_000;
  private static final long AGREEMENT_MILLIS = 120_000;

  private final long seed;
  private final SplittableRandom random;
  final Cluster cluster;
  private final Timeline timeline;
  private final Promises promises;
  private final Faults faults;
  private final Set<SimulatedSentinel> started = new HashSet<>();
  private final Set<SimulatedSentinel> restarted = new HashSet<>();

  /**
   * The servers that belong to the deployment, but that a restarted Sentinel has wrongly reported
   * with {@code +unrelated-server}.
   */
  private final Set<Machine> unrecognized = new HashSet<>();

  Simulation(long seed, Mistake planted) {
    this.seed = seed;
    random = new SplittableRandom(seed);
    cluster = new Cluster(random, planted, this);
    timeline = cluster.network.timeline;
    promises = new Promises(cluster);
    faults = new Faults(cluster);
  }

  /** Runs a random scenario, and fails if an invariant is violated. */
  void run() {
    run(this::drawScenario);
  }

  /** Runs the scenario after all Sentinels have discovered all servers. */
  void run(Runnable scenario) {
    try {
      cluster.start();
      await(cluster::isAcquainted, DISCOVERY_MILLIS);
      timeline.pass(random.nextInt(20_000));
      scenario.run();
    } catch (Broken broken) {
      throw new AssertionError(
          "%s%nin the run of seed %d, where this happened last:%n%s"
              .formatted(broken.getMessage(), seed, cluster.network.story),
          broken);
    }
  }

  private void drawScenario() {
    switch (random.nextInt(10)) {
      case 0, 1 -> loseOneServer();
      case 2, 3 -> loseVoters();
      case 4 -> failOverManually();
      case 5 -> misleadMaster();
      case 6 -> restartMaster();
      default -> injectRandomFaults();
    }
  }

  Group group() {
    return cluster.groups.get(0);
  }

  void pass(long millis) {
    timeline.pass(millis);
  }

  boolean isNamedByAll(SimulatedRedis server) {
    return cluster.sentinels.stream()
        .allMatch(sentinel -> Cluster.named(sentinel, group()).equals(server.announcedHost()));
  }

  private void injectRandomFaults() {
    for (int count = 1 + random.nextInt(14); count > 0; count--) {
      faults.strike(40_000);
      timeline.pass(random.nextInt(10_000));
    }
    timeline.pass(40_000);
    agree();
  }

  private void loseVoters() {
    faults.disturbElection(cluster.groups.get(0), 60_000);
    timeline.pass(60_000);
    agree();
  }

  /** An operator makes the master a replica of its own replica, so no server accepts writes. */
  private void misleadMaster() {
    List<SimulatedRedis> servers = cluster.groups.get(0).servers();
    servers.get(0).replication.follow(servers.get(1).announcedHost(), servers.get(1).port);
    timeline.pass(random.nextInt(60_000));
    agree();
  }

  /** A master that restarts quickly with its data must not be failed over. */
  private void restartMaster() {
    Group group = cluster.groups.get(0);
    faults.restartMaster(group);
    timeline.pass(30_000);
    agree();
    checkStays(group);
    group.writer().confirmed().forEach(write -> checkHas(group, write));
  }

  /** A manual failover must lose no acknowledged write, even without WAIT. */
  private void failOverManually() {
    Group group = cluster.groups.get(0);
    faults.replaceMaster(group);
    timeline.pass(30_000);
    agree();
    group.writer().written().forEach(write -> checkHas(group, write));
  }

  /**
   * Makes one server fail temporarily. A failover is allowed only if that server was the master.
   * Writes confirmed by WAIT must survive.
   */
  private void loseOneServer() {
    Group group = cluster.groups.get(0);
    faults.slowReplicaDown(group);
    timeline.pass(random.nextInt(10_000));
    List<Integer> confirmed = List.copyOf(group.writer().confirmed());
    SimulatedRedis master = group.servers().get(0);
    Fault lost = faults.loseServer(group);
    if (random.nextBoolean()) {
      timeline.pass(random.nextInt(20_000));
    } else {
      await(() -> cluster.doesWithout(lost.who(), group), REPLACEMENT_MILLIS);
    }
    faults.mend(lost);
    agree();
    confirmed.forEach(write -> checkHas(group, write));
    if (lost.who() != master) {
      checkStays(group);
    }
  }

  private void checkStays(Group group) {
    SimulatedRedis master = group.servers().get(0);
    Broken.unless(group.followedByAll() == master, "%s was replaced: %s", master, cluster);
  }

  void checkHas(Group group, int write) {
    SimulatedRedis master = group.followedByAll();
    boolean has = master != null && cluster.writes.has(master.replication.dataset(), write);
    Broken.unless(has, "Write %d of %s is lost", write, group.name());
  }

  /** Checks that the Sentinels and servers converge and stay converged. */
  void agree() {
    await(
        () -> {
          cluster.groups.forEach(this::adoptUnrecognized);
          return cluster.agrees();
        },
        AGREEMENT_MILLIS);
    timeline.pass(15_000);
    Broken.unless(cluster.agrees(), "No lasting agreement: %s", cluster);
  }

  /**
   * Simulates an operator who sends REPLICAOF to servers that the Sentinels no longer recognize.
   * This is needed because Redis gets a new replication ID when it restarts from its AOF. A
   * Sentinel that has also restarted then treats that server as unrelated, and does not reconfigure
   * it.
   */
  private void adoptUnrecognized(Group group) {
    List<String> named =
        cluster.sentinels.stream().map(one -> Cluster.named(one, group)).distinct().toList();
    for (SimulatedRedis server : group.servers()) {
      if (server.keepsLog
          && named.size() == 1
          && !named.contains(server.announcedHost())
          && server.answers()
          && unrecognized.remove(server)) {
        server.replication.follow(named.getFirst(), server.port);
      }
    }
  }

  void await(BooleanSupplier good, long withinMillis) {
    long end = timeline.now() + withinMillis;
    while (!good.getAsBoolean()) {
      Broken.unless(timeline.now() < end, "No agreement: %s", cluster);
      timeline.pass(1000);
    }
  }

  @Override
  public void started(SimulatedSentinel who) {
    promises.started(who.name);
    if (!started.add(who)) {
      restarted.add(who);
    }
  }

  @Override
  public void event(SimulatedSentinel who, String type, String text) {
    promises.event(who.name, type, text);
    faults.event(who, type);
    if (type.equals("+unrelated-server") && restarted.contains(who)) {
      unrecognized.add(cluster.network.everAt(text.split(" ", 4)[2]));
    }
  }

  @Override
  public void sends(SimulatedSentinel who, String address, List<String> words) {
    promises.sends(who.name, address, words);
  }

  @Override
  public void answers(SimulatedSentinel who, List<String> words, Reply reply) {
    if (promises.answers(who.name, words, reply)) {
      faults.event(who, Faults.VOTE_GIVEN);
    }
  }

  @Override
  public void saved(SimulatedSentinel who, List<List<String>> lines) {
    promises.saved(who.name, lines);
  }
}
