package dev.millrace.engine.script;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the functions that the sandbox has in place of Lua's. */
class SandboxTest {
  private static final long BYTES_MAX = 24 << 20;

  /** Lua code that fills the table {@code t} until that fails. */
  private static String filledBy(String growth) {
    return "local t = {} pcall(function() for i = 1, 3000000 do " + growth + " end end) ";
  }

  @ParameterizedTest
  @ValueSource(strings = {"table.insert(t, i)", "rawset(t, i, i)", "rawset(t, -i, i)"})
  void l7_aTableShouldNotDoubleBeyondTheMemoryLimit(String growth) {
    try (LuaFixture fixture = new LuaFixture(BYTES_MAX)) {
      Sandbox _ = fixture.installSandbox();
      String script = filledBy(growth) + "return collectgarbage('count') * 1024";

      double bytes = Double.parseDouble(fixture.run(script));
      assertThat(bytes).isBetween(BYTES_MAX / 4.0, (double) BYTES_MAX);
    }
  }

  @Test
  void anArrayThatCannotGrowShouldStillTakeAField() {
    try (LuaFixture fixture = new LuaFixture(BYTES_MAX)) {
      Sandbox _ = fixture.installSandbox();
      String script = filledBy("table.insert(t, i)") + "rawset(t, 'field', 'new') return t.field";

      assertThat(fixture.run(script)).isEqualTo("new");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"i", "-i"})
  void aTableThatCannotGrowShouldStillTakeNewValuesForItsKeys(String key) {
    try (LuaFixture fixture = new LuaFixture(BYTES_MAX)) {
      Sandbox _ = fixture.installSandbox();
      String script =
          filledBy("rawset(t, " + key + ", i)")
              + "local i = 7 rawset(t, %1$s, 'new') return t[%1$s]".formatted(key);

      assertThat(fixture.run(script)).isEqualTo("new");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"table.insert(t, i)", "rawset(t, i, i)", "rawset(t, -i, i)"})
  void l7_aTableThatOnlyJavaFillsShouldStopAtTheMemoryLimit(String growth) {
    try (LuaFixture fixture = new LuaFixture(BYTES_MAX)) {
      Sandbox _ = fixture.installSandbox();
      String fill = "local t = {} for i = 1, %d do " + growth + " end return 'full'";

      assertThat(fixture.runAndEndCall(fill.formatted(3_000_000))).contains("not enough memory");
      assertThat(fixture.runAndEndCall(fill.formatted(1000))).isEqualTo("full");
    }
  }
}
