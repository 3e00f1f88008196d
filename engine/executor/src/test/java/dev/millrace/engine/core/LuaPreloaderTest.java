package dev.millrace.engine.core;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class LuaPreloaderTest {
  private static final long START = 1_700_000_000_000L;

  private final List<String> done = new ArrayList<>();

  @Test
  void shouldInitializeScriptingTwoSecondsAfterStartup() {
    LuaPreloader ready = new LuaPreloader(() -> done.add("ready"), START);
    ready.tick(START + 1999);
    assertThat(done).isEmpty();
    ready.tick(START + 2000);
    ready.tick(START + 3000);
    assertThat(done).containsExactly("ready");
  }
}
