package dev.millrace.engine.persistence.rewrite;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.persistence.Storage;
import dev.millrace.engine.simulation.machine.Simulated;
import dev.millrace.engine.simulation.machine.SimulatedServer;
import dev.millrace.engine.testing.LiveServer;
import dev.millrace.engine.testing.Peer;
import java.io.IOException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests automatic rewrites in a write peak. The long tests need 7 GB of free disk space. */
@Tag("server")
class PostponedRewriteTest {

  private static final long MEGA = 1 << 20;
  private static final String VALUE = "v".repeat((int) MEGA);

  private static LiveServer withBase(String name, String value) throws IOException {
    LiveServer server = LiveServer.start("--appendonly", "yes", "--" + name, value);
    server.client().text("SET", "k", "v");
    server.client().text("BGREWRITEAOF");
    awaitRewrites(server, 1);
    return server;
  }

  private static long rewrites(Peer server) {
    return server.infoNumber("persistence", "aof_rewrites");
  }

  private static void awaitRewrites(LiveServer server, int count) {
    await()
        .until(() ->
            rewrites(server) == count
                && server.infoNumber("persistence", "aof_rewrite_in_progress") == 0);
  }

  private static void write(LiveServer server, int megabytes) throws InterruptedException {
    for (int i = 0; i < megabytes; i++) {
      server.client().text("SET", "k", VALUE);
      Thread.sleep(15);
    }
  }

  /** Simulated, because a busy machine may not keep up the write rate of a peak. */
  @Test
  @Simulated
  void byDefaultARewriteShouldWaitForTheEndOfThePeak() {
    // A simulated file doubles on the Java heap, so segments end just below a power of two.
    SimulatedServer server = SimulatedServer.startWithDisk(16L << 30, "aof-segment-size 7mb");
    server.client().text("SET", "k", "v");
    server.client().text("BGREWRITEAOF");
    SimulatedServer.eventually(() -> rewrites(server) == 1);

    // At 8 MB/s, the rewrite is due for the last two seconds.
    for (int megabytes = 0; megabytes < 80; megabytes++) {
      server.client().text("SET", "k", VALUE);
      SimulatedServer.sleepMillis(125);
    }
    assertThat(rewrites(server)).isEqualTo(1);
    assertThat(server.infoNumber("persistence", "aof_rewrite_scheduled")).isEqualTo(1);

    SimulatedServer.eventually(() -> rewrites(server) == 2);
    assertThat(server.infoNumber("persistence", "aof_rewrite_scheduled")).isZero();
  }

  @ParameterizedTest
  @CsvSource({"2100, 0", "200, 1"})
  @Simulated
  void theFirstRewriteShouldWaitOnTheAdvisedVolumeButNotUntilSpaceRunsOut(
      long volumeMegabytes, int rewritesInThePeak) {
    SimulatedServer server =
        SimulatedServer.startWithDisk(volumeMegabytes * MEGA, "aof-segment-size 7mb");

    for (int megabytes = 0; megabytes < 80; megabytes++) {
      server.client().text("SET", "k", VALUE);
      SimulatedServer.sleepMillis(125);
    }

    assertThat(rewrites(server)).isEqualTo(rewritesInThePeak);
    SimulatedServer.eventually(() -> rewrites(server) == 1);
  }

  @Test
  @Simulated
  void eachRewriteShouldGetMoreTimeOnlyOnceItsOwnWritesUseTheSpareRoom() {
    SimulatedServer server =
        SimulatedServer.startWithDisk(
            300 * MEGA,
            "aof-segment-size 7mb",
            "auto-aof-rewrite-percentage 0",
            "rdbcompression no");
    Storage storage = server.insight().storage();
    server.client().text("DEBUG", "POPULATE", "4000", "key", "4000");

    for (int rewrite = 1; rewrite <= 2; rewrite++) {
      server.client().text("CONFIG", "SET", "snapshot-max-rate", "1mb");
      server.client().text("BGREWRITEAOF");
      SimulatedServer.sleepMillis(500);
      assertThat(storage.isSnapshotRoutine()).isTrue();

      for (int megabytes = 0; megabytes < 50; megabytes++) {
        server.client().text("SET", "k", VALUE);
      }
      assertThat(server.infoNumber("persistence", "aof_rewrite_in_progress")).isEqualTo(1);
      assertThat(storage.isSnapshotRoutine()).isFalse();

      server.client().text("CONFIG", "SET", "snapshot-max-rate", "0");
      SimulatedServer.eventually(
          () -> server.infoNumber("persistence", "aof_rewrite_in_progress") == 0);
    }
  }

  @Test
  @Tag("long")
  void aRewriteShouldWaitForAGigabyteOrTheEndOfThePeakAndKeepThePastRestorable() throws Exception {
    try (LiveServer server = withBase("auto-aof-rewrite-min-size", "64mb")) {
      write(server, 800);
      assertThat(rewrites(server)).isEqualTo(1);
      assertThat(server.infoNumber("persistence", "aof_rewrite_scheduled")).isEqualTo(1);
      write(server, 250);
      assertThat(rewrites(server)).isEqualTo(2);
      write(server, 150);

      awaitRewrites(server, 3);
      assertThat(server.infoNumber("persistence", "aof_rewrite_scheduled")).isZero();

      assertThat(server.infoNumber("everything", "log_oldest_restorable_offset"))
          .isBetween(0L, MEGA);
    }
  }

  @Test
  @Tag("long")
  void aRewriteShouldWaitUnderAnotherMinimumSizeIfToldTo() throws Exception {
    try (LiveServer server = withBase("auto-aof-rewrite-min-size", "100mb")) {
      server.client().text("CONFIG", "SET", "auto-aof-rewrite-postpone", "yes");
      write(server, 400);

      assertThat(rewrites(server)).isEqualTo(1);
      assertThat(server.infoNumber("persistence", "aof_rewrite_scheduled")).isEqualTo(1);
    }
  }

  @ParameterizedTest
  @CsvSource({
    "auto-aof-rewrite-postpone, no",
    "auto-aof-rewrite-min-size, 65mb",
    "auto-aof-rewrite-percentage, 101",
    "aof-retention-size, 256mb",
    "aof-retention-time, 5"
  })
  @Tag("long")
  void aRewriteShouldNotWaitUnderOtherSettings(String name, String value) throws Exception {
    try (LiveServer server = withBase(name, value)) {
      write(server, 200);

      assertThat(rewrites(server)).isGreaterThan(1);
    }
  }
}
