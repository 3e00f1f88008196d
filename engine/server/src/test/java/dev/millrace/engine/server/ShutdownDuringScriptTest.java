package dev.millrace.engine.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.testing.InProcessServer;
import dev.millrace.engine.testing.LiveServer;
import dev.millrace.engine.testing.RespClient;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests a shutdown while a slow script runs. The writes of the script, and of any transaction
 * around it, must be persisted completely or not at all.
 */
@Timeout(value = 60, unit = TimeUnit.SECONDS)
@Tag("server")
class ShutdownDuringScriptTest {
  @Test
  void aSignalShouldNeverSaveAScriptsPartialWrites() throws Exception {
    try (LiveServer server = withSlowScripts("no")) {
      runEndlessly(server, "redis.call('SET', 'k', 'half')");
      server.terminate();
      await().until(() -> server.log().contains("until the running script ends"));

      server.connect().send("SHUTDOWN", "NOSAVE");
      server.awaitExit();
      assertThat(storedValue(server, "no")).isEqualTo("before");
    }
  }

  @ParameterizedTest
  @CsvSource({"no, GET", "yes, DEL"})
  void sigtermShouldAbortAScriptIfNoPartialWritesWouldBePersisted(String appendonly, String command)
      throws Exception {
    try (LiveServer server =
        LiveServer.start(
            "--save", "900 1", "--appendonly", appendonly, "--busy-reply-threshold", "10")) {
      server.client().text("SET", "k", "before");
      runEndlessly(server, "redis.call('" + command + "', 'k')");
      server.terminate();
      server.awaitExit();
      assertThat(storedValue(server, appendonly)).isEqualTo("before");
    }
  }

  @ParameterizedTest
  @CsvSource({"'', BGREWRITEAOF", "'MULTI\r\nSET k first\r\n', 'APPEND k last\r\nEXEC'"})
  void commandsQueuedBehindAnAbortedScriptShouldBeDiscarded(String before, String after)
      throws Exception {
    try (LiveServer server = LiveServer.start("--busy-reply-threshold", "10")) {
      server.client().text("SET", "k", "before");
      RespClient caller = server.connect();
      String script = "EVAL \"redis.call('SET', 'k', 'half') while true do end\" 0\r\n";
      caller.sendRaw((before + script + after + "\r\n").getBytes(StandardCharsets.US_ASCII));
      awaitBusy(server);

      server.terminate();
      server.awaitExit();
      assertThat(storedValue(server, "yes")).isEqualTo("before");
      assertThat(caller.isAtEnd()).isTrue();
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"yes", "no"})
  void shouldNotPersistAnUnfinishedTransaction(String appendonly) throws Exception {
    try (LiveServer server = withSlowScripts(appendonly)) {
      RespClient caller = server.connect();
      caller.text("MULTI");
      caller.text("SET", "k", "first");
      caller.text("EVAL", "while true do end", 0);
      caller.send("EXEC");
      awaitBusy(server);

      server.terminate();
      if (appendonly.equals("no")) {
        await().until(() -> server.log().contains("until the running script ends"));
        server.connect().send("SHUTDOWN", "NOSAVE");
      }
      server.awaitExit();
      assertThat(storedValue(server, appendonly)).isEqualTo("before");
    }
  }

  @Test
  void aScriptShouldNotWriteAfterCatchingTheKillError() throws Exception {
    try (LiveServer server = withSlowScripts("no")) {
      runEndlessly(server, "pcall(function() while true do end end) redis.call('DEL', 'k')");
      server.terminate();
      server.awaitExit();
      assertThat(storedValue(server, "no")).isEqualTo("before");
    }
  }

  @Test
  void aShutdownThatWaitsForAScriptCanBeAborted() throws Exception {
    try (LiveServer server = withSlowScripts("no")) {
      runEndlessly(server, "redis.call('DEL', 'k')");
      server.terminate();
      await().until(() -> server.log().contains("until the running script ends"));
      assertThat(server.client().text("SHUTDOWN", "ABORT")).isEqualTo("OK");
    }
  }

  /**
   * Starts a server with a low {@code busy-reply-threshold}, sets the key {@code k}, and runs SAVE.
   */
  private static LiveServer withSlowScripts(String appendonly) {
    LiveServer server =
        LiveServer.start(
            "--save", "900 1", "--appendonly", appendonly, "--busy-reply-threshold", "10");
    server.client().text("SET", "k", "before");
    server.client().text("SAVE");
    return server;
  }

  private static void runEndlessly(LiveServer server, String first) {
    server.connect().send("EVAL", first + " while true do end", 0);
    awaitBusy(server);
  }

  /** What a restart loads. It needs no signals, and so no process of its own. */
  private static String storedValue(LiveServer stopped, String appendonly) {
    try (InProcessServer restarted =
        InProcessServer.start(stopped.directory(), "--appendonly", appendonly)) {
      return restarted.client().text("GET", "k");
    }
  }

  private static void awaitBusy(LiveServer server) {
    await().until(() -> server.client().wire("PING").startsWith("-BUSY"));
  }
}
