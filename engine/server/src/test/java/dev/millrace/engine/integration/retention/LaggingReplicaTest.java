package dev.millrace.engine.integration.retention;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.millrace.aof.SegmentedLog;
import dev.millrace.aof.base.BaseDraft;
import dev.millrace.aof.format.BaseName;
import dev.millrace.engine.integration.Followers;
import dev.millrace.engine.plugin.Plugin;
import dev.millrace.engine.plugin.PluginContext;
import dev.millrace.engine.plugin.Plugins;
import dev.millrace.engine.testing.InProcessServer;
import dev.millrace.engine.testing.LiveServer;
import dev.millrace.engine.testing.Peer;
import dev.millrace.engine.testing.RealRedis;
import dev.millrace.engine.testing.RespClient;
import dev.millrace.engine.testing.Traffic;
import dev.millrace.process.SlowLink;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests what a master retains and reports for a lagging replica, and when it drops the replica.
 *
 * <p>Use {@code -Dmillrace.kills=50} for a longer run.
 */
@Timeout(600)
@Tag("server")
class LaggingReplicaTest {
  private static final int KILLS = Integer.getInteger("millrace.kills", 8);
  private static final long MEGABYTE = 1 << 20;
  private static final long FAST = 4096 * MEGABYTE;
  private static final String[] SMALL = {
    "--repl-backlog-size", "16kb", "--aof-segment-size", "256kb", "--aof-retention-size", "1mb"
  };

  @TempDir Path directory;

  private final AtomicReference<PluginContext> context = new AtomicReference<>();

  private InProcessServer master() {
    Plugin spy =
        new Plugin() {
          @Override
          public void initialize(PluginContext server) {
            context.set(server);
          }
        };
    return InProcessServer.start(directory, new Plugins(List.of(spy)), SMALL);
  }

  /**
   * Simulates a full disk, by starting a base snapshot that reserves more space than the volume
   * has. AOF writes stall until the caller closes the returned snapshot.
   */
  private BaseDraft simulateFullDisk() throws IOException {
    SegmentedLog log = Objects.requireNonNull(context.get()).replication().aof().require();
    return log.drafts().newBase(log.writtenOffset(), Long.MAX_VALUE / 2);
  }

  private static void fallBehind(Peer master, SlowLink link) {
    master.client().text("SET", "first", "v");
    await()
        .atMost(Followers.TIMEOUT)
        .until(() -> master.client().text("WAIT", 1, 1000).equals("1"));
    link.speed(10_000);
    Traffic.set(master.port(), "key", 100, 5000, 20 * MEGABYTE);
    master.client().text("BGREWRITEAOF");
    await().until(() -> master.infoNumber("persistence", "aof_rewrite_in_progress") == 0);
  }

  private static long infoValue(Peer master, String line, String name) {
    String fields = master.infoField("replication", line);
    return Long.parseLong(fields.replaceFirst(".*," + name + "=(-?\\d+).*", "$1"));
  }

  @Test
  void aLaggingReplicaShouldResumeAfterAMasterRestart() {
    try (InProcessServer master = master();
        SlowLink link = SlowLink.to(master.port(), FAST);
        RealRedis replica = Followers.stock(link.port())) {
      fallBehind(master, link);
      assertThat(infoValue(master, "slave0", "lag_bytes")).isGreaterThan(10 * MEGABYTE);
      assertThat(infoValue(master, "slave0", "left_bytes")).isPositive();
      await().until(() -> infoValue(master, "slave0", "lag_seconds") > 0);

      link.failAfter(0);
      Followers.awaitAttached(master, 0);
      master.client().text("SET", "meanwhile", "v");
      master.client().text("BGREWRITEAOF");
      await().until(() -> master.infoNumber("persistence", "aof_rewrite_in_progress") == 0);
      assertThat(master.infoField("replication", "absent_replica0")).contains("state=resumable");
      assertThat(infoValue(master, "absent_replica0", "left_seconds")).isBetween(0L, 600L);

      master.stop();
      master.restart();
      link.speed(FAST);
      link.heal();
      Followers.awaitEqual(master, replica);
      assertThat(master.infoNumber("stats", "sync_full")).isZero();
      await()
          .until(() -> master.infoNumber("replication", "log_first_byte_offset") > 10 * MEGABYTE);
    }
  }

  @Test
  void segmentsKeptForADisconnectedReplicaShouldBeDeletedAfterAGracePeriod() {
    try (InProcessServer master = master();
        SlowLink link = SlowLink.to(master.port(), FAST);
        RealRedis _ = Followers.stock(link.port())) {
      fallBehind(master, link);
      master.client().text("CONFIG", "SET", "aof-retention-grace", 1);

      link.failAfter(0);
      Followers.awaitAttached(master, 0);

      await()
          .until(() -> master.infoField("replication", "absent_replica0").contains("state=lost"));
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"backlog", "log"})
  void l3_aStalledReplicaShouldBeDisconnectedWhenDiskSpaceRunsOut(String source)
      throws IOException {
    try (InProcessServer master = master();
        SlowLink link = SlowLink.to(master.port(), FAST);
        RealRedis replica = Followers.stock(link.port())) {
      fallBehind(master, link);
      if (source.equals("log")) {
        // Make the replica reconnect, so that the master sends from the AOF instead of the backlog.
        link.closeConnections();
        await()
            .atMost(Followers.TIMEOUT)
            .until(() -> master.infoNumber("stats", "sync_partial_ok") == 1);
      }
      simulateFullDisk().close();

      assertThat(master.infoNumber("replication", "log_first_byte_offset"))
          .isGreaterThan(20 * MEGABYTE);
      // Wait until the master has disconnected the replica. The replica may reconnect before the
      // test notices, so a second full sync also ends the wait.
      await()
          .atMost(Followers.TIMEOUT)
          .until(() ->
              master.infoNumber("replication", "connected_slaves") == 0
                  || master.infoNumber("stats", "sync_full") > 1);
      link.speed(FAST);
      link.closeConnections();
      Followers.awaitEqual(master, replica);
      assertThat(master.infoNumber("stats", "sync_full")).isGreaterThan(1);
    }
  }

  @Test
  void aWriteShouldReachTheAofBeforeReplicasUnlessTheDiskHangs() throws IOException {
    try (InProcessServer master = master();
        RealRedis replica = Followers.stock(master.port())) {
      Followers.awaitEqual(master, replica);
      RespClient client = master.client();
      // The master sends a write to replicas only after the write is in the AOF. The exception is a
      // stalled disk, which the cron detects. Pause the cron, so that the test sees the normal
      // behavior first.
      client.text("DEBUG", "PAUSE-CRON", 1);
      client.text("WAITAOF", 1, 0, 0);

      try (BaseDraft _ = simulateFullDisk()) {
        master.connect().send("SET", "unwritten", "v");
        await().until(() -> client.text("EXISTS", "unwritten").equals("1"));
        await()
            .during(Duration.ofMillis(300))
            .until(() -> replica.client().text("EXISTS", "unwritten").equals("0"));

        client.text("DEBUG", "PAUSE-CRON", 0);
        await().until(() -> replica.client().text("EXISTS", "unwritten").equals("1"));
      }
    }
  }

  @Test
  void aReplicaShouldSyncEvenIfTheMasterCannotCreateTheSnapshotFile() throws IOException {
    try (InProcessServer master = master()) {
      master.client().text("CONFIG", "SET", "repl-ping-replica-period", 3600);
      master.client().text("SELECT", 3);
      master.client().text("SET", "before", "v");
      String draft = "temp-" + new BaseName(master.offset()).fileName();
      Files.createDirectories(master.logDirectory().resolve(draft).resolve("in-the-way"));

      try (RealRedis replica = Followers.stock(master.port())) {
        Followers.awaitEqual(master, replica);
        // Check that the directory created above has kept the master from creating its snapshot
        // file. Do this before the next SET. That write changes the replication offset, and so
        // gives the snapshot file a different name.
        assertThat(master.infoNumber("persistence", "aof_base_size")).isZero();
        master.client().text("SET", "after", "v");
        Followers.awaitEqual(master, replica);
      }
    }
  }

  @Test
  void aReplicaShouldSyncWhileTheMasterRepliesMisconf() throws IOException {
    try (InProcessServer master = InProcessServer.start("--appendonly", "no", "--save", "900 1")) {
      master.client().text("SET", "k", "v");
      Files.createDirectories(master.directory().resolve("dump.rdb").resolve("in-the-way"));
      master.client().text("BGSAVE");
      await().until(() -> master.client().wire("PING").startsWith("-MISCONF"));
      assertThat(master.connect().wire("PING")).startsWith("-ERR").contains("MISCONF");

      try (RealRedis replica = Followers.stock(master.port())) {
        await().until(() -> replica.client().wire("EXISTS", "k").equals(":1\r\n"));
      }
      master.client().text("CONFIG", "SET", "save", "");
    }
  }

  @Test
  @Tag("long")
  void aRedisReplicaShouldPartiallyResyncAfterMasterCrashes() throws Exception {
    SplittableRandom random = new SplittableRandom(49);
    try (LiveServer master = LiveServer.startLean();
        RealRedis replica = Followers.stock(master.port())) {
      for (int round = 1; round <= KILLS; round++) {
        Followers.awaitEqual(master, replica);
        long killAt = master.offset() + random.nextLong(MEGABYTE, 8 * MEGABYTE);
        Future<Long> load =
            CompletableFuture.supplyAsync(
                () -> Traffic.set(master.port(), "key", 1000, 50, Long.MAX_VALUE));
        await().pollInterval(Duration.ofMillis(5)).until(() -> master.offset() >= killAt);

        master.kill();
        assertThatThrownBy(load::get).isInstanceOf(ExecutionException.class);
        master.restart();

        Followers.awaitEqual(master, replica);
        assertThat(master.infoNumber("stats", "sync_full")).as("round %d", round).isZero();
      }
    }
  }
}
