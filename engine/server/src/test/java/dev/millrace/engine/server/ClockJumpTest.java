package dev.millrace.engine.server;

import static dev.millrace.engine.simulation.machine.SimulatedServer.sleepMillis;
import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.aof.format.TimeSearch.Crossing;
import dev.millrace.engine.recovery.WriteTimesFile;
import dev.millrace.engine.simulation.machine.Simulated;
import dev.millrace.engine.simulation.machine.SimulatedServer;
import dev.millrace.engine.testing.RespClient;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Durations follow the monotonic clock, and stored times the wall clock. */
@Tag("slow")
class ClockJumpTest {
  private static void jump(SimulatedServer server, int hours) {
    server.host.jumpClock(Duration.ofHours(hours));
  }

  private static SimulatedServer replicaOf(SimulatedServer master, String... directives) {
    SimulatedServer replica = SimulatedServer.start(directives);
    replica.follow(master);
    sleepMillis(2000);
    return replica;
  }

  private static RespClient silentReplicaOf(SimulatedServer master) {
    RespClient replica = master.connect();
    replica.text("REPLCONF", "listening-port", 7000);
    replica.text("PSYNC", master.infoField("replication", "master_replid"), master.offset() + 1);
    return replica;
  }

  /** Fills some segments, and takes a base after them. */
  private static void outdateSegments(SimulatedServer server) {
    for (int i = 0; i < 8; i++) {
      server.client().text("SET", "k", "v".repeat(300_000));
    }
    server.client().text("BGREWRITEAOF");
    sleepMillis(2000);
  }

  private static long firstByte(SimulatedServer server) {
    return server.infoNumber("replication", "log_first_byte_offset");
  }

  @ParameterizedTest
  @ValueSource(ints = {-2, 2})
  @Simulated
  void aMasterShouldDropASilentReplicaAfterTheTimeout(int hours) {
    SimulatedServer master =
        SimulatedServer.start("repl-timeout 10", "appendonly yes", "min-replicas-to-write 1");
    var _ = silentReplicaOf(master);
    sleepMillis(3000);
    jump(master, hours);
    sleepMillis(4000);
    assertThat(master.client().text("SET", "k", "v")).isEqualTo("OK");
    sleepMillis(6000);
    assertThat(master.infoNumber("replication", "connected_slaves")).isZero();
  }

  @ParameterizedTest
  @ValueSource(ints = {-2, 2})
  @Simulated
  void anAbsentReplicaShouldKeepItsGraceAndItsAge(int hours) {
    SimulatedServer master =
        SimulatedServer.start(
            "appendonly yes",
            "aof-segment-size 256kb",
            "aof-retention-size 1mb",
            "aof-retention-grace 20");
    try (RespClient _ = silentReplicaOf(master)) {
      outdateSegments(master);
    }
    sleepMillis(500);
    jump(master, hours);
    sleepMillis(10_000);
    assertThat(master.infoField("replication", "absent_replica0"))
        .doesNotContain("state=lost")
        .containsPattern("absent_seconds=1\\d,");
    sleepMillis(12_000);
    master.stop();
    master.restart();
    assertThat(master.infoField("replication", "absent_replica0"))
        .contains("state=lost")
        .containsPattern("absent_seconds=2\\d,");
  }

  @ParameterizedTest
  @ValueSource(ints = {-2, 2})
  @Simulated
  void segmentsShouldBeKeptForTheRetentionTime(int hours) {
    SimulatedServer server =
        SimulatedServer.start("appendonly yes", "aof-segment-size 256kb", "aof-retention-time 20");
    long first = firstByte(server);
    outdateSegments(server);
    jump(server, hours);
    sleepMillis(10_000);
    assertThat(firstByte(server)).isEqualTo(first);
    sleepMillis(15_000);
    assertThat(firstByte(server)).isGreaterThan(first);
  }

  @ParameterizedTest
  @ValueSource(ints = {-2, 2})
  @Simulated
  void aDelayedReplicaShouldApplyAWriteAfterItsDelay(int hours) {
    SimulatedServer master = SimulatedServer.start();
    SimulatedServer replica = replicaOf(master, "appendonly yes", "repl-apply-delay 10");
    master.client().text("SET", "k", "v");
    sleepMillis(1000);
    jump(replica, hours);
    sleepMillis(8000);
    assertThat(replica.client().text("EXISTS", "k")).isEqualTo("0");
    sleepMillis(2000);
    assertThat(replica.client().text("EXISTS", "k")).isEqualTo("1");
  }

  @ParameterizedTest
  @ValueSource(ints = {-2, 2})
  @Simulated
  void aDelayShouldSurviveARestartAfterTheClockWasWrong(int hours) {
    SimulatedServer master = SimulatedServer.start();
    SimulatedServer replica = replicaOf(master, "appendonly yes", "repl-apply-delay 20");
    jump(replica, hours);
    master.client().text("SET", "meanwhile", "v");
    sleepMillis(3000);
    jump(replica, -hours);
    master.client().text("SET", "k", "v");
    sleepMillis(10_000);
    replica.stop();
    replica.restart(master.replicaOf());
    sleepMillis(7000);
    assertThat(replica.client().text("EXISTS", "k")).isEqualTo("0");
    sleepMillis(6000);
    assertThat(replica.client().text("EXISTS", "k")).isEqualTo("1");
  }

  @ParameterizedTest
  @ValueSource(ints = {-2, 2})
  @Simulated
  void clientsShouldWaitAsLongAsTheyAskedFor(int hours) {
    SimulatedServer server = SimulatedServer.start("timeout 60");
    List<RespClient> clients = List.of(server.connect(), server.connect(), server.connect());
    clients.get(0).send("BLPOP", "list", 5);
    clients.get(1).send("WAIT", 1, 5000);
    sleepMillis(100);
    server.client().text("CLIENT", "PAUSE", 5000, "WRITE");
    clients.get(2).send("SET", "k", "v");
    jump(server, hours);
    sleepMillis(4000);
    assertThat(clients).noneMatch(RespClient::hasInput);
    sleepMillis(2000);
    assertThat(clients).allMatch(RespClient::hasInput);
    assertThat(server.client().text("CLIENT", "INFO")).contains(" age=6 ");
  }

  @ParameterizedTest
  @ValueSource(ints = {-2, 2})
  @Simulated
  void aSavePointShouldBeDueAfterItsSeconds(int hours) {
    SimulatedServer server = SimulatedServer.start("appendonly no", "save 5 1");
    server.client().text("SET", "k", "v");
    jump(server, hours);
    sleepMillis(3000);
    assertThat(server.infoNumber("persistence", "rdb_changes_since_last_save")).isOne();
    sleepMillis(6000);
    assertThat(server.infoNumber("persistence", "rdb_changes_since_last_save")).isZero();
  }

  @ParameterizedTest
  @ValueSource(ints = {-2, 2})
  @Simulated
  void storedTimesShouldFollowTheWallClock(int hours) {
    SimulatedServer server = SimulatedServer.start("slowlog-log-slower-than 0");
    RespClient client = server.client();
    jump(server, hours);
    long from = server.host.currentTimeMillis() / 1000;
    client.text("SET", "k", "v", "EX", 100);
    client.text("SAVE");
    List<?> slow =
        (List<?>) ((List<?>) Objects.requireNonNull(client.call("SLOWLOG", "GET"))).getFirst();
    assertThat(
            List.of(
                Long.parseLong(client.text("EXPIRETIME", "k")) - 100,
                Long.parseLong(client.text("XADD", "s", "*", "f", "v").replace("-0", "")) / 1000,
                Long.parseLong(client.text("LASTSAVE")),
                (Long) slow.get(1),
                server.infoNumber("server", "server_time_usec") / 1_000_000))
        .allSatisfy(second -> assertThat(second).isBetween(from, from + 2));
  }

  @Test
  @Simulated
  void aJumpShouldBeRecordedEvenIfNothingIsWrittenAroundIt() throws IOException {
    SimulatedServer server = SimulatedServer.start("appendonly yes");
    server.client().text("SET", "k", 1);
    sleepMillis(30_000);
    server.host.jumpClock(Duration.ofSeconds(20));
    sleepMillis(1500);
    server.client().text("SET", "k", 2);
    long offset = server.offset();
    server.host.jumpClock(Duration.ofSeconds(-20));
    sleepMillis(5000);
    long target = server.host.currentTimeMillis();
    sleepMillis(30_000);
    server.client().text("DEL", "k");
    server.stop();
    assertThat(
            new WriteTimesFile(server.directory().resolve("appendonlydir"))
                .crossings(target, server.host.currentTimeMillis()))
        .extracting(Crossing::offset)
        .containsExactly(offset);
  }
}
