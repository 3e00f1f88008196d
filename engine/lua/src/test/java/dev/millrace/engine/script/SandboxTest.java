package dev.millrace.engine.script;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the functions that the sandbox has in place of Lua's. */
class SandboxTest {
  private static final long BYTES_MAX = 24 << 20;

  @BeforeAll
  static void load() throws IOException {
    LuaLibrary.load(List.of());
  }

  private static String run(LuaState state, String source) {
    long lua = state.main();
    assertThat(state.load(lua, source.getBytes(StandardCharsets.US_ASCII), "@test")).isTrue();
    boolean _ = state.call(0, 1, false);
    if (LuaApi.type(lua, -1) == LuaApi.TYPE_TABLE) {
      LuaValues.field(lua, LuaApi.top(lua), "err");
    }
    String result = LuaValues.describe(lua, -1);
    state.endCall();
    return result;
  }

  @ParameterizedTest
  @ValueSource(strings = {"table.insert(t, i)", "rawset(t, i, i)", "rawset(t, -i, i)"})
  void l7_aTableThatOnlyJavaFillsShouldStopAtTheMemoryLimit(String growth) {
    try (LuaState state = new LuaState(BYTES_MAX, () -> false, () -> "")) {
      Sandbox _ = new Sandbox(state, new RandomNumbers(), List.of(), Sandbox.Dialect.LATER);
      String fill = "local t = {} for i = 1, %d do " + growth + " end return 'full'";

      assertThat(run(state, fill.formatted(3_000_000))).contains("not enough memory");
      assertThat(run(state, fill.formatted(1000))).isEqualTo("full");
    }
  }
}
