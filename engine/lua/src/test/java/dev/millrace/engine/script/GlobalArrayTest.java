package dev.millrace.engine.script;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that no script can tell a reused array from a new one. */
class GlobalArrayTest {
  private static final String DESCRIBE =
      "local all = '' for k, v in pairs(ARGV) do all = all .. k .. '=' .. v .. ' ' end"
          + " return all .. #ARGV .. ' ' .. tostring(getmetatable(ARGV))";

  private final LuaState state = new LuaState(64 << 20, () -> false, () -> "");
  private final GlobalArray argv =
      new Sandbox(state, new RandomNumbers(), List.of(), Sandbox.Dialect.LATER)
          .globalArray(new LuaText("ARGV"));

  @BeforeAll
  static void load() throws IOException {
    LuaLibrary.load(List.of());
  }

  @AfterEach
  void close() {
    state.close();
  }

  private String run(String source, String... arguments) {
    long lua = state.main();
    argv.pushNew(arguments.length);
    for (int i = 0; i < arguments.length; i++) {
      LuaValues.push(lua, arguments[i]);
      LuaApi.rawSetAt(lua, -2, i + 1);
    }
    LuaApi.setTop(lua, -2);
    assertThat(state.load(lua, source.getBytes(StandardCharsets.US_ASCII), "@test")).isTrue();
    boolean _ = state.call(0, 1, false);
    String result = LuaValues.describe(lua, -1);
    state.endCall();
    return result;
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "ARGV[1] = {}",
        "ARGV.name = 1",
        "ARGV[0] = 1",
        "for i = 1, 9 do table.insert(ARGV, 'more') end",
        "table.remove(ARGV, 1)",
        "setmetatable(ARGV, {__index = function() return 1 end})",
        "error(ARGV)",
        "collectgarbage()"
      })
  void theNextScriptShouldSeeOnlyItsOwnArguments(String earlier) {
    run(earlier, "x", "y");
    assertThat(run(DESCRIBE, "a", "b")).isEqualTo("1=a 2=b 2 nil");
    run(earlier, "x", "y");
    assertThat(run(DESCRIBE, "c")).isEqualTo("1=c 1 nil");
    run(earlier);
    assertThat(run(DESCRIBE)).isEqualTo("0 nil");
    assertThat(run(DESCRIBE, "d", "e")).isEqualTo("1=d 2=e 2 nil");
  }

  @Test
  void anUnchangedArrayShouldBeReused() {
    String first = run("return tostring(ARGV)", "a");
    run("");
    assertThat(run("return tostring(ARGV)", "b")).isEqualTo(first);
  }

  @ParameterizedTest
  @ValueSource(strings = {"ARGV[1]", "ARGV.name"})
  void anArrayThatIsNotInUseShouldKeepNothingAlive(String place) {
    run(place + " = string.rep('x', 4000000)", "a");
    run("collectgarbage()");
    assertThat(state.usedBytes()).isLessThan(3_000_000);
  }

  @Test
  void aScriptShouldHaveNoEnvironmentInWhichToKeepAnArray() {
    for (String function : List.of("setfenv", "getfenv", "newproxy", "debug")) {
      assertThat(run("return rawget(_G, '" + function + "')")).isEqualTo("nil");
    }
  }
}
