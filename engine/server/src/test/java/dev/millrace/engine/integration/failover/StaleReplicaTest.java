package dev.millrace.engine.integration.failover;

import static dev.millrace.engine.simulation.machine.SimulatedServer.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.integration.Followers;
import dev.millrace.engine.simulation.machine.Simulated;
import dev.millrace.engine.simulation.machine.SimulatedServer;
import dev.millrace.engine.testing.InProcessServer;
import dev.millrace.engine.testing.Peer;
import dev.millrace.engine.testing.RealRedis;
import dev.millrace.engine.testing.Traffic;
import dev.millrace.process.SlowLink;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongPredicate;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Checks that a replica with old data counts as stale, even while its master link is up. */
@Timeout(180)
@Tag("server")
class StaleReplicaTest {
  private static final long FAST = 1L << 32;
  private static final long SLOW = 20_000;
  private static final int GAP_BYTES = 4_000_000;
  private static final String AGE = "master_data_age_ms";

  private static InProcessServer replicaOf(int port, String... more) {
    List<String> all = new ArrayList<>(List.of("--replicaof", "127.0.0.1 " + port));
    all.addAll(List.of("--replica-max-staleness", "2", "--replica-serve-stale-data", "no"));
    all.addAll(List.of(more));
    return InProcessServer.start(all.toArray(String[]::new));
  }

  private static SimulatedServer replicaOf(SimulatedServer master) {
    return SimulatedServer.start(
        master.replicaOf(), "replica-max-staleness 2", "replica-serve-stale-data no");
  }

  private static void awaitField(SimulatedServer server, String field, LongPredicate condition) {
    eventually(() -> condition.test(server.infoNumber("replication", field)));
  }

  private static void awaitField(Peer server, String field, LongPredicate condition) {
    await()
        .atMost(Followers.TIMEOUT)
        .pollInterval(Duration.ofMillis(20))
        .until(() -> condition.test(server.infoNumber("replication", field)));
  }

  private static void awaitCurrent(Peer master, Peer replica) {
    Followers.awaitOffset(master, replica);
    awaitField(replica, AGE, age -> age >= 0 && age < 1500);
  }

  private static void awaitReply(Peer server, String prefix, Object... command) {
    await().atMost(Followers.TIMEOUT).until(() -> server.client().wire(command).startsWith(prefix));
  }

  @Simulated
  @Test
  void aLaggingReplicaAndItsSubReplicaAreStale() {
    try (SimulatedServer master =
            SimulatedServer.start("replica-max-staleness 2", "min-replicas-max-lag 2");
        SimulatedServer replica = replicaOf(master);
        SimulatedServer subReplica = replicaOf(replica)) {
      for (SimulatedServer each : List.of(replica, subReplica)) {
        each.awaitOffset(master);
        awaitField(each, AGE, age -> age >= 0 && age < 1500);
      }
      master.routeTo(replica).bandwidth(SLOW);
      Traffic.set(master.client(), "key", 4000, 1000, GAP_BYTES);
      master.client().text("CONFIG", "SET", "min-replicas-to-write", 1);
      eventually(() -> master.client().wire("SET", "a", 1).startsWith("-NOREPLICAS"));

      for (SimulatedServer stale : List.of(replica, subReplica)) {
        awaitField(stale, AGE, age -> age > 3000);
        assertThat(stale.client().wire("GET", "a")).startsWith("-MASTERDOWN");
        assertThat(stale.info("replication"))
            .containsEntry("master_link_status", "up")
            .containsEntry("master_data_stale", "1");
        assertThat(stale.infoNumber("replication", "master_link_down_since_seconds")).isPositive();
      }
      assertThat(master.info("replication")).containsEntry("min_slaves_good_slaves", "0");
      assertThat(master.client().wire("FAILOVER")).contains("is not ready", "FORCE");
      awaitField(replica, "master_catch_up_seconds", seconds -> seconds > 0);
      try (SimulatedServer late = replicaOf(replica)) {
        late.awaitLink();
        assertThat(late.client().wire("GET", "a")).startsWith("-MASTERDOWN");
      }

      master.routeTo(replica).bandwidth(Long.MAX_VALUE);
      eventually(() -> master.client().wire("SET", "a", 2).startsWith("+OK"));
      eventually(() -> subReplica.client().wire("GET", "a").startsWith("$1\r\n2"));
      awaitField(replica, "master_catch_up_seconds", seconds -> seconds == 0);
    }
  }

  @Test
  void theDataAgeSurvivesAReplicaRestart() {
    try (RealRedis master =
            RealRedis.start("--repl-diskless-sync-delay", "0", "--repl-backlog-size", "16mb");
        SlowLink link = SlowLink.to(master.port(), FAST);
        InProcessServer replica = replicaOf(link.port(), "--appendonly", "yes")) {
      master.client().text("SET", "price", "old");
      awaitCurrent(master, replica);
      link.failAfter(0);
      replica.stop();
      Traffic.set(master.port(), "key", 4000, 1000, GAP_BYTES);
      master.client().text("SET", "price", "new");

      replica.restart();
      awaitField(replica, "master_link_down_since_seconds", seconds -> seconds > 0);
      link.speed(SLOW);
      link.heal();
      Followers.awaitLink(replica);
      assertThat(replica.infoNumber("replication", AGE)).isGreaterThan(2000);
      assertThat(replica.client().wire("GET", "price")).startsWith("-MASTERDOWN");

      link.speed(FAST);
      awaitReply(replica, "$3\r\nnew", "GET", "price");
      assertThat(master.infoNumber("stats", "sync_full")).isEqualTo(1);
    }
  }

  @Test
  void aLowTransferRateLimitShouldNotDelayTheStartOfAResync() {
    try (InProcessServer master = InProcessServer.start("--repl-backlog-size", "16kb");
        InProcessServer replica = replicaOf(master.port(), "--appendonly", "yes")) {
      awaitCurrent(master, replica);
      long stopOffset = replica.offset();
      replica.stop();
      Traffic.set(master.port(), "key", 4000, 1000, 4 * GAP_BYTES);
      // Set a very low transfer rate. The master reads and verifies a segment before sending it. If
      // the rate limit also applied to this verification, the resync would not start for many
      // minutes.
      master.client().text("CONFIG", "SET", "repl-transfer-max-rate", 2000);

      replica.restart();

      awaitField(replica, "slave_repl_offset", offset -> offset > stopOffset + 1000);
      assertThat(master.infoNumber("stats", "sync_partial_ok")).isEqualTo(1);
    }
  }

  @Test
  void theDataAgeIsUnknownIfARedisMasterDeniesInfo() {
    try (RealRedis master = RealRedis.start("--repl-diskless-sync-delay", "0")) {
      master
          .client()
          .text("ACL", "SETUSER", "r", "on", ">p", "+ping", "+psync", "+replconf", "+info");
      try (InProcessServer replica =
          replicaOf(master.port(), "--masteruser", "r", "--masterauth", "p")) {
        awaitCurrent(master, replica);

        master.client().text("ACL", "SETUSER", "r", "-info");

        awaitField(replica, AGE, age -> age == -1);
        assertThat(replica.client().wire("GET", "a")).isEqualTo("$-1\r\n");
      }
    }
  }

  @Test
  void aReplicaOfMillraceShouldKnowItsLagWithoutPermissionToRunInfo() {
    try (InProcessServer master = InProcessServer.start()) {
      master.client().text("ACL", "SETUSER", "r", "on", ">p", "+ping", "+psync", "+replconf");
      try (InProcessServer replica =
          replicaOf(master.port(), "--masteruser", "r", "--masterauth", "p")) {
        master.client().text("SET", "a", 1);
        awaitCurrent(master, replica);

        awaitReply(replica, "$1\r\n1", "GET", "a");
      }
    }
  }

  @Test
  @Simulated
  void aDelayedReplicaIsNotTreatedAsStale() {
    SimulatedServer master = SimulatedServer.start();
    SimulatedServer replica =
        SimulatedServer.start(
            "replica-max-staleness 2", "replica-serve-stale-data no", "repl-apply-delay 3600");
    replica.follow(master);
    eventually(() -> replica.infoNumber("replication", AGE) >= 0);
    assertThat(replica.infoNumber("replication", AGE)).isLessThan(1500);
    master.client().text("SET", "a", 1);

    eventually(() -> replica.infoNumber("replication", AGE) > 4000);

    assertThat(replica.client().wire("GET", "a")).startsWith("$-1");
  }

  @Test
  void failoverSkipsAReplicaThatCannotAcceptWrites() {
    try (InProcessServer master = InProcessServer.start();
        InProcessServer small = replicaOf(master.port(), "--maxmemory", "1")) {
      master.client().text("SET", "a", 1);
      awaitCurrent(master, small);
      assertThat(small.infoField("replication", "replica_write_obstacle")).contains("maxmemory");
      String id = master.infoField("replication", "master_replid");
      assertThat(small.client().wire("PSYNC", id, master.offset() + 1, "FAILOVER"))
          .contains("cannot accept writes");

      try (InProcessServer eligible = replicaOf(master.port())) {
        awaitCurrent(master, eligible);
        awaitReply(
            master,
            "-ERR FAILOVER target replica is not ready",
            "FAILOVER",
            "TO",
            "127.0.0.1",
            small.port());
        assertThat(master.client().text("FAILOVER")).isEqualTo("OK");

        awaitReply(eligible, "+OK", "SET", "a", 2);
        assertThat(small.infoField("replication", "role")).isEqualTo("slave");
      }
    }
  }
}
