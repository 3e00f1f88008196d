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

  private static final List<String> WORST_MOMENTS =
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
  private String moment = "";
  private int deaths;

  Faults(Cluster cluster) {
    this.cluster = cluster;
    this.network = cluster.network;
    this.random = network.random;
  }

  /** Injects a random fault now, and repairs it within {@code withinMillis}. */
  void strike(long withinMillis) {
    begin(any(), withinMillis);
  }

  /** Sends SENTINEL FAILOVER to a random Sentinel. */
  void replaceMaster(Group group) {
    SimulatedSentinel sentinel = one(cluster.sentinels);
    network.tell(sentinel, "--- told to replace " + group.name());
    new Caller(network, sentinel).send("SENTINEL FAILOVER " + group.name());
  }

  /** Lets one replica fall behind for a while. */
  void slowReplicaDown(Group group) {
    begin(cut(group.servers().get(0), group.servers().getLast()), 15_000);
  }

  /** Restarts the master too quickly to trigger a failover. */
  void restartMaster(Group group) {
    begin(killed(group.servers().get(0)), 1500);
  }

  /**
   * Kills the master and slows the network, so that several Sentinels run for election. Crashes
   * some Sentinels right after they vote.
   */
  void disturbElection(Group group, long withinMillis) {
    network.slowDown(1000);
    begin(new Fault("slow network", group.writer(), () -> network.slowDown(3)), withinMillis);
    begin(killed(group.servers().get(0)), withinMillis);
    moment = VOTE_GIVEN;
    deaths = 1 + random.nextInt(4);
  }

  /** Kills, suspends, isolates or powers off one server of a group, usually the master. */
  Fault loseServer(Group group) {
    List<SimulatedRedis> servers = group.servers();
    SimulatedRedis server = random.nextInt(4) == 0 ? one(servers) : servers.get(0);
    Fault fault =
        switch (random.nextInt(4)) {
          case 0 -> killed(server);
          case 1 -> stopped(server);
          case 2 -> isolated(server);
          default -> {
            Fault isolated = isolated(server);
            server.kill();
            yield new Fault(
                "power off",
                server,
                () -> {
                  isolated.mended().run();
                  startAgain(server);
                });
          }
        };
    network.tell(server, "--- " + fault.what());
    return fault;
  }

  private void begin(Fault fault, long withinMillis) {
    network.tell(fault.who(), "--- " + fault.what());
    network.timeline.after(random.nextLong(withinMillis), () -> mend(fault));
  }

  void mend(Fault fault) {
    network.tell(fault.who(), "--- no longer " + fault.what());
    fault.mended().run();
  }

  private Fault any() {
    SimulatedSentinel sentinel = one(cluster.sentinels);
    Group group = one(cluster.groups);
    SimulatedRedis server = one(group.servers());
    Machine either = random.nextBoolean() ? sentinel : server;
    return switch (random.nextInt(18)) {
      case 0, 1 -> killed(either);
      case 2 -> killedAtWorstMoment(sentinel);
      case 3, 4 -> stopped(either);
      case 5, 6 -> isolated(either);
      case 7 -> cut(either, random.nextBoolean() ? one(cluster.sentinels) : server);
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
      case 14 -> misled(server, one(group.servers()));
      case 15 -> {
        network.failNames(true);
        yield new Fault("no names found", either, () -> network.failNames(false));
      }
      case 16 -> {
        replaceMaster(group);
        yield new Fault("failover by hand", sentinel, () -> {});
      }
      default -> {
        server.busy = true;
        yield new Fault("busy script", server, () -> server.busy = false);
      }
    };
  }

  private <T> T one(List<T> all) {
    return all.get(random.nextInt(all.size()));
  }

  private Fault killed(Machine who) {
    who.kill();
    return new Fault("killed", who, () -> startAgain(who));
  }

  private void startAgain(Machine who) {
    if (!who.runs() && cluster.byName && random.nextBoolean()) {
      network.giveAddress(who);
    }
    who.start();
  }

  /** Simulates an operator error: a replica is promoted or pointed at the wrong master. */
  private Fault misled(SimulatedRedis server, SimulatedRedis other) {
    if (other == server) {
      server.replication.promote();
    } else if (!server.replication.isMaster()) {
      server.replication.follow(other.announcedHost(), other.port);
    }
    return new Fault("misled", server, () -> {});
  }

  /** Kills a server and simulates the loss of its disk, so that it later restarts empty. */
  private Fault withoutData(SimulatedRedis who) {
    who.kill();
    return new Fault("killed, its disk lost", who, who::startWithoutData);
  }

  private Fault killedAtWorstMoment(SimulatedSentinel who) {
    moment = one(WORST_MOMENTS);
    deaths = 1;
    return new Fault("the next dies at " + moment, who, () -> moment = "");
  }

  /**
   * Called for every event of a Sentinel. Crashes that Sentinel if an injected fault is waiting for
   * this type of event.
   */
  void event(SimulatedSentinel who, String type) {
    if (deaths > 0 && type.equals(moment)) {
      deaths--;
      network.tell(who, "killed");
      int deadMillis = random.nextInt(20);
      network.timeline.after(deadMillis + 1 + random.nextInt(1000), () -> startAgain(who));
      if (deadMillis % 2 == 0) {
        who.killHere();
      }
      network.timeline.after(deadMillis, who::kill);
    }
  }

  private Fault stopped(Machine who) {
    who.stop();
    return new Fault("stopped", who, who::goOn);
  }

  private Fault isolated(Machine who) {
    return partition("isolated", who, List.of(who));
  }

  private Fault split(Machine who) {
    List<Machine> side = new ArrayList<>();
    for (Machine machine : network.machines()) {
      if (random.nextBoolean()) {
        side.add(machine);
      }
    }
    return partition("network split", who, side);
  }

  private Fault partition(String what, Machine who, List<Machine> side) {
    List<Fault> cuts = new ArrayList<>();
    for (Machine here : side) {
      for (Machine there : network.machines()) {
        if (!side.contains(there)) {
          cuts.add(cut(here, there));
          cuts.add(cut(there, here));
        }
      }
    }
    return new Fault(what, who, () -> cuts.forEach(cut -> cut.mended().run()));
  }

  private Fault cut(Machine from, Machine to) {
    network.cut(from, to);
    return new Fault("cut off from " + to.name, from, () -> network.mend(from, to));
  }

  private Fault clock(SimulatedSentinel who) {
    if (random.nextBoolean()) {
      who.letClockDrift((random.nextDouble() - 0.5) / 50);
      return new Fault("clock drifts", who, () -> who.letClockDrift(0));
    }
    long jump = random.nextLong(-200_000, 200_000);
    who.setClock(jump);
    return new Fault("clock set by " + jump, who, () -> who.setClock(-jump));
  }
}
