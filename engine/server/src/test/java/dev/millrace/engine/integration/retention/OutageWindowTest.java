package dev.millrace.engine.integration.retention;

import static dev.millrace.engine.simulation.machine.SimulatedServer.eventually;
import static dev.millrace.engine.simulation.machine.SimulatedServer.sleepMillis;
import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.simulation.machine.Simulated;
import dev.millrace.engine.simulation.machine.SimulatedServer;
import dev.millrace.engine.testing.Traffic;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests the INFO fields that tell how long a replica could stay away. All times are simulated. */
@Tag("slow")
@Timeout(120)
class OutageWindowTest {
  private static long age(SimulatedServer server) {
    return server.infoNumber("replication", "log_first_byte_age_seconds");
  }

  private static long retention(SimulatedServer server) {
    return server.infoNumber("replication", "log_retention_seconds");
  }

  private static long peak(SimulatedServer server, String outage) {
    String peaks = "," + server.infoField("replication", "log_peak_write_bytes");
    return Long.parseLong(peaks.replaceFirst(".*," + outage + "=(\\d+).*", "$1"));
  }

  /** Overwrites one key at 10 KB/s. */
  private static void write(SimulatedServer master, int seconds) {
    for (int i = 0; i < seconds; i++) {
      master.client().text("SET", "key", "v".repeat(10_000));
      sleepMillis(1000);
    }
  }

  private static void rewrite(SimulatedServer server) {
    server.client().text("BGREWRITEAOF");
    sleepMillis(1000);
    eventually(() -> server.infoNumber("persistence", "aof_rewrite_in_progress") == 0);
  }

  @Test
  @Simulated
  void theAgeShouldCountFromTheFirstWriteAndSurviveARestart() {
    SimulatedServer master = SimulatedServer.start();
    sleepMillis(20_000);
    assertThat(age(master)).isZero();
    assertThat(retention(master)).isEqualTo(-1);

    write(master, 30);
    assertThat(age(master)).isBetween(29L, 31L);

    master.stop();
    sleepMillis(10_000);
    master.restart();
    sleepMillis(1000);
    assertThat(age(master)).isBetween(40L, 45L);
    assertThat(retention(master)).as("loading the AOF is not a write").isGreaterThan(90_000);
  }

  @Test
  @Simulated
  void theAgeShouldNotCountWritesWhoseReplicationIdIsLost() throws IOException {
    SimulatedServer master = SimulatedServer.start();
    write(master, 30);
    master.stop();
    // As in a restored directory, which has the times and no other part of the ledger.
    Path ledger = master.logDirectory().resolve("ledger");
    byte[] times = Files.readAllBytes(ledger.resolve("times"));
    try (Stream<Path> files = Files.walk(ledger)) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        Files.delete(file);
      }
    }
    Files.write(ledger.resolve("times"), times);
    master.restart();
    sleepMillis(1000);
    assertThat(age(master)).isZero();

    write(master, 10);
    master.stop();
    master.restart();
    sleepMillis(1000);
    assertThat(age(master)).isBetween(10L, 13L);
  }

  @Test
  @Simulated
  void theAgeShouldNotCountWritesThatAreTooCostlyToSend() {
    SimulatedServer master = SimulatedServer.start();
    Traffic.set(master.client(), "data", 100, 1000, 100_000);
    rewrite(master);
    write(master, 60);
    master.client().text("CONFIG", "SET", "repl-log-max-gap-percent", 100);
    sleepMillis(1000);
    assertThat(age(master)).isBetween(8L, 20L);

    master.client().text("CONFIG", "SET", "repl-log-max-gap-percent", 0);
    sleepMillis(1000);
    assertThat(age(master)).isGreaterThan(60);
  }

  @Test
  @Simulated
  void theAgeShouldFallWhenAnIdleServerDeletesSegments() {
    SimulatedServer master = SimulatedServer.start();
    write(master, 30);
    rewrite(master);
    write(master, 10);
    assertThat(age(master)).isGreaterThanOrEqualTo(40);

    master.client().text("CONFIG", "SET", "aof-retention-size", 1);
    eventually(() -> master.infoNumber("replication", "log_first_byte_offset") > 1);
    sleepMillis(1000);

    assertThat(age(master)).isBetween(10L, 15L);
  }

  @Test
  @Simulated
  void aReplicaShouldReportItsOwnAofAlsoAfterItsPromotion() {
    SimulatedServer master = SimulatedServer.start("aof-retention-size 10mb");
    SimulatedServer replica = SimulatedServer.start("aof-retention-size 1mb");
    Traffic.set(master.client(), "key", 1, 1000, 2_000_000);
    write(replica, 5);
    write(master, 65);
    replica.follow(master);
    write(master, 20);

    assertThat(age(master)).isGreaterThan(85);
    assertThat(age(replica)).isBetween(18L, 22L);
    assertThat(retention(master)).as("3 MB in 90 s").isBetween(270L, 330L);
    assertThat(retention(replica)).as("the full sync is not a write").isBetween(330L, 420L);

    replica.client().text("REPLICAOF", "NO", "ONE");
    write(replica, 5);
    assertThat(age(replica)).isBetween(23L, 27L);
  }

  @Test
  @Simulated
  void aBurstShouldDecideTheForecastAlsoAfterACrashAndARestart() {
    SimulatedServer master = SimulatedServer.start("aof-retention-size 1mb");
    Traffic.set(master.client(), "key", 1, 1000, 2_000_000);
    rewrite(master);
    sleepMillis(180_000);
    assertThat(retention(master)).isBetween(0L, 60L);

    master.kill();
    master.restart();
    assertThat(retention(master)).isBetween(0L, 60L);

    master.client().text("SET", "key", "v".repeat(500_000));
    master.stop();
    sleepMillis(300_000);
    master.restart();
    sleepMillis(1000);
    assertThat(retention(master)).isBetween(0L, 60L);
    assertThat(peak(master, "5m")).isBetween(2_500_000L, 2_700_000L);
  }

  @Test
  @Simulated
  void aCorruptHistoryShouldNotStopAStart() throws IOException {
    SimulatedServer master = SimulatedServer.start();
    write(master, 1);
    master.stop();
    Files.writeString(master.directory().resolve("appendonlydir.writes"), "garbage");
    master.restart();

    assertThat(retention(master)).isEqualTo(-1);
    assertThat(master.log()).contains("Ignoring /data/appendonlydir.writes");
  }

  @Test
  @Simulated
  void aCatchUpShouldNotCountAsABurst() {
    SimulatedServer master = SimulatedServer.start();
    SimulatedServer replica = SimulatedServer.start("aof-retention-size 2mb");
    replica.follow(master);
    write(master, 5);
    replica.stop();
    write(master, 400);
    replica.restart(master.replicaOf());
    replica.awaitOffset(master);
    write(master, 5);

    assertThat(master.infoNumber("stats", "sync_full")).isLessThanOrEqualTo(1);
    assertThat(retention(replica)).as("2 MB at 10 KB/s").isBetween(150L, 230L);
  }

  @Test
  @Simulated
  void theLowestLimitShouldDecideWhatTheRetentionCovers() throws IOException {
    SimulatedServer master = SimulatedServer.startWithDisk(40 << 20);
    Traffic.set(master.client(), "data", 1000, 1000, 1_000_000);
    rewrite(master);
    // Forget the import, to have a steady rate.
    master.stop();
    Files.delete(master.directory().resolve("appendonlydir.writes"));
    master.restart();
    write(master, 65);
    assertThat(retention(master)).as("half of the free space").isBetween(1000L, 2100L);

    record Limit(String directive, String value, long seconds) {}
    for (Limit limit :
        List.of(
            new Limit("aof-retention-size", "4000000", 300),
            new Limit("repl-log-max-gap-percent", "200", 200),
            new Limit("aof-retention-time", "100", 100))) {
      master.client().text("CONFIG", "SET", limit.directive, limit.value);
      write(master, 1);
      assertThat(retention(master))
          .as(limit.directive)
          .isBetween(limit.seconds * 85 / 100, limit.seconds * 115 / 100);
    }
    sleepMillis(65_000);
    assertThat(retention(master)).as("the time limit needs no writes").isEqualTo(100);
  }

  @Test
  @Simulated
  void compressionShouldLengthenWhatTheRetentionCovers() {
    SimulatedServer master = SimulatedServer.start("aof-retention-size 1mb", "aof-compression yes");
    write(master, 60);
    assertThat(retention(master)).isBetween(90L, 120L);

    rewrite(master);
    write(master, 15);

    assertThat(master.infoNumber("replication", "log_compressed_segments")).isPositive();
    assertThat(retention(master)).isBetween(400L, 600L);
  }
}
