package dev.millrace.tools.bucket;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.testing.LiveServer;
import dev.millrace.engine.testing.NetworkNamespace;
import dev.millrace.engine.testing.Program;
import dev.millrace.engine.testing.RespClient;
import dev.millrace.engine.testing.Signals;
import dev.millrace.engine.testing.SteadyWriter;
import dev.millrace.process.ServerProcess;
import dev.millrace.tools.CommandLineRun;
import dev.millrace.tools.Millrace;
import dev.millrace.tools.store.FakeS3;
import dev.millrace.tools.store.FaultyProxy;
import dev.millrace.tools.store.FaultyProxy.Fault;
import dev.millrace.tools.store.SeaweedFs;
import java.io.IOException;
import java.io.InputStream;
import java.lang.ProcessBuilder.Redirect;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Tests the backup commands end to end, with real servers and SeaweedFS as the S3 store. A proxy
 * fails one S3 request in ten.
 */
@Tag("server")
@Tag("long")
@Timeout(400)
@ExtendWith(NetworkNamespace.class)
class BucketEndToEndTest {
  private final String bucket = "s3://backups/" + UUID.randomUUID();
  private final SplittableRandom random = new SplittableRandom(1);
  private final SplittableRandom faults = new SplittableRandom(2);
  private final List<AutoCloseable> started = new ArrayList<>();
  private Path root;
  private FaultyProxy proxy;

  /** A continuous backup in a process of its own. */
  private record Writer(Process process, int metricsPort) implements AutoCloseable {
    /** The value of a metric; -1 if it is absent. */
    long metric(String name) throws IOException {
      try (InputStream in =
          URI.create("http://127.0.0.1:" + metricsPort + "/metrics").toURL().openStream()) {
        return new String(in.readAllBytes(), StandardCharsets.UTF_8)
            .lines()
            .filter(line -> line.startsWith("millrace_backup_" + name))
            .mapToLong(line -> Long.parseLong(line.substring(line.lastIndexOf(' ') + 1)))
            .max()
            .orElse(-1);
      }
    }

    @Override
    public void close() {
      process.destroyForcibly().onExit().join();
    }
  }

  @BeforeEach
  void start() throws IOException {
    root = NetworkNamespace.newDirectory();
    Files.writeString(
        root.resolve("keys"),
        "[default]\naws_access_key_id="
            + FakeS3.KEY_ID
            + "\naws_secret_access_key="
            + FakeS3.SECRET);
    proxy = closeAfterTest(new FaultyProxy(SeaweedFs.port()));
    proxy.otherwise(() -> Fault.quickOrNone(faults, 10));
  }

  @AfterEach
  void stop() throws Exception {
    for (AutoCloseable each : started.reversed()) {
      each.close();
    }
  }

  @Test
  void aBackupShouldSurviveAnS3Outage() throws Exception {
    LiveServer master = server("master");
    write(master, 2_000);
    Writer writer = writer(master);
    awaitStored();
    long beforeSecond = awaitStored();
    String before = digest(master);

    proxy.otherwise(() -> Fault.STALL);
    write(master, 2_000);
    await()
        .until(
            () -> writer.metric("lag_seconds") >= 12 && writer.metric("failed_requests_total") > 0);
    // Wait until the backup logs a timeout. The failed_requests_total metric does not prove a
    // timeout, because it also counts the faults injected before the S3 outage.
    await().until(() -> Files.readString(root.resolve("output")).contains("timed out"));
    assertThat(writer.metric("last_upload_timestamp_seconds"))
        .isBetween(beforeSecond - 10, beforeSecond + 10);
    proxy.otherwise(() -> Fault.quickOrNone(faults, 10));

    awaitStored();
    await().until(() -> writer.metric("lag_seconds") < 5);
    assertThat(restoredDigest()).isEqualTo(digest(master));
    assertThat(restoredDigest("--to", "@" + beforeSecond)).isEqualTo(before);
    assertThat(succeed("aof", "verify", bucket)).contains("Intact");
    assertThat(Files.readString(root.resolve("output"))).doesNotContain(FakeS3.SECRET);
    assertThat(info(master, "sync_full")).isEqualTo("1");
  }

  @Test
  void aBackupShouldResumeAfterACrash() throws Exception {
    LiveServer master = server("master");
    SteadyWriter load = closeAfterTest(SteadyWriter.start(master.port(), "counter", 500));
    for (int round = 0; round < 3; round++) {
      try (Writer _ = writer(master)) {
        awaitStored();
        write(master, 5_000);
        Thread.sleep(random.nextInt(1_000));
      }
      assertThat(succeed("aof", "verify", bucket)).contains("Intact");
    }
    load.stop();
    writer(master);

    awaitStored();
    assertThat(restoredDigest()).isEqualTo(digest(master));
    assertThat(succeed("backup", "status", bucket)).doesNotContain("gap");
    assertThat(info(master, "sync_full")).isEqualTo("1");
  }

  @Test
  void aStandbyShouldFenceAFrozenBackupProcess() throws Exception {
    LiveServer master = server("master");
    Writer first = writer(master);
    awaitStored();
    Writer second = writer(master);
    await().until(() -> second.metric("requests_total{operation=\"get\"}") > 3);
    assertThat(second.metric("active")).isZero();

    write(master, 1_000);
    Signals.freeze(first.process().pid());
    proxy.otherwise(() -> Fault.UNAVAILABLE);
    await()
        .until(() -> Files.readString(root.resolve("output")).contains("cannot check the lease"));
    proxy.otherwise(() -> Fault.quickOrNone(faults, 10));
    write(master, 1_000);
    awaitStored();
    assertThat(second.metric("active")).isOne();
    Signals.thaw(first.process().pid());
    write(master, 1_000);

    assertThat(first.process().waitFor(Duration.ofMinutes(2))).isTrue();
    assertThat(first.process().exitValue()).isOne();
    awaitStored();
    assertThat(restoredDigest()).isEqualTo(digest(master));
    assertThat(succeed("aof", "verify", bucket)).contains("Intact");
  }

  @Test
  void aReplicaSeededFromS3ShouldAvoidAFullSync() throws Exception {
    LiveServer master = server("master");
    write(master, 30_000);
    SteadyWriter load = closeAfterTest(SteadyWriter.start(master.port(), "counter", 500));
    writer(master);
    awaitStored();
    String fullSyncs = info(master, "sync_full");

    succeed(
        "restore", bucket, root.resolve("replica"), "--replica-of", "127.0.0.1:" + master.port());
    LiveServer replica = server("replica", "--replicaof", "127.0.0.1", "" + master.port());
    await().until(() -> info(replica, "master_link_status").equals("up"));
    load.stop();

    await().until(() -> digest(replica).equals(digest(master)));
    assertThat(info(master, "sync_full")).isEqualTo(fullSyncs);
  }

  @Test
  void everyShardOfAClusterShouldBeRestored() throws Exception {
    List<LiveServer> nodes = new ArrayList<>();
    List<String> create =
        new ArrayList<>(List.of("redis-cli", "--cluster-yes", "--cluster", "create"));
    for (int i = 0; i < 3; i++) {
      nodes.add(
          server(
              "node" + i,
              "--cluster-enabled",
              "yes",
              "--cluster-port",
              "" + ServerProcess.freePort()));
      create.add("127.0.0.1:" + nodes.getLast().port());
    }
    Program.run(root, create.toArray(String[]::new)).outputOfSuccess();
    await()
        .until(() ->
            nodes.stream()
                .allMatch(node -> call(node, "CLUSTER", "INFO").contains("cluster_state:ok")));
    nodes.forEach(node -> write(node, 1_000));
    writer(nodes.getFirst());
    awaitStored();
    nodes.forEach(node -> write(node, 1_000));
    awaitStored();

    succeed("restore", bucket, root.resolve("restored"));
    try (Stream<Path> shards = Files.list(root.resolve("restored"))) {
      assertThat(shards.map(BucketEndToEndTest::digestOf))
          .containsExactlyInAnyOrderElementsOf(
              nodes.stream().map(BucketEndToEndTest::digest).toList())
          .doesNotContain("0".repeat(40));
    }
  }

  /**
   * The old backup is a test resource. It was created by running {@code backup --once} twice, using
   * a release that did not support buckets yet.
   */
  @Test
  void shouldCopyAnOldBackupDirectoryIntoABucket() throws IOException {
    Path release = Path.of("src/test/resources/backup-0.1.0");
    succeed("backup", "copy", release.resolve("backup"), bucket);

    assertThat(succeed("aof", "verify", bucket)).contains("Intact");
    assertThat(succeed("history", bucket, "user:7"))
        .isEqualTo(succeed("history", release.resolve("backup"), "user:7"))
        .contains("del user:7");
    assertThat(restoredDigest()).isEqualTo(Files.readString(release.resolve("digest")).strip());
  }

  private Writer writer(LiveServer server) throws IOException {
    int port = ServerProcess.freePort();
    List<String> command = NetworkNamespace.java(Millrace.class);
    command.addAll(
        withOptions(
            "backup",
            "127.0.0.1:" + server.port(),
            bucket,
            "--upload-every",
            "1s",
            "--delete-after",
            "10s",
            "--s3-timeout",
            10,
            "--work-dir",
            root,
            "--metrics-listen",
            "127.0.0.1:" + port));
    Redirect output = Redirect.appendTo(root.resolve("output").toFile());
    return closeAfterTest(
        new Writer(
            new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(output).start(),
            port));
  }

  /** Waits until the backup covers the next second, and returns that second. */
  private long awaitStored() {
    long second = System.currentTimeMillis() / 1000 + 1;
    await()
        .untilAsserted(() -> {
          String end =
              succeed("backup", "status", bucket, "--prometheus")
                  .replaceAll("(?s).*\n\\w+_end_timestamp_seconds (\\d+).*", "$1");
          assertThat(Long.parseLong(end))
              .as(Files.readString(root.resolve("output")))
              .isGreaterThan(second);
        });
    return second;
  }

  private String restoredDigest(String... options) throws IOException {
    Path directory = Files.createTempDirectory(root, "restored");
    succeed(Stream.concat(Stream.of("restore", bucket, directory), Stream.of(options)).toArray());
    return digestOf(directory);
  }

  private String succeed(Object... arguments) {
    CommandLineRun run = CommandLineRun.of(withOptions(arguments).toArray());
    assertThat(run.status()).as("%s%s", run.out(), run.err()).isZero();
    return run.out();
  }

  private List<String> withOptions(Object... arguments) {
    return Stream.concat(
            Stream.of(arguments),
            Stream.of("--endpoint", proxy.url(), "--credentials-file", root.resolve("keys")))
        .map(String::valueOf)
        .toList();
  }

  private LiveServer server(String name, String... directives) throws IOException {
    return closeAfterTest(
        LiveServer.startIn(
            Files.createDirectories(root.resolve(name)),
            Stream.concat(Stream.of("--appendonly", "yes"), Stream.of(directives))
                .toArray(String[]::new)));
  }

  /**
   * Writes 1 KB values to random keys. Tolerates MOVED, which a cluster node returns for keys of
   * other shards.
   */
  private void write(LiveServer server, int count) {
    byte[] value = new byte[512];
    try (RespClient client = RespClient.connect(server.port())) {
      for (int i = 0; i < count; i++) {
        random.nextBytes(value);
        client.send("SET", "key:" + random.nextInt(100_000), HexFormat.of().formatHex(value));
      }
      for (int i = 0; i < count; i++) {
        assertThat(client.readWire()).matches("(?s)(\\+OK|-MOVED).*");
      }
    }
  }

  private <T extends AutoCloseable> T closeAfterTest(T resource) {
    started.add(resource);
    return resource;
  }

  private static String digestOf(Path directory) {
    try (LiveServer server = LiveServer.startIn(directory, "--appendonly", "yes")) {
      return digest(server);
    }
  }

  private static String digest(LiveServer server) {
    return call(server, "DEBUG", "DIGEST");
  }

  private static String info(LiveServer server, String field) {
    return call(server, "INFO").replaceAll("(?s).*\n" + field + ":(\\S*).*", "$1");
  }

  private static String call(LiveServer server, Object... command) {
    try (RespClient client = RespClient.connect(server.port())) {
      return RespClient.render(client.call(command));
    }
  }

  private static ConditionFactory await() {
    return Awaitility.await()
        .atMost(Duration.ofSeconds(90))
        .pollInterval(Duration.ofMillis(500))
        .ignoreExceptions();
  }
}
