package dev.millrace.engine.sentinel.simulation;

import dev.millrace.engine.client.Reply;
import dev.millrace.engine.config.Mode;
import dev.millrace.engine.simulation.machine.Host;
import dev.millrace.engine.simulation.machine.Service;
import dev.millrace.engine.simulation.machine.World;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;

/**
 * A simulated deployment: three or five Sentinels that monitor one or two masters. Each master has
 * one to four replicas.
 */
final class Deployment {
  final Promises promises;
  final Writes writes = new Writes();
  final List<Service> sentinels = new ArrayList<>();
  final List<Group> groups = new ArrayList<>();

  /** Whether servers are addressed by host name, which allows their IP addresses to change. */
  final boolean byName;

  private final World world;
  private final int quorum;
  private final int downAfterMillis;
  private final int failoverTimeoutMillis;
  private int addressesGiven;

  Deployment(World world) {
    this.world = world;
    SplittableRandom random = world.random();
    byName = random.nextInt(4) == 0;
    int sentinelCount = random.nextInt(3) == 0 ? 5 : 3;
    quorum = sentinelCount / 2 + random.nextInt(2);
    downAfterMillis = 3000 + random.nextInt(3000);
    failoverTimeoutMillis = 5000 + random.nextInt(10000);
    int groupCount = random.nextInt(3) == 0 ? 2 : 1;
    for (int i = 1; i <= groupCount; i++) {
      addGroup("m" + i, 1 + random.nextInt(1 + random.nextInt(4)));
    }
    promises = new Promises(world, quorum, this::masterNameAt);
    for (int i = 1; i <= sentinelCount; i++) {
      sentinels.add(new Service(world, "sentinel-" + i, Mode.SENTINEL, configuration()));
      promises.watch(sentinels.getLast());
    }
  }

  private void addGroup(String name, int replicaCount) {
    boolean stale = world.random().nextInt(4) > 0;
    boolean log = world.random().nextBoolean();
    boolean needsPassword = world.random().nextInt(4) == 0;
    List<SimulatedRedis> servers = new ArrayList<>();
    for (int i = 0; i <= replicaCount; i++) {
      SimulatedRedis server = new SimulatedRedis(world, name + "-" + (char) ('a' + i), writes);
      server.announcesName = byName;
      server.servesStaleData = stale;
      server.needsPassword = needsPassword;
      server.appendOnly = log;
      servers.add(server);
    }
    groups.add(new Group(name, servers, new Writer(world, name, sentinels)));
  }

  private List<String> configuration() {
    List<String> lines = new ArrayList<>(List.of("databases 1"));
    if (byName) {
      lines.add("sentinel resolve-hostnames yes");
      lines.add("sentinel announce-hostnames yes");
    }
    for (Group group : groups) {
      SimulatedRedis master = group.servers().get(0);
      String name = group.name();
      lines.add(
          "sentinel monitor %s %s %s %s"
              .formatted(name, master.announcedHost(), Host.PORT, quorum));
      lines.add("sentinel down-after-milliseconds " + name + " " + downAfterMillis);
      lines.add("sentinel failover-timeout " + name + " " + failoverTimeoutMillis);
      if (master.needsPassword) {
        lines.add("sentinel auth-pass " + name + " " + SimulatedRedis.PASSWORD);
      }
    }
    return lines;
  }

  /** The group of the server with this name or address; empty for an unrelated server. */
  private String masterNameAt(String address) {
    for (Group group : groups) {
      for (SimulatedRedis server : group.servers()) {
        if (server.host.name().equals(address) || server.host.address().equals(address)) {
          return group.name();
        }
      }
    }
    return "";
  }

  List<Host> hosts() {
    List<Host> hosts = new ArrayList<>();
    sentinels.forEach(sentinel -> hosts.add(sentinel.host));
    for (Group group : groups) {
      group.servers().forEach(server -> hosts.add(server.host));
      hosts.add(group.writer().host);
    }
    return hosts;
  }

  String unusedAddress() {
    return "10.0.2." + ++addressesGiven;
  }

  void start() {
    for (Group group : groups) {
      SimulatedRedis master = group.servers().get(0);
      master.start();
      for (SimulatedRedis replica : group.servers().subList(1, group.servers().size())) {
        replica.startAsReplicaOf(master);
      }
      group.writer().start();
    }
    // A Sentinel that starts before the replicas have synced finds them only 10 s later.
    world.sleep(Duration.ofSeconds(3));
    for (Service sentinel : sentinels) {
      sentinel.start();
      world.sleep(Duration.ofMillis(world.random().nextInt(500)));
    }
  }

  /** Whether every Sentinel has discovered all other Sentinels and all servers. */
  boolean isDiscoveryComplete() {
    int others = 0;
    for (Group group : groups) {
      others += sentinels.size() - 1 + group.servers().size() - 1;
    }
    for (Service sentinel : sentinels) {
      String file = new String(sentinel.disk.read("etc", "millrace.conf"), StandardCharsets.UTF_8);
      if (file.lines().filter(line -> line.startsWith("sentinel known-")).count() < others) {
        return false;
      }
    }
    return true;
  }

  /** Returns whether all Sentinels report the same master, and that master is not {@code lost}. */
  boolean hasMasterOtherThan(SimulatedRedis lost, Group group) {
    for (SimulatedRedis server : group.servers()) {
      if (server != lost && server.replication.isMaster()) {
        return sentinels.stream()
            .allMatch(sentinel -> reportedMaster(sentinel, group).equals(server.announcedHost()));
      }
    }
    return false;
  }

  /**
   * Whether all Sentinels report the same master for each group, and all other servers replicate
   * from it.
   */
  boolean hasConverged() {
    for (Group group : groups) {
      SimulatedRedis master = group.soleMaster();
      if (master == null) {
        return false;
      }
      for (Service sentinel : sentinels) {
        if (!sentinel.isReady()
            || !master.announcedHost().equals(reportedMaster(sentinel, group))) {
          return false;
        }
      }
    }
    return true;
  }

  /** The master's host according to this Sentinel. */
  static String reportedMaster(Service sentinel, Group group) {
    Reply reply = sentinel.call("SENTINEL", "get-master-addr-by-name", group.name());
    return reply instanceof Reply.Items ? Link.words(reply).getFirst() : "";
  }

  @Override
  public String toString() {
    StringBuilder text = new StringBuilder();
    for (Group group : groups) {
      text.append(group.name()).append(" is");
      for (Service sentinel : sentinels) {
        text.append(' ').append(sentinel.isReady() ? reportedMaster(sentinel, group) : "-");
      }
      for (SimulatedRedis server : group.servers()) {
        text.append("; ").append(server);
      }
      text.append(". ");
    }
    return text.toString();
  }
}
