package dev.millrace.engine.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.command.CommandHandler;
import dev.millrace.engine.command.KeyWait;
import dev.millrace.engine.command.KeyWaiters;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.config.ConfigLoader;
import dev.millrace.engine.memory.MemoryRefusedError;
import dev.millrace.engine.plugin.Plugin;
import dev.millrace.engine.plugin.Plugins;
import dev.millrace.engine.testing.InProcessServer;
import dev.millrace.engine.testing.LiveServer;
import dev.millrace.engine.testing.ProcessPeer;
import dev.millrace.engine.testing.RespClient;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Plants exceptions in commands, and checks how much they stop. */
@Timeout(60)
@Tag("server")
class InternalErrorsTest {
  private static final String ERROR =
      "-ERR internal error; no data was changed. See the server log.\r\n";

  @TempDir Path directory;

  /** Makes GET, DEL, INCR and MSET throw after they have run, and BLPOP when it resumes. */
  private static final class Bugs implements Plugin {
    @Override
    public CommandHandler around(String command, CommandHandler handler) {
      return switch (command) {
        case "get", "incr", "del" ->
            call -> {
              handler.run(call);
              throw new IllegalStateException("planted");
            };
        case "mset" ->
            call -> {
              handler.run(call);
              throw new MemoryRefusedError(MemoryRefusedError.Source.OPERATING_SYSTEM, "planted");
            };
        case "blpop" ->
            call ->
                call.waiters()
                    .await(
                        call,
                        1,
                        1,
                        KeyWaiters.ANYTHING,
                        0,
                        (_, _) -> {
                          throw new StackOverflowError("planted");
                        },
                        KeyWait.NULL_ARRAY);
        default -> handler;
      };
    }
  }

  private static Plugins bugs() {
    return new Plugins(List.of(new Bugs()));
  }

  private static void send(RespClient client, String lines) {
    client.sendRaw((lines.replace(";", "\r\n") + "\r\n").getBytes(StandardCharsets.US_ASCII));
  }

  private static String lastReply(RespClient client) {
    String reply = "";
    while (!client.isAtEnd()) {
      reply = client.readWire();
    }
    return reply;
  }

  @Test
  void aRequestThatChangedNothingShouldLoseOnlyItsConnection() {
    try (InProcessServer server = InProcessServer.start(directory, bugs())) {
      RespClient other = server.client();
      List<String> requests =
          List.of(
              "GET k",
              "DEL k",
              "MULTI;PING;GET k;SET k 1;EXEC",
              "MILLRACE ONCE " + other.text("MILLRACE", "SESSION") + " 1 DEL k",
              "EVAL \"pcall(redis.pcall, 'GET', 'k') redis.call('SET', 'k', 1)\" 0",
              "EVAL \"coroutine.resume(coroutine.create(function() redis.call('GET', 'k') end)) while true do end\" 0");
      for (String request : requests) {
        RespClient client = server.connect();
        send(client, request + ";SET k 2");
        assertThat(lastReply(client)).as(request).isEqualTo(ERROR);
        assertThat(other.text("EVAL", "return redis.call('DBSIZE')", 0)).isEqualTo("0");
      }
      RespClient blocked = server.connect();
      send(blocked, "PING;BLPOP list 0");
      blocked.read();
      assertThat(other.text("RPUSH", "list", "a")).isEqualTo("1");
      assertThat(lastReply(blocked)).isEqualTo(ERROR);
      assertThat(server.infoNumber("stats", "internal_errors")).isEqualTo(requests.size() + 1);
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "INCR half",
        "MSET half 1",
        "MULTI;SET half 1;GET k;EXEC",
        "EVAL \"pcall(redis.call, 'INCR', 'half')\" 0"
      })
  void aRequestThatChangedDataShouldEndTheServerWithOnlyAcknowledgedWritesInTheAof(String request)
      throws Exception {
    try (Doomed server = new Doomed(directory)) {
      RespClient client = server.client();
      client.text("SET", "acknowledged", "v".repeat(8 << 20));
      send(client, request);
      assertThat(lastReply(client)).isIn("", "+OK\r\n", "+QUEUED\r\n");
      await().until(() -> !server.isAlive());
      assertThat(server.log()).contains("planted");
    }
    try (InProcessServer restarted = InProcessServer.start(directory)) {
      assertThat(restarted.client().text("KEYS", "*")).isEqualTo("[acknowledged]");
    }
  }

  @Test
  void aReplayShouldNotSkipACommand() {
    try (InProcessServer server = InProcessServer.start(directory)) {
      server.client().text("INCR", "n");
    }
    assertThatThrownBy(() -> InProcessServer.start(directory, bugs()))
        .hasRootCauseMessage("planted");
  }

  /** A server with {@link Bugs}, in a process of its own. */
  static final class Doomed extends ProcessPeer {
    Doomed(Path directory) {
      super("millrace", directory);
      List<String> command = new ArrayList<>(LiveServer.program(Doomed.class));
      command.addAll(List.of("bind 127.0.0.1", "port " + port(), "dir " + directory));
      launch(command);
    }

    static void main(String[] lines) throws Exception {
      Config config = new Config();
      new ConfigLoader(config, "test").load(String.join("\n", lines));
      new Server(config, bugs(), () -> Runtime.getRuntime().halt(1), () -> {}).start();
    }
  }
}
