package dev.millrace.tools.bucket;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.process.ServerProcess;
import dev.millrace.tools.CommandLineRun;
import dev.millrace.tools.LiveServer;
import dev.millrace.tools.store.FakeS3;
import dev.millrace.tools.store.MemoryStore;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.Protocol;
import redis.clients.jedis.util.SafeEncoder;

/** Tests the backup commands against an S3 bucket, with real servers. */
@Timeout(180)
@Tag("server")
class BucketCommandsTest {
  private static final String BUCKET = "s3://backups/prod";

  @TempDir Path root;
  private final MemoryStore store = new MemoryStore();
  private final FakeS3 s3 = new FakeS3(store);

  BucketCommandsTest() throws IOException {}

  @AfterEach
  void close() throws IOException {
    s3.close();
  }

  private CommandLineRun run(Object... arguments) {
    return CommandLineRun.of(Stream.concat(Stream.of(arguments), s3.options().stream()).toArray());
  }

  private String succeed(Object... arguments) {
    CommandLineRun run = run(arguments);
    assertThat(run.status()).as("%s%s", run.out(), run.err()).isZero();
    return run.out();
  }

  private LiveServer start(String name, String... directives) throws Exception {
    return new LiveServer(
        Files.createDirectories(root.resolve(name)),
        Stream.concat(Stream.of("--enable-debug-command", "yes"), Stream.of(directives))
            .toArray(String[]::new));
  }

  private static String digest(LiveServer server) {
    return SafeEncoder.encode(
        (byte[])
            server
                .client()
                .sendCommand(() -> "DEBUG".getBytes(StandardCharsets.US_ASCII), "DIGEST"));
  }

  private static void write(LiveServer server, int from, int to) {
    for (int i = from; i < to; i++) {
      server.client().set("key:" + i, "v".repeat(i));
    }
  }

  @Test
  void backupAndRestoreCommandsShouldWorkOnABucket() throws Exception {
    try (LiveServer master = start("master")) {
      String address = "127.0.0.1:" + master.port();
      write(master, 0, 100);
      succeed("backup", address, BUCKET, "--once");
      succeed("restore", BUCKET, root.resolve("whole"), "--if-exists");
      assertThat(root.resolve("whole").toFile().list()).containsExactly("appendonlydir");
      master.client().select(2);
      write(master, 100, 200);
      succeed("backup", address, BUCKET, "--once");
      master.client().del("key:150");
      write(master, 200, 300);

      assertThat(succeed("backup", "status", BUCKET)).contains("covers", "status  ok");
      assertThat(succeed("aof", "verify", BUCKET)).contains("Intact");
      assertThat(succeed("aof", "inspect", BUCKET)).contains("/base-", "/stream-");
      assertThat(succeed("aof", "dump", BUCKET)).contains("SET key:199");
      assertThat(succeed("aof", "top", BUCKET)).contains("\n100 writes", "2  key:199");
      assertThat(succeed("aof", "keys", BUCKET)).contains("\n100 keys", "later writes");
      assertThat(succeed("history", BUCKET, "key:150")).contains("db 2  SET key:150");
      succeed("restore", BUCKET, "--key", "key:150", "--as", "old", "--into", address);
      assertThat(master.client().get("old")).hasSize(150);

      assertThat(succeed("restore", BUCKET, root.resolve("replica"), "--replica-of", address))
          .contains("--replicaof 127.0.0.1 " + master.port());
      assertThat(root.resolve("replica").toFile().list()).containsExactly("appendonlydir");
      try (LiveServer replica = start("replica", "--replicaof", "127.0.0.1", "" + master.port())) {
        awaitEqual(master, replica);
      }
      assertThat(master.client().info("stats")).contains("sync_full:1\r", "sync_partial_ok:2\r");
    }
  }

  @Test
  void theIfExistsOptionShouldTolerateAMissingBackupButNotAnS3Outage() throws Exception {
    Path data = root.resolve("data");
    assertThat(run("restore", BUCKET, data).err()).contains("contains no backup");
    assertThat(succeed("restore", BUCKET, data, "--if-exists")).contains("nothing was restored");
    assertThat(data).doesNotExist();

    store.before((_, name) -> {
      throw MemoryStore.unavailable(name);
    });
    CommandLineRun unreadable = run("restore", BUCKET, data, "--if-exists", "--s3-timeout", "1");
    assertThat(unreadable.status()).as(unreadable.err()).isEqualTo(1);
  }

  @Test
  @Tag("long")
  void shouldFailBeforeDownloadingIfAPartialResyncIsImpossible() throws Exception {
    int port = ServerProcess.freePort();
    ProcessBuilder redis =
        new ProcessBuilder(
            "redis-server",
            "--port",
            "" + port,
            "--bind",
            "127.0.0.1",
            "--dir",
            root.toString(),
            "--repl-backlog-size",
            "16kb",
            "--repl-diskless-sync-delay",
            "0");
    try (ServerProcess stock = new ServerProcess("redis", port, redis, root.resolve("redis.log"));
        LiveServer master =
            start("master", "--repl-backlog-size", "16kb", "--repl-log-max-gap-percent", "50")) {
      stock.awaitReady();
      for (int each : List.of(port, master.port())) {
        succeed("backup", "127.0.0.1:" + each, BUCKET + each, "--once");
        try (Jedis client = new Jedis("127.0.0.1", each, 30_000)) {
          for (int i = 0; i < 50; i++) {
            client.set("large", "v".repeat(100_000));
          }
        }
      }
      List<String> read = new CopyOnWriteArrayList<>();
      store.before((_, name) -> read.add(name));

      assertThat(refusal(port, port)).contains("keeps its stream only from", "repl-backlog-size");
      assertThat(refusal(master.port(), master.port())).contains("repl-log-max-gap-percent");
      assertThat(refusal(port, master.port())).contains("does not continue");
      assertThat(read).isNotEmpty().noneMatch(name -> name.endsWith(".zst"));
      assertThat(root.resolve("new")).doesNotExist();
    }
  }

  private String refusal(int backedUp, int master) {
    return run(
            "restore",
            BUCKET + backedUp,
            root.resolve("new"),
            "--replica-of",
            "127.0.0.1:" + master)
        .err();
  }

  @Test
  @Tag("long")
  void aStandbyBackupShouldWaitForTheActiveOne() throws Exception {
    try (LiveServer master = start("master")) {
      String address = "127.0.0.1:" + master.port();
      Runnable backup = () -> run("backup", address, BUCKET, "--upload-every", "1s");
      Thread first = Thread.ofPlatform().start(backup);
      awaitBackedUp(master, "first");
      Thread second = Thread.ofPlatform().start(backup);
      assertThat(run("backup", address, BUCKET, "--once").err()).contains("is writing to");
      assertThat(store.list("2-")).isEmpty();

      first.interrupt();
      first.join();
      awaitBackedUp(master, "second");
      second.interrupt();
      second.join();
      assertThat(master.client().info("stats")).contains("sync_full:1\r");
      assertThat(succeed("backup", "status", BUCKET)).doesNotContain("gap");
    }
  }

  private void awaitBackedUp(LiveServer server, String key) {
    server.client().set(key, "1");
    Awaitility.await()
        .atMost(Duration.ofSeconds(60))
        .pollInterval(Duration.ofSeconds(1))
        .until(() -> run("restore", BUCKET, "--key", key, "--dry-run").status() == 0);
  }

  @Test
  @Tag("long")
  void shouldBackUpEachShardOfACluster() throws Exception {
    String firstBus = "" + ServerProcess.freePort();
    String secondBus = "" + ServerProcess.freePort();
    try (LiveServer first = start("first", "--cluster-enabled", "yes", "--cluster-port", firstBus);
        LiveServer second =
            start("second", "--cluster-enabled", "yes", "--cluster-port", secondBus)) {
      first.client().clusterAddSlotsRange(0, 8191);
      second.client().clusterAddSlotsRange(8192, 16383);
      first
          .client()
          .sendCommand(
              Protocol.Command.CLUSTER, "MEET", "127.0.0.1", "" + second.port(), secondBus);
      for (LiveServer node : List.of(first, second)) {
        Awaitility.await()
            .atMost(Duration.ofSeconds(60))
            .until(() -> node.client().clusterInfo().contains("cluster_state:ok"));
      }
      first.client().set("b", "first");
      succeed("backup", "127.0.0.1:" + first.port(), BUCKET, "--once");
      second.client().set("a", "second");
      succeed("backup", "127.0.0.1:" + second.port(), BUCKET, "--once");

      assertThat(succeed("restore", BUCKET, "--dry-run")).contains("db 0  a", "db 0  b");
      succeed("restore", BUCKET, root.resolve("new"));
      assertThat(root.resolve("new").toFile().list())
          .hasSize(2)
          .allMatch(name -> name.startsWith("shard-"));
      assertThat(run("aof", "dump", BUCKET).err()).contains("name one of its shards");
      String shard = "shard-" + second.client().clusterMyId().substring(0, 8);
      assertThat(succeed("aof", "dump", BUCKET + "/" + shard)).contains("SET a second");
    }
  }

  /**
   * Uses a replica's AOF directory to imitate a backup from an earlier release. Both have the same
   * format: they keep their metadata in {@code ledger/}, whereas current backups use index files.
   */
  @Test
  @Tag("long")
  void anOldFormatBackupShouldResumeAfterBeingCopiedToABucket() throws Exception {
    try (LiveServer master = start("master")) {
      write(master, 0, 100);
      try (LiveServer replica = start("old", "--replicaof", "127.0.0.1", "" + master.port())) {
        awaitEqual(master, replica);
        write(master, 100, 200);
        awaitEqual(master, replica);
      }
      write(master, 200, 300);

      succeed("backup", "copy", root.resolve("old"), BUCKET);
      succeed("backup", "127.0.0.1:" + master.port(), BUCKET, "--once");
      succeed("restore", BUCKET, root.resolve("new"));

      assertThat(master.client().info("stats")).contains("sync_full:1\r");
      try (LiveServer restored = start("new")) {
        assertThat(digest(restored)).isEqualTo(digest(master));
      }
    }
  }

  private static void awaitEqual(LiveServer master, LiveServer replica) {
    Awaitility.await()
        .atMost(Duration.ofSeconds(60))
        .ignoreExceptions()
        .until(() -> digest(replica).equals(digest(master)));
  }
}
