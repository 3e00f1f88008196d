package dev.millrace.engine.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.integration.Followers;
import dev.millrace.engine.integration.Segments;
import dev.millrace.engine.testing.Certificates;
import dev.millrace.engine.testing.InProcessServer;
import dev.millrace.engine.testing.RealRedis;
import dev.millrace.engine.testing.Signals;
import dev.millrace.engine.testing.Traffic;
import dev.millrace.process.ServerProcess;
import dev.millrace.process.SlowLink;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks that the replication stream arrives unchanged over TLS, where the master cannot use {@code
 * sendfile}.
 */
@Timeout(180)
@Tag("server")
class TlsReplicationTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final String[] SMALL_BACKLOG = {
    "--tls-replication", "yes", "--repl-backlog-size", "1mb", "--aof-segment-size", "1mb"
  };

  @TempDir Path directory;
  @TempDir Path replicaDirectory;
  private Certificates certificates;

  @BeforeEach
  void issue() throws Exception {
    certificates = new Certificates(directory.resolve("certificates"));
  }

  private InProcessServer start(Path at, int port, String... more) throws Exception {
    String[] all = Arrays.copyOf(SMALL_BACKLOG, SMALL_BACKLOG.length + more.length);
    System.arraycopy(more, 0, all, SMALL_BACKLOG.length, more.length);
    return InProcessServer.start(at, certificates.serverArguments(port, all));
  }

  @Test
  void l1_replicatedDataShouldArriveEncryptedAndUnchanged() throws Exception {
    int port = ServerProcess.freePort();
    int replicaPort = ServerProcess.freePort();
    try (InProcessServer master = start(directory, port);
        SlowLink link = SlowLink.to(port, 1L << 30);
        InProcessServer replica = start(replicaDirectory, replicaPort)) {
      link.record();
      Traffic.set(master.port(), "SECRET-KEY", 300, 10_000, 3_000_000);
      replica.follow(link.port());
      Followers.awaitEqual(master, replica);
      assertThat(master.info("replication").get("slave0")).contains("port=" + replicaPort + ",");

      // Overflow the backlog while the replica is disconnected, so that it resyncs from disk.
      link.failAfter(0);
      Traffic.set(master.port(), "SECRET-KEY", 300, 10_000, 6_000_000);
      link.heal();
      Followers.awaitEqual(master, replica);
      assertThat(master.infoNumber("stats", "sync_full")).isEqualTo(1);
      assertThat(master.infoNumber("replication", "repl_bytes_from_log")).isGreaterThan(3_000_000);
      assertThat(link.recorded().length()).isGreaterThan(9_000_000);
      assertThat(link.recorded()).doesNotContain("SECRET-KEY", "PSYNC", "REDIS");
      assertSameBytes(replica.offset());
    }
  }

  private void assertSameBytes(long end) throws IOException {
    Path masterAof = directory.resolve("appendonlydir");
    Path replicaAof = replicaDirectory.resolve("appendonlydir");
    await().atMost(TIMEOUT).until(() -> Segments.end(replicaAof) >= end);
    await().atMost(TIMEOUT).until(() -> Segments.end(masterAof) >= end);
    long start =
        Math.max(
            Segments.start(Segments.of(replicaAof).getFirst()),
            Segments.start(Segments.of(masterAof).getFirst()));
    int bytes = Math.toIntExact(end - start);
    assertThat(bytes).isGreaterThan(5_000_000);
    assertThat(Segments.from(start, replicaAof).readNBytes(bytes))
        .isEqualTo(Segments.from(start, masterAof).readNBytes(bytes));
  }

  @Test
  void shouldReplicateFromAndToStockServers() throws Exception {
    int first = ServerProcess.freePort();
    int middle = ServerProcess.freePort();
    int last = ServerProcess.freePort();
    String[] stock = {"--tls-replication", "yes", "--enable-debug-command", "yes"};
    try (RealRedis master =
            RealRedis.start(
                certificates.serverArguments(
                    first,
                    "--tls-replication",
                    "yes",
                    "--enable-debug-command",
                    "yes",
                    "--repl-diskless-sync-delay",
                    "0"));
        InProcessServer server = start(directory, middle);
        RealRedis replica = RealRedis.start(certificates.serverArguments(last, stock))) {
      Traffic.set(master.port(), "k", 200, 10_000, 2_000_000);
      server.follow(first);
      Followers.awaitEqual(master, server);
      replica.follow(middle);
      Followers.awaitEqual(server, replica);
      Traffic.set(master.port(), "k", 200, 10_000, 2_000_000);
      Followers.awaitEqual(master, replica);
      assertThat(server.client().text("REPLICAOF", "NO", "ONE")).isEqualTo("OK");
      assertThat(server.client().text("SET", "own", "1")).isEqualTo("OK");
      Followers.awaitEqual(server, replica);
    }
  }

  @Test
  @Tag("long")
  void migrateAndPromotionShouldWorkWithTls() throws Exception {
    int port = ServerProcess.freePort();
    String[] cluster = {
      "--tls-replication", "yes", "--tls-cluster", "yes", "--enable-debug-command", "yes"
    };
    try (RealRedis master = RealRedis.start(certificates.serverArguments(port, cluster));
        InProcessServer server = start(directory, ServerProcess.freePort(), cluster);
        SlowLink link = SlowLink.to(port, 1L << 30)) {
      link.record();
      server.client().text("SET", "SECRET-KEY", "v");
      String[] migrate = {"MIGRATE", "127.0.0.1", "" + link.port(), "SECRET-KEY", "0", "5000"};
      assertThat(server.client().text((Object[]) migrate)).isEqualTo("OK");
      assertThat(master.client().text("GET", "SECRET-KEY")).isEqualTo("v");
      assertThat(link.recorded()).isNotEmpty().doesNotContain("SECRET-KEY");

      server.follow(port);
      Followers.awaitEqual(master, server);
      Signals.freeze(master.processId());
      long startNanos = System.nanoTime();
      assertThat(server.client().text("REPLICAOF", "NO", "ONE")).isEqualTo("OK");
      assertThat(server.client().text("SET", "k", "v")).isEqualTo("OK");
      assertThat(Duration.ofNanos(System.nanoTime() - startNanos))
          .isLessThan(Duration.ofSeconds(5));
    }
  }
}
