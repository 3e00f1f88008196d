package dev.millrace.engine.script;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the functions that the sandbox has in place of Lua's. */
class SandboxTest {
  private static final long BYTES_MAX = 24 << 20;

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
