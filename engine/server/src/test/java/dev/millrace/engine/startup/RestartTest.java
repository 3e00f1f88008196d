package dev.millrace.engine.startup;

import static dev.millrace.engine.simulation.machine.SimulatedServer.eventually;
import static dev.millrace.engine.simulation.machine.SimulatedServer.sleepMillis;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.integration.Followers;
import dev.millrace.engine.integration.Segments;
import dev.millrace.engine.simulation.machine.Simulated;
import dev.millrace.engine.simulation.machine.SimulatedServer;
import dev.millrace.engine.testing.InProcessServer;
import dev.millrace.engine.testing.LiveServer;
import dev.millrace.engine.testing.Peer;
import dev.millrace.engine.testing.RawReplica;
import dev.millrace.engine.testing.RealRedis;
import dev.millrace.engine.testing.RespClient;
import dev.millrace.engine.testing.Traffic;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests startup on an existing data directory. */
@Timeout(120)
@Tag("server")
class RestartTest {
  private static final String[] SMALL = {
    "--aof-segment-size", "64kb", "--auto-aof-rewrite-percentage", "0"
  };

  @Test
  void aCleanRestartShouldKeepDataAndReplicationOffset() {
    try (InProcessServer server = InProcessServer.start(SMALL)) {
      fill(server);
      String digest = server.digest();
      String id = server.infoField("replication", "master_replid");
      long offset = server.offset();
      long expiresAt =
          (Long) java.util.Objects.requireNonNull(server.client().call("PEXPIRETIME", "mortal"));

      server.stop();
      server.restart();

      assertThat(server.digest()).isEqualTo(digest);
      assertThat(server.info("replication"))
          .containsEntry("master_replid2", id)
          .containsEntry("second_repl_offset", Long.toString(offset + 1));
      assertThat(server.offset()).isEqualTo(offset);
      assertThat(server.client().call("PEXPIRETIME", "mortal")).isEqualTo(expiresAt);
      assertThat(server.client().text("GET", "brief")).isEqualTo("(nil)");
    }
  }

  @Test
  void aRestartShouldReplayOnlyCommandsAfterTheLatestSnapshot() throws Exception {
    try (LiveServer server = LiveServer.start(SMALL)) {
      fill(server);
      rewriteAof(server);
      fill(server);
      server.client().text("SET", "after", "the base");
      rewriteAof(server);
      server.client().text("SET", "later", "still");
      String digest = server.digest();
      long offset = server.offset();
      await().until(() -> server.infoNumber("replication", "log_written_offset") >= offset);

      server.kill();
      server.restart();

      assertThat(server.digest()).isEqualTo(digest);
      assertThat(server.offset()).isEqualTo(offset);
      assertThat(server.log()).contains("keys from the base and 2 commands");
      try (Stream<Path> files = Files.list(server.logDirectory())) {
        // Expect two RDB files: the new base snapshot and the previous one. The server keeps the
        // previous one for a while, because a rollback may need it.
        assertThat(files.filter(file -> file.toString().endsWith(".rdb"))).hasSize(2);
      }
      // Also test AOF rewrites with no writes in between. Such rewrites do not start a new segment.
      rewriteAof(server);
      rewriteAof(server);
      assertThat(server.digest()).isEqualTo(digest);
    }
  }

  @Test
  @Simulated
  void aNewAofShouldIncludeTheDataLoadedFromRdb() throws Exception {
    SimulatedServer server = SimulatedServer.start("appendonly no");
    server.client().text("SET", "old", "1");
    server.client().text("SAVE");
    server.kill();
    server.restart("appendonly yes");
    try (Stream<Path> files = Files.list(server.directory().resolve("appendonlydir"))) {
      assertThat(files.map(Path::getFileName).map(Path::toString)).contains("base-0.rdb");
    }
    Files.delete(server.directory().resolve("dump.rdb"));
    server.client().text("SET", "new", "2");
    long offset = server.offset();
    eventually(() -> server.infoNumber("replication", "log_written_offset") >= offset);
    server.kill();
    server.restart("appendonly yes");
    assertThat(server.client().text("GET", "old")).isEqualTo("1");
    assertThat(server.client().text("GET", "new")).isEqualTo("2");
  }

  @Test
  @Simulated
  void theInitialAofRewriteShouldBeRetriedAfterRunningOutOfSpace() {
    SimulatedServer server =
        SimulatedServer.start("appendonly no", "save \"\"", "rdbcompression no");
    server.client().text("SET", "large", "v".repeat(500_000));
    server.disk.fillUpTo(200_000);
    server.client().text("CONFIG", "SET", "appendonly", "yes");
    eventually(() -> server.infoField("persistence", "aof_last_bgrewrite_status").equals("err"));
    assertThat(server.infoField("persistence", "aof_rewrite_scheduled")).isEqualTo("1");

    server.disk.freeForeignSpace();
    eventually(() -> server.infoField("persistence", "aof_last_bgrewrite_status").equals("ok"));
    server.kill();
    server.restart("appendonly yes");
    assertThat(server.client().call("STRLEN", "large")).isEqualTo(500_000L);
  }

  @Test
  @Simulated
  void l5_aMasterRestartedAsAReplicaShouldRememberTheSelectedDatabase() {
    SimulatedServer former =
        SimulatedServer.start("appendonly no", "repl-ping-replica-period 3600");
    SimulatedServer successor = SimulatedServer.start("appendonly no");
    successor.follow(former);
    former.client().text("SELECT", 3);
    former.client().text("SET", "saved", "1");
    former.client().text("SAVE");
    former.client().text("SET", "later", "2");
    former.client().text("WAIT", 1, 0);
    former.kill();
    successor.client().text("REPLICAOF", "NO", "ONE");

    former.restart(successor.replicaOf());
    eventually(() -> former.infoField("replication", "master_link_status").equals("up"));
    eventually(() -> former.offset() == successor.offset());
    assertThat(successor.infoNumber("stats", "sync_full")).isZero();
    assertThat(former.digest()).isEqualTo(successor.digest());
  }

  @Test
  @Simulated
  void disablingTheAofShouldAllowWritesAgainOnAFullDisk() {
    SimulatedServer server = SimulatedServer.start("save \"\"");
    server.disk.fillUpTo(0);
    eventually(() -> server.tryWrite("SET", "k", "v".repeat(10_000)).contains("MISCONF"));

    server.client().text("CONFIG", "SET", "appendonly", "no");
    eventually(() -> RespClient.render(server.client().call("SET", "k", "later")).contains("OK"));

    server.disk.freeForeignSpace();
    server.client().text("CONFIG", "SET", "appendonly", "yes");
    eventually(() -> server.infoField("persistence", "aof_rewrite_in_progress").equals("0"));
    server.stop();
    server.restart();
    assertThat(server.client().text("GET", "k")).isEqualTo("later");
  }

  @Test
  @Simulated
  void startupWithAofDisabledShouldDeleteLeftoverRewriteFiles() {
    SimulatedServer server = SimulatedServer.start("appendonly no", "rdb-key-save-delay 1000000");
    server.client().text("DEBUG", "POPULATE", 100);
    server.client().text("BGREWRITEAOF");
    String aof = server.directory().resolve("appendonlydir").toString();
    sleepMillis(1000);
    server.kill();
    assertThat(server.disk.list(aof).keySet()).anyMatch(name -> name.startsWith("temp-"));

    server.restart();

    assertThat(server.disk.list(aof).keySet()).noneMatch(name -> name.startsWith("temp-"));
  }

  @Test
  @Simulated
  void enablingTheAofOnAFullDiskShouldCompleteOnceSpaceIsFreed() {
    SimulatedServer server = SimulatedServer.start("appendonly no");
    server.client().text("SET", "k", "v");
    server.disk.fillUpTo(0);
    server.client().text("CONFIG", "SET", "appendonly", "yes");
    sleepMillis(5000);
    assertThat(server.info("persistence"))
        .containsEntry("aof_rewrite_in_progress", "0")
        .containsEntry("aof_rewrite_scheduled", "1");

    server.disk.freeForeignSpace();
    eventually(() -> server.infoNumber("persistence", "aof_crash_safe") == 1);
    server.kill();
    server.restart("appendonly yes");

    assertThat(server.client().text("GET", "k")).isEqualTo("v");
  }

  @Test
  @Simulated
  void keysFlushedDuringBgsaveShouldNotReappearAfterARestart() {
    SimulatedServer server = SimulatedServer.start("appendonly no", "save 3600 100000");
    RespClient client = server.client();
    client.text("DEBUG", "POPULATE", "2000");
    client.text("SAVE");
    client.text("CONFIG", "SET", "rdb-key-save-delay", "500");
    client.text("BGSAVE");
    eventually(() -> server.infoNumber("persistence", "current_save_keys_processed") > 0);
    client.text("FLUSHALL");
    // After the running BGSAVE, the server saves again, now with an empty dataset. INFO does not
    // report that second save, so watch the file size.
    eventually(() -> Files.size(server.directory().resolve("dump.rdb")) < 1000);
    server.kill();
    server.restart();
    assertThat(server.client().text("DBSIZE")).isEqualTo("0");
  }

  @Test
  @Simulated
  void aFailedBgsaveShouldStopWritesUntilASaveSucceeds() {
    SimulatedServer server = SimulatedServer.start("appendonly no", "save 3600 1");
    RespClient client = server.client();
    client.text("SET", "k", "v");
    server.disk.fillUpTo(0);
    client.text("BGSAVE");
    eventually(() -> server.infoField("persistence", "rdb_last_bgsave_status").equals("err"));
    assertThat(RespClient.render(client.call("SET", "k", "w")))
        .startsWith("-MISCONF Redis is configured to save RDB snapshots, but it's currently");
    assertThat(RespClient.render(client.call("EVAL", "#!lua\nreturn 1", "0")))
        .startsWith("-MISCONF");
    assertThat(client.text("GET", "k")).isEqualTo("v");
    assertThat(RespClient.render(client.call("PING"))).startsWith("-MISCONF");
    assertThat(client.text("EVAL", "return redis.call('PING')", "0")).isEqualTo("PONG");
    client.text("CONFIG", "SET", "stop-writes-on-bgsave-error", "no");
    assertThat(client.text("PING")).isEqualTo("PONG");
    client.text("SET", "k", "x");
    client.text("CONFIG", "SET", "stop-writes-on-bgsave-error", "yes");
    server.disk.freeForeignSpace();
    client.text("SAVE");
    client.text("SET", "k", "y");
    client.text("SET", "brief", "z", "PX", "1000");
    client.text("SAVE");
    server.kill();
    sleepMillis(1000);
    server.restart();
    assertThat(server.infoNumber("persistence", "rdb_last_load_keys_loaded")).isEqualTo(1);
    assertThat(server.infoNumber("persistence", "rdb_last_load_keys_expired")).isEqualTo(1);
  }

  @Test
  void anAofContainingReplconfGetackShouldLoad() throws Exception {
    try (InProcessServer server = InProcessServer.start()) {
      try (RawReplica replica = RawReplica.psyncAsServer(server.port())) {
        server.client().text("SET", "k", "v");
        assertThat(server.client().call("WAIT", "1", "10000")).isEqualTo(1L);
        assertThat(new String(replica.stream(), StandardCharsets.US_ASCII)).contains("GETACK");
      }
      server.stop();
      server.restart();
      assertThat(server.client().text("GET", "k")).isEqualTo("v");
    }
  }

  @Test
  void aTornTailShouldBeTruncatedAndLogged() throws Exception {
    try (LiveServer server = LiveServer.start(SMALL)) {
      fill(server);
      String digest = server.digest();
      server.stop();
      Path last = Segments.of(server.logDirectory()).getLast();
      String torn = "*3\r\n$3\r\nSET\r\n$4\r\nhalf\r\n$9\r\nof";
      Files.writeString(last, torn, StandardCharsets.US_ASCII, StandardOpenOption.APPEND);

      server.restart();

      assertThat(server.digest()).isEqualTo(digest);
      assertThat(server.log())
          .contains(
              "truncated a torn tail of " + torn.length() + " bytes from " + last.getFileName());
      server.client().text("SET", "half", "whole");
      String grown = server.digest();
      server.stop();
      server.restart();
      assertThat(server.digest()).isEqualTo(grown);
    }
  }

  @Test
  void startupShouldFailOnACorruptSegment(@TempDir Path directory) throws Exception {
    Path segment;
    try (InProcessServer server = InProcessServer.start(directory, SMALL)) {
      fill(server);
      server.stop();
      List<Path> segments = Segments.of(server.logDirectory());
      assertThat(segments).hasSizeGreaterThan(2);
      segment = segments.get(1);
    }
    byte[] before = Files.readAllBytes(segment);
    overwrite(segment, before.length / 2, "garbage!");
    byte[] corrupt = Files.readAllBytes(segment);

    String error = LiveServer.startupFailure(directory, SMALL);

    assertThat(error).contains("The AOF is corrupt", segment.getFileName().toString(), "offset");
    assertThat(Files.readAllBytes(segment)).as("nothing is changed").isEqualTo(corrupt);
    Files.write(segment, before);
    try (InProcessServer repaired = InProcessServer.start(directory, SMALL)) {
      assertThat(repaired.client().text("GET", "counter")).isEqualTo("1");
    }
  }

  @Test
  void stockRedisShouldLoadTheSameDatasetFromTheAofDirectory(@TempDir Path directory)
      throws Exception {
    try (InProcessServer server = InProcessServer.start(directory, SMALL)) {
      fill(server);
      rewriteAof(server);
      fill(server);
      server.client().text("SELECT", "7");
      server.client().text("SET", "elsewhere", "x");
      String digest = server.digest();
      server.stop();

      // Give Redis a copy of the AOF directory, because Redis modifies the files that it loads.
      Path copy = Files.createDirectory(directory.resolve("copy"));
      copy(server.logDirectory(), copy.resolve("appendonlydir"));
      String[] stock = {"--appendonly", "yes", "--enable-debug-command", "yes"};
      try (RealRedis redis = RealRedis.startIn(copy, stock)) {
        assertThat(redis.digest()).isEqualTo(digest);
        redis.client().text("SELECT", "7");
        assertThat(redis.client().text("GET", "elsewhere")).isEqualTo("x");
      }
    }
  }

  private static void fill(Peer server) {
    RespClient client = server.client();
    client.text("SELECT", "0");
    client.text("SET", "mortal", "1", "EX", "5000");
    client.text("SET", "brief", "1", "PX", "1");
    client.text("INCR", "counter");
    client.text("MULTI");
    client.text("SELECT", "2");
    client.text("MSET", "m1", "1", "m2", "2");
    client.text("EXEC");
    client.text("SELECT", "0");
    Traffic.set(server.port(), "key", 200, 1000, 300_000);
    client.text("DEL", "key:7", "key:8");
    client.call("GET", "brief");
    if (client.call("GET", "counter") instanceof byte[] value && value[0] != '1') {
      client.text("SET", "counter", "1");
    }
  }

  private static void rewriteAof(Peer server) {
    server.client().text("BGREWRITEAOF");
    await()
        .atMost(Followers.TIMEOUT)
        .until(() -> server.infoNumber("persistence", "aof_rewrite_in_progress") == 0);
    assertThat(server.infoField("persistence", "aof_last_bgrewrite_status")).isEqualTo("ok");
  }

  private static void overwrite(Path file, long position, String text) throws IOException {
    try (RandomAccessFile open = new RandomAccessFile(file.toFile(), "rw")) {
      open.seek(position);
      open.write(text.getBytes(StandardCharsets.US_ASCII));
    }
  }

  private static void copy(Path from, Path to) throws IOException {
    Files.createDirectory(to);
    try (Stream<Path> files = Files.list(from)) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        Files.copy(file, to.resolve(file.getFileName()));
      }
    }
  }

  @Test
  @Simulated
  void debugPopulateKeysShouldSurviveACleanRestart() {
    SimulatedServer server = SimulatedServer.start("appendonly yes");
    server.client().text("DEBUG", "POPULATE", "1000");
    server.stop();
    server.restart();
    assertThat(server.client().text("DBSIZE")).isEqualTo("1000");
  }

  @Test
  void loadingTheAofShouldNotRepublishMessages() {
    try (InProcessServer server = InProcessServer.start("--appendonly", "yes");
        RawReplica _ = RawReplica.psync(server.port());
        RespClient listener = RespClient.connect(server.port())) {
      listener.call("SUBSCRIBE", "channel");
      server.client().text("PUBLISH", "channel", "first");
      assertThat(RespClient.render(listener.read())).contains("first");
      server.client().text("DEBUG", "LOADAOF");
      server.client().text("PUBLISH", "channel", "second");
      assertThat(RespClient.render(listener.read())).contains("second");
    }
  }
}
