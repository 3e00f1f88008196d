package dev.millrace.engine.script;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Tests the mitigations for known Lua 5.1 bugs. */
class LuaStateTest {
  /**
   * Lua code that creates 100 unreachable objects, each of which increments a counter when
   * finalized. It also makes each GC cycle finish in one step.
   */
  private static final String GARBAGE =
      "_G[1] = 0 collectgarbage('setstepmul', 1000000) collectgarbage()"
          + " for i = 1, 100 do getmetatable(newproxy(true)).__gc ="
          + " function() _G[1] = _G[1] + 1 end end return 100";

  @BeforeAll
  static void load() throws IOException {
    LuaLibrary.load(List.of());
  }

  private static LuaState newState() {
    return new LuaState(64 << 20, () -> false, () -> "");
  }

  private static boolean load(LuaState state, String source) {
    return state.load(state.main(), source.getBytes(StandardCharsets.ISO_8859_1), "@test\0name");
  }

  /** Runs code without a sandbox, and returns the result or error as text. */
  private static String run(LuaState state, String source) {
    long lua = state.main();
    if (load(state, source) && !state.call(0, 1, false)) {
      LuaValues.field(lua, LuaApi.top(lua), "err");
    }
    String text = LuaValues.describe(lua, -1);
    LuaApi.setTop(lua, LuaState.BASE);
    return text;
  }

  /** Returns how many {@link #GARBAGE} objects were collected, without allocating in Lua. */
  private static int collected(LuaState state) {
    LuaApi.rawGetAt(state.main(), LuaApi.GLOBALS, 1);
    int count = (int) LuaApi.toNumber(state.main(), -1);
    LuaApi.setTop(state.main(), LuaState.BASE);
    return count;
  }

  @Test
  void shouldNotRunTheGcWhileParsing() {
    try (LuaState state = newState()) {
      StringBuilder source = new StringBuilder("local t = {}");
      for (int i = 0; i < 20_000; i++) {
        source.append(" t.name").append(i).append(" = 1");
      }
      assertThat(run(state, GARBAGE)).isEqualTo("100");
      assertThat(collected(state)).isZero();
      // Parsing 20,000 identifiers grows the Lua heap severalfold, which would normally trigger a
      // GC.
      assertThat(load(state, source.toString())).isTrue();
      assertThat(collected(state)).isZero();
      assertThat(run(state, "return 'the first string afterwards'")).isNotEmpty();
      assertThat(collected(state)).isEqualTo(100);
    }
  }

  @Test
  void loadShouldPushOnlyTheFunctionOrTheErrorMessage() {
    try (LuaState state = newState()) {
      assertThat(load(state, "return 1")).isTrue();
      assertThat(LuaApi.top(state.main())).isEqualTo(LuaState.BASE + 1);
      assertThat(LuaApi.type(state.main(), -1)).isEqualTo(LuaApi.TYPE_FUNCTION);
      assertThat(load(state, "return return")).isFalse();
      assertThat(LuaApi.top(state.main())).isEqualTo(LuaState.BASE + 2);
      assertThat(LuaValues.text(state.main(), -1)).startsWith("test:1: unexpected symbol");
    }
  }

  @Test
  void shouldRejectOverlongStringDelimiters() {
    try (LuaState state = newState()) {
      String longest = "=".repeat(LuaState.DELIMITER_MAX);
      String string = "return [%s[text]%s]";
      assertThat(run(state, string.formatted(longest, longest))).isEqualTo("text");
      assertThat(run(state, string.formatted(longest + "=", longest + "=")))
          .isEqualTo("long string delimiter too long");
    }
  }

  @Test
  void l7_anArrayOfAStacksSizeThatShrinksShouldGiveBackAllItsMemory() {
    try (LuaState state = newState()) {
      String script =
          "for round = 1, 100 do local t = {string.byte(string.rep('x', 45), 1, 45)}"
              + " for i = 17, 45 do t[i] = nil end t.x = 1 end collectgarbage()";
      run(state, script);
      long before = state.usedBytes();
      run(state, script);
      assertThat(state.usedBytes()).isLessThan(before + LuaMemory.STACK_MARGIN_BYTES);
    }
  }

  @Test
  void shouldAllocateEachLuaStackWithASafetyMargin() {
    try (LuaState state = newState()) {
      run(state, "kept = {}");
      long before = state.usedBytes();
      run(state, "for i = 1, 100 do kept[i] = coroutine.create(function() end) end");
      assertThat(state.usedBytes() - before).isGreaterThan(100L * LuaMemory.STACK_MARGIN_BYTES);
      // Grow the coroutine stacks so that Lua reallocates them. Then free them, and check that
      // their memory is released.
      run(
          state,
          "for i = 1, 100 do kept[i] = coroutine.create(function(...) return select('#', ...) end)"
              + " coroutine.resume(kept[i], unpack({}, 1, 500)) end");
      run(state, "kept = nil collectgarbage() collectgarbage()");
      assertThat(state.usedBytes()).isLessThan(before + 50_000);
    }
  }
}
