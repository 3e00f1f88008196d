package dev.millrace.engine.integration.failover;

import static dev.millrace.engine.simulation.machine.SimulatedServer.eventually;
import static dev.millrace.engine.simulation.machine.SimulatedServer.sleepMillis;
import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.simulation.machine.Simulated;
import dev.millrace.engine.simulation.machine.SimulatedServer;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks that a replica's safeguards hold, and cause no outage of their own. */
@Tag("slow")
class ReplicaSafeguardsTest {
  private static final int MB = 1 << 20;

  private static SimulatedServer replicaOf(SimulatedServer master, String... directives) {
    SimulatedServer replica = SimulatedServer.start(directives);
    replica.follow(master);
    return replica;
  }

  private static void awaitSync(SimulatedServer master, SimulatedServer replica) {
    eventually(() ->
        replica.offset() == master.offset()
            && replica
                .infoField("replication", "master_replid")
                .equals(master.infoField("replication", "master_replid")));
  }

  /** Replaces the master's history, and its dataset by one of this size. */
  private static void becomeUnrelated(SimulatedServer master, int bytes) {
    master.client().text("MULTI");
    master.client().text("DEBUG", "CHANGE-REPL-ID");
    master.client().text("CLIENT", "KILL", "TYPE", "replica");
    master.client().text("FLUSHALL");
    master.client().text("SETRANGE", "k", bytes, "x");
    master.client().text("EXEC");
  }

  private static List<Long> savedMegabytes(SimulatedServer server) {
    return server.disk.list("data").entrySet().stream()
        .filter(file -> file.getKey().startsWith("replaced-"))
        .map(file -> file.getValue().bytes() / MB)
        .toList();
  }

  /** A replica that has saved datasets of 4, 3 and 1 MB, in that order. */
  private static SimulatedServer withSavedDatasets(SimulatedServer master, String persistence) {
    SimulatedServer replica = replicaOf(master, persistence, "rdbcompression no");
    for (int megabytes : new int[] {4, 3, 1, 0}) {
      becomeUnrelated(master, megabytes * MB);
      awaitSync(master, replica);
      sleepMillis(1000);
    }
    assertThat(savedMegabytes(replica)).containsExactlyInAnyOrder(4L, 3L, 1L);
    return replica;
  }

  @ParameterizedTest
  @ValueSource(ints = {-1, 1})
  @Simulated
  void aClockJumpShouldNotChangeTheDurationsThatSentinelsRead(int hours) {
    SimulatedServer master = SimulatedServer.start();
    SimulatedServer replica = replicaOf(master, "replica-max-staleness 0");
    awaitSync(master, replica);
    sleepMillis(5_000);
    master.kill();
    sleepMillis(1_000);
    replica.host.jumpClock(Duration.ofHours(hours));
    sleepMillis(1_100);

    assertThat(
            List.of(
                replica.infoNumber("server", "uptime_in_seconds"),
                replica.infoNumber("replication", "master_link_down_since_seconds")))
        .containsExactly(7L, 2L);
  }

  @ParameterizedTest
  @ValueSource(ints = {-1, 1})
  @Simulated
  void aClockJumpShouldNotChangeHowLongAReplicaWaitsForAFailover(int hours) {
    SimulatedServer master = SimulatedServer.start();
    master.client().text("SET", "old", 1);
    SimulatedServer replica = replicaOf(master);
    awaitSync(master, replica);
    replica.client().text("MILLRACE", "GUARD", 30_000);
    becomeUnrelated(master, 0);
    sleepMillis(3_000);
    replica.host.jumpClock(Duration.ofHours(hours));

    sleepMillis(25_000);
    assertThat(replica.client().text("EXISTS", "old")).isEqualTo("1");
    sleepMillis(25_000);
    assertThat(replica.client().text("EXISTS", "old")).isEqualTo("0");
  }

  @Test
  @Simulated
  void aReplicaShouldWaitForAFailoverEachTimeItsMasterLosesItsData() {
    SimulatedServer master = SimulatedServer.start();
    SimulatedServer replica = replicaOf(master);
    replica.client().text("MILLRACE", "GUARD", 5_000);
    for (int loss = 1; loss <= 2; loss++) {
      master.client().text("MSET", "a", 1, "b", 2, "c", 3);
      awaitSync(master, replica);
      becomeUnrelated(master, 0);
      sleepMillis(4_000);
      assertThat(replica.client().text("EXISTS", "a")).as("loss %d", loss).isEqualTo("1");
      awaitSync(master, replica);
    }
  }

  @Test
  @Simulated
  void aSavedDatasetGivesWayToTheAof() {
    SimulatedServer master = SimulatedServer.start();
    SimulatedServer replica = withSavedDatasets(master, "appendonly yes");
    replica.disk.fillUpTo(0);
    master.client().text("SET", "more", "x".repeat(100_000));
    eventually(() -> replica.infoNumber("everything", "log_durable_offset") == master.offset());
    assertThat(savedMegabytes(replica)).containsExactlyInAnyOrder(4L, 1L);
    assertThat(replica.log()).contains("Deleted /data/replaced-");
  }

  @Test
  @Simulated
  void aFullSyncWaitsForSpaceOnceOnlyTheLargestAndNewestDatasetsAreLeft() {
    SimulatedServer master = SimulatedServer.start("rdbcompression no");
    SimulatedServer replica = withSavedDatasets(master, "appendonly yes");
    master.client().text("FLUSHALL");
    awaitSync(master, replica);
    long syncs = master.infoNumber("stats", "sync_full");
    replica.disk.fillUpTo(2 * MB);
    becomeUnrelated(master, 8 * MB);
    sleepMillis(20_000);
    assertThat(savedMegabytes(replica)).containsExactlyInAnyOrder(4L, 1L);
    assertThat(master.infoNumber("stats", "sync_full")).isEqualTo(syncs + 1);
    assertThat(replica.infoField("replication", "master_link_down_reason"))
        .contains("not enough disk space", "/data/replaced-");
    replica.disk.freeForeignSpace();
    awaitSync(master, replica);
  }

  @ParameterizedTest
  @ValueSource(strings = {"appendonly yes", "appendonly no"})
  @Simulated
  void aSavedDatasetGivesWayToTheNextOne(String persistence) {
    SimulatedServer master = SimulatedServer.start();
    SimulatedServer replica = withSavedDatasets(master, persistence);
    master.client().text("SETRANGE", "k", 2 * MB, "x");
    awaitSync(master, replica);
    replica.disk.fillUpTo(MB);
    becomeUnrelated(master, 0);
    awaitSync(master, replica);
    assertThat(savedMegabytes(replica)).containsExactlyInAnyOrder(4L, 1L, 2L);
  }

  @Test
  @Simulated
  void aServerWithoutPersistenceSavesNoDataset() {
    SimulatedServer replica = SimulatedServer.start("appendonly no", "save \"\"");
    replica.client().text("SET", "secret", 1);
    replica.follow(SimulatedServer.start());
    assertThat(savedMegabytes(replica)).isEmpty();
  }

  @Test
  @Simulated
  void theReplicaOfAPausedMasterStaysCurrent() {
    SimulatedServer master = SimulatedServer.start();
    SimulatedServer replica = replicaOf(master);
    master.client().text("CLIENT", "PAUSE", 20_000);
    sleepMillis(5000);
    assertThat(replica.infoNumber("replication", "master_data_age_ms")).isBetween(0L, 2000L);
  }

  @Test
  @Simulated
  void aPartitionedReplicaBecomesStaleEvenIfItsAgeWasUnknown() {
    SimulatedServer master = SimulatedServer.start();
    SimulatedServer replica =
        replicaOf(master, "replica-serve-stale-data no", "replica-max-staleness 3");
    sleepMillis(1000);
    master.client().text("CONFIG", "SET", "maxclients", 2);
    master.client().text("CLIENT", "KILL", "TYPE", "normal");
    eventually(() -> replica.infoNumber("replication", "master_data_age_ms") == -1);
    sleepMillis(5000);
    assertThat(replica.client().wire("GET", "k")).startsWith("$-1");
    replica.routeTo(master).stall();
    sleepMillis(17_000);
    assertThat(replica.client().wire("GET", "k")).startsWith("-MASTERDOWN This replica lags");
  }

  @Test
  @Simulated
  void aReplicaThatEvictedKeysIsPromotedAndKeepsItsWrites() {
    SimulatedServer master = SimulatedServer.start();
    SimulatedServer replica =
        replicaOf(
            master,
            "appendonly yes",
            "replica-ignore-maxmemory no",
            "maxmemory-policy allkeys-lru");
    master.client().text("MSET", "count", 100, "old", 1);
    awaitSync(master, replica);
    replica.client().text("CONFIG", "SET", "maxmemory", 1);
    eventually(() -> replica.infoNumber("stats", "evicted_keys") == 2);
    replica.client().text("CONFIG", "SET", "maxmemory", 0);
    master.client().text("RENAME", "old", "new");
    awaitSync(master, replica);
    assertThat(replica.infoNumber("replication", "slave_priority")).isEqualTo(100);
    replica.client().text("REPLICAOF", "NO", "ONE");
    assertThat(replica.client().wire("INCR", "count")).startsWith(":1\r");
    replica.stop();
    replica.restart();
    assertThat(replica.client().text("GET", "count")).isEqualTo("1");
  }
}
