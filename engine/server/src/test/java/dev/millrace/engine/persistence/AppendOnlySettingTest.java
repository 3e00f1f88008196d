package dev.millrace.engine.persistence;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.testing.InProcessServer;
import dev.millrace.engine.testing.RawReplica;
import dev.millrace.engine.testing.RealRedis;
import dev.millrace.engine.testing.RespClient;
import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests toggling {@code appendonly} at runtime, and BGREWRITEAOF with the AOF disabled. */
@Timeout(60)
@Tag("server")
class AppendOnlySettingTest {
  private static final String STARTED = "Background append only file rewriting started";

  @TempDir Path directory;

  @Test
  void disablingTheAofShouldAbortARewriteInProgress() {
    try (InProcessServer server = start("yes")) {
      RespClient client = server.client();
      client.text("SET", "k", "v");
      client.text("CONFIG", "SET", "rdb-key-save-delay", "30000000");
      assertThat(client.text("BGREWRITEAOF")).isEqualTo(STARTED);
      assertThat(client.wire("BGREWRITEAOF")).contains("already in progress");

      client.text("CONFIG", "SET", "appendonly", "no", "rdb-key-save-delay", "0");
      assertThat(server.infoField("persistence", "aof_rewrite_in_progress")).isEqualTo("0");
      assertThat(client.text("BGREWRITEAOF")).startsWith("Background append only file rewriting s");
      awaitRewritten(server, 2);
      assertThat(server.infoField("persistence", "aof_last_bgrewrite_status")).isEqualTo("ok");
    }
  }

  @Test
  void aNewAofShouldStayBehindASymbolicLink(@TempDir Path disk) throws IOException {
    Path link = Files.createSymbolicLink(directory.resolve("appendonlydir"), disk);
    try (InProcessServer server = start("yes")) {
      server.client().text("SET", "old", "1");
      server.client().text("SAVE");
    }
    try (InProcessServer server = start("no")) {
      server.client().text("CONFIG", "SET", "appendonly", "yes");
      awaitRewritten(server, 1);
      server.client().text("SET", "new", "2");
      await().until(() -> !Files.exists(disk.resolve("appendonlydir.previous")));
    }
    assertThat(link).isSymbolicLink();
    assertThat(disk).isDirectoryContaining("glob:**/appendonlydir.old-*");

    // What a crash in the middle of the move leaves.
    Path moving = Files.createDirectory(disk.resolve("appendonlydir.moving"));
    Files.move(disk.resolve("appendonly.aof.manifest"), moving.resolve("appendonly.aof.manifest"));
    try (InProcessServer server = start("yes")) {
      assertThat(server.client().call("EXISTS", "old", "new")).isEqualTo(2L);
    }
    assertThat(moving).doesNotExist();
  }

  @Test
  void anAofThatCannotBeCreatedShouldCountAsAFailedRewrite() throws IOException {
    try (InProcessServer server = start("no")) {
      Path dangling =
          Files.createSymbolicLink(directory.resolve("appendonlydir"), directory.resolve("none"));
      server.client().text("CONFIG", "SET", "appendonly", "yes");
      await()
          .until(() -> server.infoField("persistence", "aof_last_bgrewrite_status").equals("err"));
      await().until(() -> server.infoNumber("persistence", "aof_rewrite_in_progress") == 0);

      Files.delete(dangling);
      await()
          .until(() -> server.infoField("persistence", "aof_last_bgrewrite_status").equals("ok"));
    }
  }

  @Test
  void bgrewriteaofShouldWorkWithTheAofDisabled() {
    try (InProcessServer server = start("no")) {
      RespClient client = server.client();
      for (int round = 1; round <= 2; round++) {
        client.text("SET", "k", "v" + round, "EX", "1000");
        assertThat(client.text("BGREWRITEAOF")).isEqualTo(STARTED);
        awaitRewritten(server, round);
        client.text("SET", "k", "later");

        assertThat(client.text("DEBUG", "LOADAOF")).isEqualTo("OK");
        assertThat(client.text("GET", "k")).isEqualTo("v" + round);
        assertThat((Long) client.call("TTL", "k")).isBetween(900L, 1000L);
      }
    }
    try (RealRedis redis =
        RealRedis.startIn(directory, "--appendonly", "yes", "--bind", "127.0.0.1")) {
      assertThat(redis.client().text("GET", "k")).isEqualTo("v2");
    }
  }

  @Test
  void shouldEnableTheAofInATransactionWhileAReplicaIsConnected() {
    try (InProcessServer server = start("no");
        RawReplica replica = RawReplica.psync(server.port())) {
      RespClient client = server.client();
      client.text("SET", "before", "1");
      client.text("MULTI");
      client.text("SET", "within", "1");
      client.text("CONFIG", "SET", "appendonly", "yes");
      assertThat(client.text("EXEC")).contains("OK");
      client.text("SET", "after", "1");
      awaitRewritten(server, 1);
      client.text("SET", "last", "1");

      await().until(() -> text(replica).contains("last"));
      assertThat(text(replica)).contains("before", "within", "after");
      await().until(() -> !directory.resolve("appendonlydir-replicas").toFile().exists());
    }
    try (InProcessServer server = start("yes")) {
      assertThat(server.client().call("EXISTS", "before", "within", "after", "last")).isEqualTo(4L);
    }
  }

  @Test
  void clientsShouldNotWaitForFsyncWhenAppendonlyIsOffEvenWithReplicas() {
    try (InProcessServer server =
            InProcessServer.start(directory, "--appendonly", "no", "--appendfsync", "always");
        RawReplica replica = RawReplica.psync(server.port())) {
      assertThat(server.client().text("SET", "k", "v")).isEqualTo("OK");
      await().until(() -> text(replica).contains("SET"));
    }
  }

  @Test
  void l7_aReplicationOnlyAofShouldBeRewrittenAutomatically() {
    try (InProcessServer server =
            InProcessServer.start(
                directory,
                "--appendonly",
                "no",
                "--save",
                "",
                "--aof-retention-size",
                "1gb",
                "--auto-aof-rewrite-min-size",
                "10kb");
        RawReplica replica = RawReplica.psync(server.port())) {
      server.client().text("SET", "k", "v".repeat(20_000));
      await().until(() -> baseBytes() > 200);
      assertThat(replica.startOffset()).isZero();
    }
  }

  private long baseBytes() {
    File[] bases =
        directory
            .resolve("appendonlydir-replicas")
            .toFile()
            .listFiles((_, name) -> name.startsWith("base-"));
    return bases == null ? 0 : Arrays.stream(bases).mapToLong(File::length).max().orElse(0);
  }

  private InProcessServer start(String appendonly) {
    return InProcessServer.start(directory, "--appendonly", appendonly, "--save", "");
  }

  private static void awaitRewritten(InProcessServer server, long times) {
    await()
        .until(() ->
            server.infoNumber("persistence", "aof_rewrites") == times
                && server.infoNumber("persistence", "aof_rewrite_in_progress") == 0);
  }

  private static String text(RawReplica replica) {
    return new String(replica.stream(), StandardCharsets.ISO_8859_1);
  }
}
