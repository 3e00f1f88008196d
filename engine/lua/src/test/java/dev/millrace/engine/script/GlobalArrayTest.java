package dev.millrace.engine.script;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that no script can tell a reused array from a new one. */
class GlobalArrayTest {
  private static final String DESCRIBE =
      "local all = '' for k, v in pairs(ARGV) do all = all .. k .. '=' .. v .. ' ' end"
          + " return all .. #ARGV .. ' ' .. tostring(getmetatable(ARGV))";

  private final LuaFixture fixture = new LuaFixture();
  private final GlobalArray argv = fixture.installSandbox().globalArray(new LuaText("ARGV"));

  @AfterEach
  void close() {
    fixture.close();
  }

  /** Runs a script with these arguments in ARGV. */
  private String eval(String source, String... arguments) {
    long lua = fixture.state.main();
    argv.pushNew(arguments.length);
    for (int i = 0; i < arguments.length; i++) {
      LuaValues.push(lua, arguments[i]);
      LuaApi.rawSetAt(lua, -2, i + 1);
    }
    LuaApi.setTop(lua, -2);
    return fixture.runAndEndCall(source);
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
    eval(earlier, "x", "y");
    assertThat(eval(DESCRIBE, "a", "b")).isEqualTo("1=a 2=b 2 nil");
    eval(earlier, "x", "y");
    assertThat(eval(DESCRIBE, "c")).isEqualTo("1=c 1 nil");
    eval(earlier);
    assertThat(eval(DESCRIBE)).isEqualTo("0 nil");
    assertThat(eval(DESCRIBE, "d", "e")).isEqualTo("1=d 2=e 2 nil");
  }

  @Test
  void anUnchangedArrayShouldBeReused() {
    String first = eval("return tostring(ARGV)", "a");
    eval("");
    assertThat(eval("return tostring(ARGV)", "b")).isEqualTo(first);
  }

  @ParameterizedTest
  @ValueSource(strings = {"ARGV[1]", "ARGV.name"})
  void anArrayThatIsNotInUseShouldKeepNothingAlive(String place) {
    eval(place + " = string.rep('x', 4000000)", "a");
    eval("collectgarbage()");
    assertThat(fixture.state.usedBytes()).isLessThan(3_000_000);
  }

  @Test
  void aScriptShouldHaveNoEnvironmentInWhichToKeepAnArray() {
    for (String function : List.of("setfenv", "getfenv", "newproxy", "debug")) {
      assertThat(eval("return rawget(_G, '" + function + "')")).isEqualTo("nil");
    }
  }
}
