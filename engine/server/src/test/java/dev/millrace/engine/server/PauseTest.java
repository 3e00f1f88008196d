package dev.millrace.engine.server;

import static dev.millrace.engine.simulation.machine.SimulatedServer.eventually;
import static dev.millrace.engine.simulation.machine.SimulatedServer.sleepMillis;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.simulation.machine.Simulated;
import dev.millrace.engine.simulation.machine.SimulatedServer;
import dev.millrace.engine.testing.InProcessServer;
import dev.millrace.engine.testing.RealRedis;
import dev.millrace.engine.testing.RespClient;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that the dataset does not change during CLIENT PAUSE. */
@Timeout(60)
@SuppressWarnings("NullAway") // a null reply fails the test anyway
@Tag("server")
class PauseTest {
  @TempDir Path directory;

  @Simulated
  @Test
  void shouldHideExpiredKeysAndDeleteThemAfterThePause() {
    try (SimulatedServer server = SimulatedServer.start("appendonly no")) {
      RespClient client = server.client();
      client.call("SET", "gone", "v", "PX", "1");
      client.call("CLIENT", "PAUSE", "100000", "WRITE");
      sleepMillis(200);

      assertThat(client.call("GET", "gone")).isNull();
      assertThat(client.text("INFO", "stats")).contains("expired_keys:0\r\n");
      client.call("CLIENT", "UNPAUSE");
      eventually(() -> (Long) client.call("DBSIZE") == 0);
    }
  }

  @Test
  void shouldCountPausedClientsAsBlocked() {
    try (InProcessServer server = InProcessServer.start(directory, "--appendonly", "no");
        RespClient held = RespClient.connect(server.port())) {
      server.client().call("CLIENT", "PAUSE", "100000", "WRITE");
      held.send("SET", "k", "v");
      await()
          .until(() -> server.client().text("INFO", "clients").contains("blocked_clients:1\r\n"));
      server.client().call("CLIENT", "UNPAUSE");

      assertThat(held.readWire()).isEqualTo("+OK\r\n");
    }
  }

  @Test
  void shouldPauseWriteSubcommands() {
    try (InProcessServer server = InProcessServer.start(directory, "--appendonly", "no");
        RespClient held = RespClient.connect(server.port())) {
      server.client().call("CLIENT", "PAUSE", "100000", "WRITE");
      held.send("XGROUP", "CREATE", "stream", "group", "$", "MKSTREAM");
      await()
          .until(() -> server.client().text("INFO", "clients").contains("blocked_clients:1\r\n"));
      assertThat(server.client().text("DBSIZE")).isEqualTo("0");
      server.client().call("CLIENT", "UNPAUSE");

      assertThat(held.readWire()).isEqualTo("+OK\r\n");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"WRITE", "ALL"})
  void shouldRejectInvalidCommandsImmediatelyDuringAPause(String mode) {
    try (RealRedis redis = RealRedis.start();
        InProcessServer server = InProcessServer.start(directory, "--appendonly", "no")) {
      assertThat(refusalsInPause(server.port(), mode))
          .isEqualTo(refusalsInPause(redis.port(), mode));
    }
  }

  /**
   * Sends commands that must be rejected during CLIENT PAUSE, and returns the replies. If a command
   * is paused instead, the test times out.
   */
  private static List<String> refusalsInPause(int port, String mode) {
    try (RespClient plain = RespClient.connect(port);
        RespClient reader = RespClient.connect(port);
        RespClient unauthenticated = RespClient.connect(port);
        RespClient queuing = RespClient.connect(port)) {
      plain.call("ACL", "SETUSER", "reader", "on", "nopass", "~*", "+get");
      reader.call("AUTH", "reader", "any");
      unauthenticated.call("PING");
      queuing.call("MULTI");
      plain.call("CONFIG", "SET", "min-replicas-to-write", "1", "requirepass", "secret");
      unauthenticated.call("RESET");
      plain.call("CLIENT", "PAUSE", "100000", mode);
      return List.of(
          wire(plain, "SET", "key"),
          wire(plain, "GET"),
          wire(plain, "NOSUCH", "key"),
          wire(plain, "XGROUP", "NOSUCH"),
          wire(plain, "XGROUP", "CREATE", "key"),
          wire(plain, "SET", "key", "value"),
          wire(reader, "SET", "key", "value"),
          wire(unauthenticated, "SET", "key", "value"),
          wire(queuing, "SET", "key"),
          wire(queuing, "SAVE"));
    }
  }

  private static String wire(RespClient client, Object... command) {
    client.send(command);
    return client.readWire();
  }

  @Test
  void shouldRefuseAWriteToAPausedReplicaAtOnce() {
    try (InProcessServer master = InProcessServer.start();
        InProcessServer replica = InProcessServer.start(directory)) {
      replica.client().call("REPLICAOF", "127.0.0.1", Integer.toString(master.port()));
      replica.client().call("CLIENT", "PAUSE", "100000", "WRITE");

      assertThat(wire(replica.client(), "SET", "key", "value")).startsWith("-READONLY");
    }
  }

  @Test
  void shouldNotApplyTheMastersWritesWhilePaused() {
    try (RealRedis master = RealRedis.start("--repl-diskless-sync-delay", "0");
        InProcessServer replica = InProcessServer.start(directory)) {
      RespClient client = replica.client();
      client.text("REPLICAOF", "127.0.0.1", Integer.toString(master.port()));
      await()
          .atMost(Duration.ofSeconds(30))
          .until(() -> client.text("INFO", "replication").contains("master_link_status:up"));
      client.text("CLIENT", "PAUSE", "100000", "WRITE");
      master.client().text("SET", "k", "v");
      await()
          .until(() ->
              client
                  .text("INFO", "replication")
                  .contains("slave_read_repl_offset:" + master.offset() + "\r\n"));
      assertThat(client.text("GET", "k")).isEqualTo("(nil)");

      client.text("CLIENT", "UNPAUSE");
      await().until(() -> client.text("GET", "k").equals("v"));
    }
  }
}
