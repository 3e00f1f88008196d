package dev.millrace.engine.integration.replica;

import static dev.millrace.engine.simulation.machine.SimulatedServer.eventually;
import static dev.millrace.engine.simulation.machine.SimulatedServer.sleepMillis;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.integration.Followers;
import dev.millrace.engine.simulation.machine.Simulated;
import dev.millrace.engine.simulation.machine.SimulatedServer;
import dev.millrace.engine.testing.InProcessServer;
import dev.millrace.engine.testing.LiveServer;
import dev.millrace.engine.testing.Peer;
import dev.millrace.engine.testing.RealRedis;
import dev.millrace.engine.testing.RespClient;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests delayed replicas ({@code repl-apply-delay}), which write commands to their AOF immediately
 * but apply them later.
 */
@Timeout(180)
@Tag("server")
class DelayedReplicaTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final String LONG = "3600";

  @TempDir Path directory;

  @Test
  @Tag("long")
  void shouldAcknowledgeImmediatelyButApplyAfterTheDelay() {
    try (RealRedis master = RealRedis.start("--enable-debug-command", "yes");
        InProcessServer replica = InProcessServer.start("--repl-apply-delay", "3")) {
      master.client().text("SET", "base", "v");
      follow(replica, master.port());
      assertThat(replica.client().text("GET", "base")).isEqualTo("v");

      long startNanos = System.nanoTime();
      master.client().text("SELECT", "3");
      master.client().text("SET", "later", "v");
      assertThat(master.client().call("WAIT", "1", "2000")).isEqualTo(1L);
      replica.client().text("SELECT", "3");
      assertThat(replica.client().text("EXISTS", "later")).isEqualTo("0");
      assertThat(state(replica)).isEqualTo("delayed");
      assertThat(Duration.ofNanos(System.nanoTime() - startNanos))
          .isLessThan(Duration.ofSeconds(3));

      await().atMost(TIMEOUT).until(() -> replica.client().text("EXISTS", "later").equals("1"));
      assertThat(Duration.ofNanos(System.nanoTime() - startNanos))
          .isGreaterThanOrEqualTo(Duration.ofSeconds(3));
    }
  }

  @Test
  void shouldRecoverTheDataFromBeforeAFlushall() {
    try (InProcessServer master = InProcessServer.start();
        InProcessServer replica = InProcessServer.start("--repl-apply-delay", LONG)) {
      follow(replica, master.port());
      fill(master.client(), 20261124);
      String expected = master.digest();
      long before = master.offset();
      master.client().text("FLUSHALL");
      master.client().text("SET", "after", "v");
      awaitJournaled(master, replica);
      RespClient client = replica.client();
      assertThat(RespClient.render(client.call("REPLICAOF", "NO", "ONE")))
          .contains("ERR the dataset is at offset");
      assertThat(replica.infoField("replication", "role")).isEqualTo("slave");

      assertThat(client.text("MILLRACE", "APPLY", "UNTIL", Long.toString(before))).isEqualTo("OK");
      assertThat(client.text("MILLRACE", "APPLY", "CATCHUP")).isEqualTo("OK");
      await().atMost(TIMEOUT).until(() -> state(replica).equals("held"));
      assertThat(replica.infoNumber("replication", "repl_applied_offset")).isEqualTo(before);
      assertThat(replica.digest()).isEqualTo(expected);
      assertThat(RespClient.render(client.call("MILLRACE", "APPLY", "UNTIL", "1")))
          .contains("ERR offset 1 has passed, the dataset is at offset " + before);

      assertThat(client.text("REPLICAOF", "NO", "ONE")).isEqualTo("OK");
      assertThat(replica.infoField("replication", "role")).isEqualTo("master");
      assertThat(replica.infoField("replication", "master_replid"))
          .isNotEqualTo(master.infoField("replication", "master_replid"));
      assertThat(replica.infoField("replication", "master_replid2")).isEqualTo("0".repeat(40));
      assertThat(replica.digest()).isEqualTo(expected);
      client.text("SET", "own", "v");
      await().atMost(TIMEOUT).until(() -> baseAt(replica.logDirectory()) >= before);
      String own = replica.digest();
      replica.stop();
      replica.restart("--repl-apply-delay", "0");
      assertThat(replica.digest()).isEqualTo(own);
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @Simulated
  void aStopOffsetOrStopTimeShouldSurviveACrashRightAfterItIsSet(boolean byTime) {
    SimulatedServer master = SimulatedServer.start();
    SimulatedServer replica =
        SimulatedServer.start("repl-apply-delay " + LONG, "appendfsync always");
    master.client().text("SET", "k", "v");
    replica.follow(master);
    long offset = master.offset();
    long millis = replica.host.currentTimeMillis();
    sleepMillis(100);
    master.client().text("FLUSHALL");
    eventually(() -> hasJournaled(master, replica));
    String reply =
        byTime
            ? replica.client().text("MILLRACE", "APPLY", "UNTIL", "TIME", millis)
            : replica.client().text("MILLRACE", "APPLY", "UNTIL", offset);
    assertThat(reply).isEqualTo("OK");
    replica.kill();

    replica.restart(master.replicaOf());
    eventually(() -> hasJournaled(master, replica));
    replica.client().text("MILLRACE", "APPLY", "CATCHUP");
    eventually(() -> List.of("held", "level").contains(state(replica)));
    assertThat(replica.client().text("GET", "k")).isEqualTo("v");

    replica.client().text("MILLRACE", "APPLY", "RESUME");
    assertThat(replica.directory().resolve("appendonlydir.until")).doesNotExist();
  }

  @Test
  @Simulated
  void aPromotedReplicaShouldExitWithAnErrorIfForcedToStopBeforeSavingItsData() {
    SimulatedServer master = SimulatedServer.start();
    SimulatedServer replica = SimulatedServer.start("repl-apply-delay " + LONG);
    master.client().text("SET", "k", "v");
    replica.follow(master);
    RespClient client = replica.client();
    client.text("MILLRACE", "APPLY", "UNTIL", master.offset());
    master.client().text("FLUSHALL");
    eventually(() -> hasJournaled(master, replica));
    client.text("MILLRACE", "APPLY", "CATCHUP");
    eventually(() -> state(replica).equals("held"));
    client.text("CONFIG", "SET", "rdb-key-save-delay", 600_000_000);
    assertThat(client.text("REPLICAOF", "NO", "ONE")).isEqualTo("OK");

    client.send("SHUTDOWN", "NOSAVE", "FORCE");

    assertThat(replica.awaitExitStatus()).isOne();
    assertThat(replica.log()).contains("base that follows the promotion was not written");
  }

  @Test
  @Simulated
  void sentinelsNeitherAnnounceNorPromoteADelayedReplica() {
    SimulatedServer master = SimulatedServer.start();
    SimulatedServer replica = SimulatedServer.start("repl-apply-delay " + LONG);
    replica.follow(master);
    assertThat(replica.info("replication"))
        .containsEntry("replica_announced", "0")
        .containsEntry("slave_priority", "0");

    replica.client().text("CONFIG", "SET", "repl-apply-delay", 0);
    eventually(() -> replica.infoNumber("replication", "replica_announced") == 1);
    eventually(() -> replica.infoNumber("replication", "slave_priority") == 100);
  }

  @Test
  @Simulated
  void shouldPauseAtTheStopTimeUntilResumed() {
    SimulatedServer master = SimulatedServer.start();
    SimulatedServer replica = SimulatedServer.start("repl-apply-delay " + LONG);
    replica.follow(master);
    master.client().text("SET", "early", "v");
    eventually(() -> hasJournaled(master, replica));
    sleepMillis(200);
    long between = replica.host.currentTimeMillis();
    sleepMillis(200);
    master.client().text("SET", "late", "v");
    eventually(() -> hasJournaled(master, replica));
    RespClient client = replica.client();
    assertThat(client.text("MILLRACE", "APPLY", "UNTIL", "TIME", Long.toString(between)))
        .isEqualTo("OK");
    assertThat(client.text("MILLRACE", "APPLY", "CATCHUP")).isEqualTo("OK");
    eventually(() -> state(replica).equals("held"));
    assertThat(client.text("EXISTS", "early", "late")).isEqualTo("1");

    assertThat(client.text("MILLRACE", "APPLY", "RESUME")).isEqualTo("OK");
    assertThat(state(replica)).isEqualTo("delayed");
    assertThat(client.text("MILLRACE", "APPLY", "CATCHUP")).isEqualTo("OK");
    eventually(() -> state(replica).equals("level"));
    assertThat(client.text("EXISTS", "early", "late")).isEqualTo("2");
    assertThat(
            RespClient.render(
                client.call("MILLRACE", "APPLY", "UNTIL", "TIME", Long.toString(between))))
        .contains("ERR writes received after that time have already been applied");
  }

  @Test
  @Tag("long")
  void aStopOffsetShouldNeverSplitATransaction() {
    long seed = 20261124;
    SplittableRandom random = new SplittableRandom(seed);
    try (InProcessServer master = InProcessServer.start();
        InProcessServer replica = InProcessServer.start("--repl-apply-delay", LONG)) {
      follow(replica, master.port());
      RespClient client = master.client();
      long from = master.offset();
      for (int i = 0; i < 50; i++) {
        client.text("MULTI");
        client.text("INCR", "a");
        client.text("INCR", "b");
        client.text("EXEC");
      }
      long to = master.offset();
      awaitJournaled(master, replica);
      replica.client().text("MILLRACE", "APPLY", "CATCHUP");
      long at = from;
      while (at < to) {
        at = Math.min(to, at + random.nextLong(1, 200));
        replica.client().text("MILLRACE", "APPLY", "UNTIL", Long.toString(at));
        await().atMost(TIMEOUT).until(() -> List.of("held", "level").contains(state(replica)));
        assertThat(replica.client().text("GET", "a"))
            .as("seed %d, offset %d", seed, at)
            .isEqualTo(replica.client().text("GET", "b"));
        assertThat(replica.infoNumber("replication", "repl_applied_offset"))
            .isLessThanOrEqualTo(at)
            .isGreaterThan(at - 200);
      }
      assertThat(replica.client().text("GET", "a")).isEqualTo("50");
    }
  }

  @Test
  @Simulated
  void shouldKeepTheDelayAndStopOffsetAcrossARestart() {
    SimulatedServer master = SimulatedServer.start();
    SimulatedServer replica = SimulatedServer.start("repl-apply-delay 4");
    replica.follow(master);
    master.client().text("SELECT", "5");
    master.client().text("SET", "applied", "v");
    eventually(() -> hasJournaled(master, replica));
    // Wait, so that the replica records different arrival times on disk for the previous write and
    // the next write.
    sleepMillis(1500);
    eventually(() -> state(replica).equals("level"));
    long held = replica.offset();
    master.client().text("SET", "journaled", "v");
    eventually(() -> hasJournaled(master, replica));
    replica.client().text("MILLRACE", "APPLY", "UNTIL", Long.toString(held));
    replica.stop();
    sleepMillis(4500);
    master.client().text("SET", "while-away", "v");
    replica.restart(master.replicaOf(), "repl-apply-until " + Long.toString(held));
    eventually(() -> hasJournaled(master, replica));
    RespClient client = replica.client();
    client.text("SELECT", "5");
    assertThat(client.text("EXISTS", "applied")).isEqualTo("1");
    assertThat(client.text("EXISTS", "journaled", "while-away")).isEqualTo("0");
    assertThat(master.infoNumber("stats", "sync_full")).isEqualTo(1);
    assertThat(client.text("MILLRACE", "APPLY", "RESUME")).isEqualTo("OK");
    eventually(() -> client.text("EXISTS", "journaled").equals("1"));
    eventually(() -> client.text("EXISTS", "while-away").equals("1"));
    assertThat(replica.digest()).isEqualTo(master.digest());
  }

  @Test
  void shouldSupportAofRewritesAndSubReplicas() {
    try (InProcessServer master = InProcessServer.start();
        InProcessServer replica =
            InProcessServer.start("--repl-apply-delay", LONG, "--aof-segment-size", "65536");
        RealRedis subReplica = RealRedis.start("--enable-debug-command", "yes")) {
      follow(replica, master.port());
      fill(master.client(), 7);
      awaitJournaled(master, replica);
      long base = baseAt(replica.logDirectory());
      // A delayed replica can start an AOF rewrite only at the boundary between two AOF segments.
      // Make the replica stop applying commands in the middle of a segment, so that BGREWRITEAOF
      // has to wait.
      replica.client().text("MILLRACE", "APPLY", "UNTIL", Long.toString(base + 5000));
      replica.client().text("MILLRACE", "APPLY", "CATCHUP");
      await().atMost(TIMEOUT).until(() -> state(replica).equals("held"));
      assertThat(replica.client().text("BGREWRITEAOF")).contains("scheduled");
      replica.client().text("MILLRACE", "APPLY", "UNTIL", Long.toString(master.offset() - 1000));
      await().atMost(TIMEOUT).until(() -> baseAt(replica.logDirectory()) > base);
      assertThat(baseAt(replica.logDirectory())).isLessThan(master.offset() - 1000);
      await().atMost(TIMEOUT).until(() -> state(replica).equals("held"));

      // Sub-replicas receive everything in the delayed replica's AOF, including writes that are not
      // applied yet.
      subReplica.follow(replica.port());
      await()
          .atMost(TIMEOUT)
          .untilAsserted(() -> {
            assertThat(subReplica.infoField("replication", "master_link_status")).isEqualTo("up");
            assertThat(subReplica.offset()).isEqualTo(master.offset());
          });
      assertThat(subReplica.digest()).isEqualTo(master.digest());
      assertThat(replica.digest()).isNotEqualTo(master.digest());

      replica.stop();
      replica.restart("--replicaof", "127.0.0.1 " + master.port());
      awaitJournaled(master, replica);
      replica.client().text("MILLRACE", "APPLY", "RESUME");
      replica.client().text("MILLRACE", "APPLY", "CATCHUP");
      await().atMost(TIMEOUT).until(() -> state(replica).equals("level"));
      assertThat(replica.digest()).isEqualTo(master.digest());
      assertThat(master.infoNumber("stats", "sync_full")).isEqualTo(1);
    }
  }

  @Test
  @Tag("long")
  void l1_shouldHaveTheSameAofAndDataAsTheMaster() throws IOException {
    try (InProcessServer master = InProcessServer.start();
        InProcessServer replica = InProcessServer.start("--repl-apply-delay", "2")) {
      follow(replica, master.port());
      fill(master.client(), 11);
      long offset = master.offset();
      String expected = digestAt(master, offset);
      master.client().text("SET", "more", "v");
      String found = digestAt(replica, offset);
      assertThat(found).isEqualTo(expected);
      await().atMost(TIMEOUT).until(() -> state(replica).equals("level"));
      master.client().text("SELECT", "0");
      // Disable the delay at runtime, and then enable it again.
      for (String delay : List.of("0", "2")) {
        replica.client().text("CONFIG", "SET", "repl-apply-delay", delay);
        await()
            .atMost(TIMEOUT)
            .until(() ->
                replica.info("replication").containsKey("repl_apply_state") != delay.equals("0"));
        master.client().text("SET", "delay", delay);
        await().atMost(TIMEOUT).until(() -> replica.client().text("GET", "delay").equals(delay));
      }
      assertThat(master.infoNumber("stats", "sync_full")).isEqualTo(1);
      assertThat(replica.digest()).isEqualTo(master.digest());
      assertThat(bytes(replica.logDirectory(), offset - 1000))
          .isEqualTo(bytes(master.logDirectory(), offset - 1000));
    }
  }

  @Test
  @Tag("long")
  void shouldConvergeUnderRandomAdminCommandsAndRestarts() {
    long seed = Long.getLong("millrace.seed", 20261124);
    int rounds = Integer.getInteger("millrace.rounds", 6);
    SplittableRandom random = new SplittableRandom(seed);
    try (InProcessServer master = InProcessServer.start();
        LiveServer replica =
            LiveServer.start("--repl-apply-delay", "1", "--aof-segment-size", "65536")) {
      follow(replica, master.port());
      String from = "127.0.0.1 " + master.port();
      for (int round = 0; round < rounds; round++) {
        fill(master.client(), random.nextLong());
        int action = random.nextInt(7);
        String label = "seed " + seed + ", round " + round + ", " + action;
        RespClient client = replica.client();
        switch (action) {
          case 0 -> {
            replica.kill();
            replica.restart("--replicaof", from);
          }
          case 1 -> {
            replica.shutdown();
            replica.restart("--replicaof", from);
          }
          case 2 -> master.client().text("CLIENT", "KILL", "TYPE", "replica");
          case 3 -> {
            long end = master.offset() - random.nextInt(5000);
            client.call("MILLRACE", "APPLY", "UNTIL", Long.toString(end));
          }
          case 4 -> client.text("BGREWRITEAOF");
          case 5 -> client.call("MILLRACE", "APPLY", "CATCHUP");
          default ->
              client.call("CONFIG", "SET", "repl-apply-delay", Integer.toString(random.nextInt(3)));
        }
        awaitJournaled(master, replica);
        if (random.nextBoolean()) {
          replica.client().call("MILLRACE", "APPLY", "RESUME");
          await()
              .alias(label)
              .atMost(TIMEOUT)
              .until(() -> replica.digest().equals(master.digest()));
        }
      }
      replica.client().call("MILLRACE", "APPLY", "RESUME");
      await()
          .alias("seed " + seed)
          .atMost(TIMEOUT)
          .until(() -> replica.digest().equals(master.digest()));
      assertThat(master.infoNumber("stats", "sync_full")).as("seed %d", seed).isEqualTo(1);
      assertThat(replica.offset()).isEqualTo(master.offset());
    }
  }

  @Test
  void errorsShouldNameTheSettingsThatDelayedReplicationRequires() {
    try (InProcessServer server = InProcessServer.start("--appendonly", "no")) {
      RespClient client = server.client();
      assertThat(RespClient.render(client.call("CONFIG", "SET", "repl-apply-delay", "5")))
          .contains("repl-apply-delay requires the AOF: set appendonly yes");
      assertThat(RespClient.render(client.call("MILLRACE", "APPLY", "CATCHUP")))
          .contains("ERR this server is not a replica with repl-apply-delay");
      assertThat(RespClient.render(client.call("MILLRACE", "APPLY", "NEVER")))
          .contains("ERR syntax error");
    }
    assertThat(
            LiveServer.startupFailure(directory, "--appendonly", "no", "--repl-apply-delay", "5"))
        .contains("repl-apply-delay requires the AOF: set appendonly yes");
  }

  @Test
  void anOutdatedStopOffsetShouldBeRejectedOrCleared() {
    try (InProcessServer master = InProcessServer.start();
        InProcessServer replica = InProcessServer.start("--repl-apply-delay", LONG)) {
      follow(replica, master.port());
      master.client().text("SET", "a", "v");
      awaitJournaled(master, replica);
      RespClient client = replica.client();
      client.text("MILLRACE", "APPLY", "CATCHUP");
      await().atMost(TIMEOUT).until(() -> state(replica).equals("level"));
      assertThat(RespClient.render(client.call("CONFIG", "SET", "repl-apply-until", "1")))
          .contains("the dataset is at offset " + replica.offset());
      assertThat(client.text("CONFIG", "GET", "repl-apply-until")).contains("-1");

      // An APPLY UNTIL offset is valid only for the current dataset. Set one, and then replace the
      // dataset through a promotion and a full sync. The replica must clear the offset.
      client.text("MILLRACE", "APPLY", "UNTIL", Long.toString(replica.offset()));
      client.text("REPLICAOF", "NO", "ONE");
      master.client().text("SET", "b", "v");
      client.text("SET", "c", "v");
      follow(replica, master.port());
      assertThat(client.text("CONFIG", "GET", "repl-apply-until")).contains("-1");
      client.text("MILLRACE", "APPLY", "CATCHUP");
      awaitJournaled(master, replica);
      await().atMost(TIMEOUT).until(() -> replica.digest().equals(master.digest()));
    }
  }

  private static void fill(RespClient client, long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    for (int i = 0; i < 2000; i++) {
      String key = "key:" + random.nextInt(300);
      switch (random.nextInt(5)) {
        case 0 -> client.call("SELECT", Integer.toString(random.nextInt(4)));
        case 1 -> client.call("SET", key, "v".repeat(random.nextInt(400)));
        case 2 -> client.call("RPUSH", "list:" + random.nextInt(20), key);
        case 3 -> client.call("HSET", "hash:" + random.nextInt(20), key, "v");
        default -> client.call("DEL", key);
      }
    }
  }

  private static byte[] bytes(Path log, long from) throws IOException {
    java.io.ByteArrayOutputStream all = new java.io.ByteArrayOutputStream();
    long begin = Long.MAX_VALUE;
    try (var files = Files.list(log)) {
      for (var file :
          files.filter(f -> f.getFileName().toString().startsWith("stream-")).sorted().toList()) {
        String name = file.getFileName().toString();
        begin = Math.min(begin, Long.parseLong(name.replaceAll("\\D", "")));
        all.writeBytes(Files.readAllBytes(file));
      }
    }
    byte[] whole = all.toByteArray();
    return java.util.Arrays.copyOfRange(whole, (int) (from - begin), whole.length);
  }

  private static long baseAt(Path log) {
    try (var files = Files.list(log)) {
      return files
          .map(file -> file.getFileName().toString())
          .filter(name -> name.startsWith("base-"))
          .mapToLong(name -> Long.parseLong(name.replaceAll("\\D", "")))
          .max()
          .orElse(-1);
    } catch (IOException e) {
      throw new java.io.UncheckedIOException(e);
    }
  }

  private static String digestAt(Peer server, long offset) {
    return RespClient.render(
        server.client().call("MILLRACE", "DIGEST", "AT", Long.toString(offset)));
  }

  private static String state(Peer replica) {
    return replica.infoField("replication", "repl_apply_state");
  }

  private static void follow(Peer replica, int port) {
    replica.follow(port);
    Followers.awaitLink(replica);
  }

  private static boolean hasJournaled(Peer master, Peer replica) {
    return replica.infoField("replication", "master_link_status").equals("up")
        && replica.infoNumber("replication", "slave_repl_offset") == master.offset();
  }

  private static void awaitJournaled(Peer master, Peer replica) {
    await().atMost(TIMEOUT).until(() -> hasJournaled(master, replica));
  }
}
