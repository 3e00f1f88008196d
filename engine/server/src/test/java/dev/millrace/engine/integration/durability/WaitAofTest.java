package dev.millrace.engine.integration.durability;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.integration.Followers;
import dev.millrace.engine.testing.InProcessServer;
import dev.millrace.engine.testing.LiveServer;
import dev.millrace.engine.testing.Peer;
import dev.millrace.engine.testing.RealRedis;
import dev.millrace.engine.testing.RespClient;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests WAITAOF (Redis 7.2), which waits until writes are fsynced. */
@Timeout(120)
@Tag("server")
class WaitAofTest {
  private static final String AOF_DISABLED_ERROR =
      "ERR WAITAOF cannot be used when numlocal is set but appendonly is disabled.";

  @ParameterizedTest
  @ValueSource(strings = {"always", "everysec"})
  void shouldWaitForLocalAndReplicaFsync(String fsync) {
    try (InProcessServer master =
            InProcessServer.start("--appendonly", "yes", "--appendfsync", fsync);
        LiveServer replica = startReplica(master, "--appendonly", "yes", "--appendfsync", fsync)) {
      Followers.awaitEqual(master, replica);
      RespClient client = master.client();
      client.text("SET", "k", "v");
      assertThat(client.call("WAITAOF", "1", "1", "0")).isEqualTo(List.of(1L, 1L));
      replica.kill();
      replica.restart();
      assertThat(replica.client().text("GET", "k")).isEqualTo("v");
    }
  }

  @Test
  @Tag("long")
  void waitaofShouldCountOnlyReplicasThatAcknowledgeFsyncs() {
    try (InProcessServer master = InProcessServer.start("--appendonly", "yes");
        LiveServer withoutAof = startReplica(master, "--appendonly", "no");
        RealRedis stock = Followers.stock(master.port(), "--appendonly", "yes")) {
      Followers.awaitEqual(master, withoutAof, stock);
      RespClient client = master.client();
      client.text("SET", "k", "v");
      assertThat(client.call("WAITAOF", "0", "1", "1500")).isEqualTo(List.of(1L, 0L));
      assertThat(client.call("WAIT", "2", "0")).isEqualTo(2L);
    }
  }

  @Test
  void disablingTheAofShouldUnblockWaitersWithAnError() {
    try (InProcessServer server =
            InProcessServer.start("--appendonly", "yes", "--appendfsync", "no");
        RespClient waiting = RespClient.connect(server.port())) {
      waiting.text("SET", "k", "v");
      assertThat(waiting.call("WAITAOF", "1", "0", "100")).isEqualTo(List.of(0L, 0L));
      waiting.send("WAITAOF", "1", "0", "0");
      server.client().text("CONFIG", "SET", "appendonly", "no");
      assertThat(RespClient.render(waiting.read())).contains(AOF_DISABLED_ERROR);
      assertThat(waitAof(waiting, "1", "0", "0")).contains(AOF_DISABLED_ERROR);
      assertThat(waiting.call("WAITAOF", "0", "0", "0")).isEqualTo(List.of(0L, 0L));
    }
  }

  @Test
  void aPopThatWasServedAfterBlockingShouldCountAsTheClientsWrite() {
    try (InProcessServer server =
            InProcessServer.start("--appendonly", "yes", "--appendfsync", "no");
        RespClient consumer = RespClient.connect(server.port())) {
      consumer.send("BLPOP", "queue", "0");
      await().until(() -> server.infoNumber("clients", "blocked_clients") == 1);
      server.client().text("RPUSH", "queue", "job");
      assertThat(RespClient.render(consumer.read())).contains("job");

      assertThat(consumer.call("WAITAOF", "1", "0", "100")).isEqualTo(List.of(0L, 0L));
    }
  }

  @Test
  void shouldRejectInvalidArgumentsAndNotBlockInATransaction() {
    try (InProcessServer server = InProcessServer.start("--appendonly", "yes")) {
      RespClient client = server.client();
      assertThat(waitAof(client, "2", "0", "0"))
          .contains("ERR value is out of range, value must between 0 and 1");
      assertThat(waitAof(client, "0", "-1", "0"))
          .contains("ERR value is out of range, must be positive");
      assertThat(waitAof(client, "0", "0", "-1")).contains("ERR timeout is negative");
      client.text("MULTI");
      client.text("SET", "k", "v");
      client.text("WAITAOF", "0", "1", "0");
      assertThat(client.call("EXEC")).isEqualTo(List.of("OK", List.of(1L, 0L)));
    }
  }

  private static String waitAof(RespClient client, String local, String replicas, String millis) {
    return RespClient.render(client.call("WAITAOF", local, replicas, millis));
  }

  private static LiveServer startReplica(Peer master, String... arguments) {
    LiveServer replica = LiveServer.start(arguments);
    replica.client().text("REPLICAOF", "127.0.0.1", Integer.toString(master.port()));
    return replica;
  }
}
