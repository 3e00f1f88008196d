package dev.millrace.engine.integration.replica;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.testing.InProcessServer;
import dev.millrace.engine.testing.LaterPeers;
import dev.millrace.engine.testing.Peer;
import dev.millrace.engine.testing.RealRedis;
import dev.millrace.engine.testing.RespClient;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the {@code skip-unsupported-types} directive, using arrays and vector sets from Redis 8.8.
 */
@Timeout(120)
@Tag("server")
@Tag("long")
class SkippedTypesTest {
  private static final String[] SKIP = {"--skip-unsupported-types", "yes"};
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final String DATA =
      "SET kept 1;ARSET array 0 a 7 1.5 a-string-of-some-length;ARINSERT ring x;"
          + "ARSET array 18446744073709551000 far;VADD vectors VALUES 2 1 0.5 e SETATTR {};"
          + "VADD vectors VALUES 2 0 1 f;RPUSH list a b";

  @TempDir Path directory;

  private static RealRedis source() {
    RealRedis redis =
        LaterPeers.REDIS_8.start(
            "--repl-diskless-sync-delay", "0", "--enable-debug-command", "yes");
    run(redis, DATA);
    return redis;
  }

  private static void run(Peer server, String commands) {
    for (String command : commands.split(";", -1)) {
      Object reply = server.client().call((Object[]) command.split(" ", -1));
      assertThat(RespClient.render(reply)).as(command).doesNotContain("ERR", "WRONGTYPE");
    }
  }

  private static Object dump(Peer server, String key) {
    return Objects.requireNonNull(server.client().call("DUMP", key));
  }

  private static void awaitStream(RealRedis master, InProcessServer replica) {
    await()
        .atMost(TIMEOUT)
        .until(() ->
            "up".equals(replica.info("replication").get("master_link_status"))
                && replica.offset() == master.offset());
  }

  @Test
  void anRdbWithUnsupportedTypesShouldLoadOnlyIfSkippingIsEnabled() throws IOException {
    try (RealRedis redis = source()) {
      run(redis, "SAVE");
      Files.copy(redis.directory().resolve("dump.rdb"), directory.resolve("dump.rdb"));
    }
    byte[] original = Files.readAllBytes(directory.resolve("dump.rdb"));
    assertThatThrownBy(() -> InProcessServer.start(directory).close())
        .hasStackTraceContaining("skip-unsupported-types yes");

    try (InProcessServer server = InProcessServer.start(directory, SKIP)) {
      assertThat(server.client().text("DBSIZE")).isEqualTo("2");
      assertThat(server.infoNumber("persistence", "skipped_keys")).isEqualTo(3);
      assertThat(server.info("persistence").values())
          .contains("kind=keys,type=vectorset,count=1,examples=vectors");
      assertThat(RespClient.render(server.client().call("RENAME", "array", "b")))
          .contains("no such key");
      run(server, "SAVE");
    }

    try (Stream<Path> files = Files.list(directory)) {
      List<Path> kept = files.filter(file -> file.toString().contains(".rdb.original-")).toList();
      assertThat(kept).hasSize(1);
      assertThat(kept.getFirst()).hasBinaryContent(original);
    }
  }

  @Test
  void importingARedisAofShouldSkipCommandsOnUnsupportedTypes() {
    try (RealRedis redis = LaterPeers.REDIS_8.startIn(directory, "--appendonly", "yes")) {
      run(redis, DATA + ";MULTI;ARSET array 1 b;INCR kept;EXEC;RENAME ring other");
      redis.stop();
    }
    assertThatThrownBy(() -> InProcessServer.start(directory).close())
        .hasStackTraceContaining("skip-unsupported-types yes");

    try (InProcessServer server = InProcessServer.start(directory, SKIP)) {
      assertThat(server.client().text("DBSIZE")).isEqualTo("2");
      assertThat(server.client().text("GET", "kept")).isEqualTo("2");
      assertThat(server.infoNumber("persistence", "skipped_commands")).isEqualTo(6);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"0", "1"})
  void l5_aReplicaShouldSkipOnlyUnsupportedKeys(String delay) {
    try (RealRedis master = source();
        InProcessServer replica =
            InProcessServer.start(
                directory,
                SKIP[0],
                SKIP[1],
                "--enable-debug-command",
                "yes",
                "--repl-apply-delay",
                delay)) {
      replica.follow(master.port());
      awaitStream(master, replica);
      run(
          master,
          "MULTI;ARSET array 1 b;INCR kept;VREM vectors f;EXEC;RENAME ring renamed;"
              + "COPY array copy;COPY array copy2 REPLACE;EXPIRE copy 1000;MOVE copy2 1;"
              + "SWAPDB 1 2;SET doomed 1;DEL copy doomed;SET renamed string;"
              + "ARSET target 0 a;RENAME list target;SELECT 2;FLUSHDB;SELECT 0");
      master.client().call("RESTORE", "array2", 0, dump(master, "array"));
      master.client().call("RESTORE", "vectors2", 0, dump(master, "vectors"));
      awaitStream(master, replica);
      await().atMost(TIMEOUT).until(() -> replica.infoNumber("persistence", "skipped_keys") == 5);
      assertThat(replica.infoNumber("persistence", "skipped_commands")).isEqualTo(3);

      replica.stop();
      replica.restart("--replicaof", "127.0.0.1", Integer.toString(master.port()));
      run(master, "VADD vectors VALUES 2 1 1 g;DEL array array2 vectors vectors2;INCR kept");
      awaitStream(master, replica);
      await().atMost(TIMEOUT).until(() -> "3".equals(replica.client().text("GET", "kept")));

      assertThat(master.infoNumber("stats", "sync_full")).isEqualTo(1);
      assertThat(replica.digest()).isEqualTo(master.digest());
      if (delay.equals("0")) {
        run(replica, "REPLICAOF NO ONE");
        assertThat(replica.infoField("replication", "master_replid2")).matches("0+");
      }
    }
  }

  @Test
  void l5_replicationShouldStopIfACommandMixesSupportedAndUnsupportedTypes() {
    try (RealRedis master = source()) {
      Object payload = dump(master, "vectors");
      List<List<Object>> mixing =
          List.of(
              List.of("RENAME", "ring", "kept"),
              List.of("COPY", "array", "kept", "REPLACE"),
              List.of("RESTORE", "kept", 0, payload, "REPLACE"),
              List.of("SET", "array", "string", "XX"));
      for (List<Object> command : mixing) {
        run(master, "SET kept 1");
        try (InProcessServer replica = InProcessServer.start(SKIP)) {
          replica.follow(master.port());
          awaitStream(master, replica);
          master.client().call(command.toArray());

          await()
              .atMost(TIMEOUT)
              .until(() -> replica.info("replication").containsKey("repl_stuck"));
          assertThat(replica.infoField("replication", "repl_stuck_reason"))
              .contains("'" + command.getFirst() + "'", "mixes a key");
          assertThat(replica.client().text("GET", "kept")).isEqualTo("1");
        }
      }
    }
  }
}
