package dev.millrace.engine.command.script;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.millrace.backlog.Environment;
import dev.millrace.engine.command.Command;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.command.CommandRunner;
import dev.millrace.engine.script.LuaApi;
import dev.millrace.engine.script.LuaLibrary;
import dev.millrace.engine.script.LuaState;
import dev.millrace.engine.testing.InProcessServer;
import dev.millrace.engine.testing.RespClient;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests background initialization of the Lua state, and its failure handling. */
@Timeout(60)
@Tag("server")
class ScriptStateTest {
  private static final byte[] BEFORE = "before".getBytes(StandardCharsets.US_ASCII);

  @TempDir Path directory;

  @Test
  void l6_theExecutorServesOtherClientsWhileLuaInitializes() {
    try (InProcessServer server = InProcessServer.start(directory);
        RespClient first = RespClient.connect(server.port());
        RespClient other = RespClient.connect(server.port())) {
      assertThat(other.call("EVAL", "return 1", 0)).isEqualTo(1L);
      // SCRIPT FLUSH makes the server create a new Lua state. Creating it needs this lock, so hold
      // the lock to stall that step.
      Object library = LuaLibrary.class;
      synchronized (library) {
        assertThat(other.call("SCRIPT", "FLUSH")).isEqualTo("OK");
        first.send("SET", "k", BEFORE);
        first.send("EVAL", "return redis.call('GET', KEYS[1])", 1, "k");
        first.send("SET", "k", "after");
        assertThat(first.read()).isEqualTo("OK");
        assertThat(other.call("GET", "k")).isEqualTo(BEFORE);
      }
      assertThat(first.read()).isEqualTo(BEFORE);
      assertThat(first.read()).isEqualTo("OK");
    }
  }

  @Test
  void shouldReportWhyLuaFailedToInitialize() {
    try (ScriptState state =
        new ScriptState(
            Environment.SYSTEM,
            () -> {
              throw new IOException("no place for it");
            })) {
      assertThat(state.isDone()).isFalse();
      CompletableFuture<Boolean> notified = new CompletableFuture<>();
      state.whenDone(() -> notified.complete(true));
      assertThat(notified.join()).isTrue();
      assertThat(state.isDone()).isTrue();
      assertThatThrownBy(state::get)
          .isInstanceOfSatisfying(
              CommandError.class,
              error ->
                  assertThat(error.reply())
                      .isEqualTo("ERR Scripts cannot run here: no place for it"));
    }
  }

  @Test
  void shouldClearLuasStackAfterAnUnexpectedException() {
    try (CommandRunner runner = new CommandRunner(1)) {
      ScriptState state = runner.scripts().state();
      runner
          .table()
          .add(
              Command.named("broken")
                  .arity(1)
                  .handledBy(
                      state.guarded(call -> {
                        LuaApi.pushNil(state.get().lua().main());

                        throw new IllegalStateException("nobody expects this");
                      })));
      assertThatThrownBy(() -> runner.wire("BROKEN")).hasMessage("nobody expects this");
      assertThat(LuaApi.top(state.get().lua().main())).isEqualTo(LuaState.BASE);
      assertThat(runner.wire("EVAL", "return 'fine'", 0)).isEqualTo("$4\r\nfine\r\n");
      assertThat(LuaApi.top(state.get().lua().main())).isEqualTo(LuaState.BASE);
    }
  }
}
