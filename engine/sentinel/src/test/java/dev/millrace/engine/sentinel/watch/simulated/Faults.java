package dev.millrace.engine.sentinel.watch.simulated;

import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;

/** Injects and repairs faults. */
final class Faults {
  /**
   * The event that the simulation emits when a Sentinel has sent its vote to a peer. A real
   * Sentinel has no such event.
   */
  static final String VOTE_GIVEN = "vote given";

  private static final List<String> CRASH_POINTS =
      List.of(
          "+sdown",
          "+odown",
          "+new-epoch",
          "+try-failover",
          "+vote-for-leader",
          VOTE_GIVEN,
          "+elected-leader",
          "+selected-slave",
          "+failover-state-wait-promotion",
          "+promoted-slave",
          "+switch-master");

  private final Cluster cluster;
  private final Network network;
  private final SplittableRandom random;
  private String crashPoint = "";
  private int crashesLeft;

  Faults(Cluster cluster) {
    this.cluster = cluster;
    this.network = cluster.network;
    this.random = network.random;
  }

  /** Injects a random fault now, and repairs it within {@code withinMillis}. */
  void injectRandom(long withinMillis) {
    inject(randomFault(), withinMillis);
  }

  /** Sends SENTINEL FAILOVER to a random Sentinel. */
  private void failOverManually(Group group) {
    SimulatedSentinel sentinel = pick(cluster.sentinels);
    network.trace(sentinel, "--- told to replace " + group.name());
    new Caller(network, sentinel).send("SENTINEL FAILOVER " + group.name());
  }

  /** Restarts the master too quickly to trigger a failover. */
  void restartMaster(Group group) {
    inject(killed(group.servers().get(0)), 1500);
  }

  /**
   * Kills the master and slows the network, so that several Sentinels run for election. Crashes
   * some Sentinels right after they vote.
   */
  void disturbElection(Group group, long withinMillis) {
    network.slowDown(1000);
    inject(new Fault("slow network", group.writer(), () -> network.slowDown(3)), withinMillis);
    inject(killed(group.servers().get(0)), withinMillis);
    crashPoint = VOTE_GIVEN;
    crashesLeft = 1 + random.nextInt(4);
  }

  private void inject(Fault fault, long withinMillis) {
    network.trace(fault.machine(), "--- " + fault.description());
    network.timeline.after(random.nextLong(withinMillis), () -> repair(fault));
  }

  private void repair(Fault fault) {
    network.trace(fault.machine(), "--- no longer " + fault.description());
    fault.repair().run();
  }

  private Fault randomFault() {
    SimulatedSentinel sentinel = pick(cluster.sentinels);
    Group group = pick(cluster.groups);
    SimulatedRedis server = pick(group.servers());
    Machine either = random.nextBoolean() ? sentinel : server;
    return switch (random.nextInt(18)) {
      case 0, 1 -> killed(either);
      case 2 -> crashAtCriticalPoint(sentinel);
      case 3, 4 -> stopped(either);
      case 5, 6 -> isolated(either);
      case 7 -> cut(either, random.nextBoolean() ? pick(cluster.sentinels) : server);
      case 8 -> split(either);
      case 9 -> clock(sentinel);
      case 10 -> {
        sentinel.fillDisk(true);
        yield new Fault("disk full", sentinel, () -> sentinel.fillDisk(false));
      }
      case 11 -> {
        network.slowDown(20 + random.nextInt(800));
        yield new Fault("slow network", either, () -> network.slowDown(3));
      }
      case 12 -> withoutData(server);
      case 13 -> {
        List.copyOf(either.sockets).forEach(Socket::close);
        yield new Fault("connections lost", either, () -> {});
      }
      case 14 -> misconfigured(server, pick(group.servers()));
      case 15 -> {
        network.failDns(true);
        yield new Fault("no names found", either, () -> network.failDns(false));
      }
      case 16 -> {
        failOverManually(group);
        yield new Fault("failover by hand", sentinel, () -> {});
      }
      default -> {
        server.busy = true;
        yield new Fault("busy script", server, () -> server.busy = false);
      }
    };
  }

  private <T> T pick(List<T> all) {
    return all.get(random.nextInt(all.size()));
  }

  private Fault killed(Machine target) {
    target.kill();
    return new Fault("killed", target, () -> restart(target));
  }

  private void restart(Machine target) {
    if (!target.isAlive() && cluster.byName && random.nextBoolean()) {
      network.assignAddress(target);
    }
    target.start();
  }

  /** Simulates an operator error: a replica is promoted or pointed at the wrong master. */
  private Fault misconfigured(SimulatedRedis server, SimulatedRedis other) {
    if (other == server) {
      server.replication.promote();
    } else if (!server.replication.isMaster()) {
      server.replication.follow(other.announcedHost(), other.port);
    }
    return new Fault("misled", server, () -> {});
  }

  /** Kills a server and simulates the loss of its disk, so that it later restarts empty. */
  private Fault withoutData(SimulatedRedis target) {
    target.kill();
    return new Fault("killed, its disk lost", target, target::startWithoutData);
  }

  private Fault crashAtCriticalPoint(SimulatedSentinel target) {
    crashPoint = pick(CRASH_POINTS);
    crashesLeft = 1;
    return new Fault("the next dies at " + crashPoint, target, () -> crashPoint = "");
  }

  /**
   * Called for every event of a Sentinel. Crashes that Sentinel if an injected fault is waiting for
   * this type of event.
   */
  void event(SimulatedSentinel target, String type) {
    if (crashesLeft > 0 && type.equals(crashPoint)) {
      crashesLeft--;
      network.trace(target, "killed");
      int killDelayMillis = random.nextInt(20);
      network.timeline.after(killDelayMillis + 1 + random.nextInt(1000), () -> restart(target));
      if (killDelayMillis % 2 == 0) {
        target.killHere();
      }
      network.timeline.after(killDelayMillis, target::kill);
    }
  }

  private Fault stopped(Machine target) {
    target.stop();
    return new Fault("stopped", target, target::resume);
  }

  private Fault isolated(Machine target) {
    return partition("isolated", target, List.of(target));
  }

  private Fault split(Machine target) {
    List<Machine> side = new ArrayList<>();
    for (Machine machine : network.machines()) {
      if (random.nextBoolean()) {
        side.add(machine);
      }
    }
    return partition("network split", target, side);
  }

  private Fault partition(String what, Machine target, List<Machine> side) {
    List<Fault> cuts = new ArrayList<>();
    for (Machine here : side) {
      for (Machine there : network.machines()) {
        if (!side.contains(there)) {
          cuts.add(cut(here, there));
          cuts.add(cut(there, here));
        }
      }
    }
    return new Fault(what, target, () -> cuts.forEach(cut -> cut.repair().run()));
  }

  private Fault cut(Machine from, Machine to) {
    network.cut(from, to);
    return new Fault("cut off from " + to.name, from, () -> network.heal(from, to));
  }

  private Fault clock(SimulatedSentinel target) {
    if (random.nextBoolean()) {
      target.setClockDrift((random.nextDouble() - 0.5) / 50);
      return new Fault("clock drifts", target, () -> target.setClockDrift(0));
    }
    long jump = random.nextLong(-200_000, 200_000);
    target.stepClock(jump);
    return new Fault("clock set by " + jump, target, () -> target.stepClock(-jump));
  }
}
