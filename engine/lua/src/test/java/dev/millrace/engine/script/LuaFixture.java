package dev.millrace.engine.script;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.List;

/**
 * A Lua state in which a test runs source code.
 *
 * <p>Owned by: the test's thread.
 */
final class LuaFixture implements AutoCloseable {
  final LuaState state;

  LuaFixture() {
    this(64 << 20);
  }

  LuaFixture(long bytesMax) {
    try {
      LuaLibrary.load(List.of());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    state = new LuaState(bytesMax, () -> false, () -> "");
  }

  /** Puts all later code into the sandbox. */
  Sandbox installSandbox() {
    return new Sandbox(state, new RandomNumbers(), List.of(), Sandbox.Dialect.LATER);
  }

  /** Compiles code, and pushes its function or the error. Its name must end at the NUL. */
  boolean load(String source) {
    return state.load(state.main(), source.getBytes(StandardCharsets.ISO_8859_1), "@test\0name");
  }

  /** Runs code, and returns its result or error as text. No garbage is collected afterwards. */
  String run(String source) {
    long lua = state.main();
    assertThat(load(source)).as(() -> LuaValues.describe(lua, -1)).isTrue();
    if (!state.call(0, 1, false) && LuaApi.type(lua, -1) == LuaApi.TYPE_TABLE) {
      LuaValues.field(lua, LuaApi.top(lua), "err");
    }
    String result = LuaValues.describe(lua, -1);
    LuaApi.setTop(lua, LuaState.BASE);
    return result;
  }

  /** Like {@link #run}, but ends the call as the server does, which collects garbage. */
  String runAndEndCall(String source) {
    String result = run(source);
    state.endCall();
    return result;
  }

  /** Also asserts that each block was freed with the size that it was allocated with. */
  @Override
  public void close() {
    state.close();
  }
}
