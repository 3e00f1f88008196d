package dev.millrace.engine.integration;

import static dev.millrace.engine.simulation.machine.SimulatedServer.eventually;
import static dev.millrace.engine.simulation.machine.SimulatedServer.sleepMillis;
import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.simulation.machine.SimulatedServer;
import dev.millrace.engine.testing.Traffic;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/** A simulated master with small segments, and a replica that has just gone away. */
public final class Outage {
  private static final List<String> SMALL =
      List.of("aof-segment-size 16kb", "repl-backlog-size 16kb", "repl-ping-replica-period 3600");

  public final SimulatedServer master;
  public final SimulatedServer away;

  /** The other servers that are named here are replicas from the start. */
  public Outage(SimulatedServer master, SimulatedServer... replicas) {
    this.master = master;
    away = node();
    write(master, 20);
    Stream.concat(Stream.of(away), Stream.of(replicas)).forEach(each -> each.follow(master));
    write(master, 20);
    away.awaitOffset(master);
    sleepMillis(2500);
    away.stop();
    eventually(() -> absent(master).containsKey(away.address()));
  }

  public static SimulatedServer node(String... directives) {
    return SimulatedServer.start(
        Stream.concat(SMALL.stream(), Stream.of(directives)).toArray(String[]::new));
  }

  public static void write(SimulatedServer master, int kilobytes) {
    for (int i = 0; i < kilobytes; i += 10) {
      Traffic.set(master.client(), "key" + master.offset() % 7, 10, 1000, 10_000);
    }
  }

  /** Writes a base, so that retention may delete all that precedes it. */
  public static void rewrite(SimulatedServer server) {
    server.client().text("BGREWRITEAOF");
    eventually(() -> server.infoNumber("persistence", "aof_rewrite_in_progress") == 0);
    sleepMillis(1500);
  }

  public static String field(SimulatedServer server, String name) {
    return server.infoField("replication", name);
  }

  /** The lines of the absent replicas, by their IP address. */
  public static Map<String, String> absent(SimulatedServer server) {
    Map<String, String> lines = new TreeMap<>();
    server
        .info("replication")
        .forEach((name, line) -> {
          if (name.matches("absent_replica\\d+")) {
            lines.put(line.substring("ip=".length(), line.indexOf(',')), line);
          }
        });
    return lines;
  }

  public static void awaitCoverage(SimulatedServer replica) {
    eventually(() -> field(replica, "log_covers_replicas").equals("1"));
  }

  public static void failOver(SimulatedServer from, SimulatedServer to) {
    to.awaitOffset(from);
    assertThat(from.client().text("FAILOVER", "TO", to.address(), to.port())).isEqualTo("OK");
    eventually(() -> field(to, "role").equals("master"));
    from.awaitOffset(to);
  }

  /** Brings the absent replica back, and returns the rule by which it was served. */
  public String returnTo(SimulatedServer server) {
    away.restart(server.replicaOf());
    away.awaitEqual(server);
    return field(server, "last_resync_result").replaceAll(".*rule=([^,]*),.*", "$1");
  }
}
