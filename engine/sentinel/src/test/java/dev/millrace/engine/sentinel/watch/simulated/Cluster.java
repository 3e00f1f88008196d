package dev.millrace.engine.sentinel.watch.simulated;

import dev.millrace.engine.client.Reply;
import dev.millrace.engine.simulation.Writes;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/**
 * A simulated deployment: three or five Sentinels that monitor one or two masters. Each master has
 * one to four replicas.
 */
final class Cluster {
  final Network network;
  final Writes writes = new Writes();
  final List<SimulatedSentinel> sentinels = new ArrayList<>();
  final List<Group> groups = new ArrayList<>();

  /** Whether servers are addressed by host name, which allows their IP addresses to change. */
  final boolean byName;

  final int quorum;
  private final int downAfterMillis;
  private final int failoverTimeoutMillis;

  Cluster(SplittableRandom random, Mistake injectedBug, SimulatedSentinel.Observer observer) {
    network = new Network(random, injectedBug);
    byName = random.nextInt(4) == 0;
    int sentinelCount = random.nextInt(3) == 0 ? 5 : 3;
    quorum = sentinelCount / 2 + random.nextInt(2);
    downAfterMillis = 3000 + random.nextInt(3000);
    failoverTimeoutMillis = 5000 + random.nextInt(10000);
    int groupCount = random.nextInt(3) == 0 ? 2 : 1;
    for (int i = 1; i <= groupCount; i++) {
      addGroup("m" + i, 1 + random.nextInt(1 + random.nextInt(4)));
    }
    for (int i = 1; i <= sentinelCount; i++) {
      sentinels.add(new SimulatedSentinel(network, "sentinel-" + i, configuration(), observer));
    }
  }

  private void addGroup(String name, int replicaCount) {
    boolean stale = network.random.nextInt(4) > 0;
    boolean log = network.random.nextBoolean();
    String password = network.random.nextInt(4) == 0 ? "secret" : null;
    List<SimulatedRedis> servers = new ArrayList<>();
    for (int i = 0; i <= replicaCount; i++) {
      SimulatedRedis server = new SimulatedRedis(network, name + "-" + (char) ('a' + i), writes);
      server.announcesName = byName;
      server.servesStaleData = stale;
      server.password = password;
      server.appendOnly = log;
      servers.add(server);
    }
    groups.add(new Group(name, servers, new Writer(network, name, sentinels)));
  }

  private List<List<String>> configuration() {
    List<List<String>> lines = new ArrayList<>();
    if (byName) {
      lines.add(List.of("resolve-hostnames", "yes"));
      lines.add(List.of("announce-hostnames", "yes"));
    }
    for (Group group : groups) {
      SimulatedRedis master = group.servers().get(0);
      String name = group.name();
      lines.add(
          List.of(
              "monitor",
              name,
              master.announcedHost(),
              Integer.toString(master.port),
              Integer.toString(quorum)));
      lines.add(List.of("down-after-milliseconds", name, Integer.toString(downAfterMillis)));
      lines.add(List.of("failover-timeout", name, Integer.toString(failoverTimeoutMillis)));
      if (master.password != null) {
        lines.add(List.of("auth-pass", name, master.password));
      }
    }
    return lines;
  }

  /**
   * Finds the server that has or once had this address, and returns the {@link Group} that it
   * belongs to. Returns null if there is no such server.
   */
  @Nullable Group groupAt(String address) {
    Machine machine = network.originalOwner(address);
    for (Group group : groups) {
      if (machine instanceof SimulatedRedis && group.servers().contains(machine)) {
        return group;
      }
    }
    return null;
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
    sentinels.forEach(Machine::start);
  }

  /** Whether every Sentinel has discovered all other Sentinels and all servers. */
  boolean isDiscoveryComplete() {
    int others = 0;
    for (Group group : groups) {
      others += sentinels.size() - 1 + group.servers().size() - 1;
    }
    for (SimulatedSentinel sentinel : sentinels) {
      long known =
          sentinel.sentinel().lines().stream()
              .filter(line -> line.get(0).startsWith("known-"))
              .count();
      if (known < others) {
        return false;
      }
    }
    return true;
  }

  /** Returns whether all Sentinels report the same master, and that master is not {@code lost}. */
  boolean hasMasterOtherThan(Machine lost, Group group) {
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
      for (SimulatedSentinel sentinel : sentinels) {
        if (!sentinel.isResponsive()
            || !master.announcedHost().equals(reportedMaster(sentinel, group))) {
          return false;
        }
      }
    }
    return true;
  }

  /** The master's host according to this Sentinel. */
  static String reportedMaster(SimulatedSentinel sentinel, Group group) {
    String[] host = {""};
    sentinel
        .sentinel()
        .handle(
            List.of("get-master-addr-by-name", group.name()),
            reply -> {
              if (reply instanceof Reply.Items items
                  && items.all().get(0) instanceof Reply.Text text) {
                host[0] = text.text();
              }
            });
    return host[0];
  }

  @Override
  public String toString() {
    StringBuilder text = new StringBuilder();
    for (Group group : groups) {
      text.append(group.name()).append(" is");
      for (SimulatedSentinel sentinel : sentinels) {
        text.append(' ').append(sentinel.isResponsive() ? reportedMaster(sentinel, group) : "-");
      }
      for (SimulatedRedis server : group.servers()) {
        text.append("; ").append(server);
      }
      text.append(". ");
    }
    return text.toString();
  }
}
