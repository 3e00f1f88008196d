package dev.millrace.engine.script;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.AfterEach;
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

  private final LuaFixture fixture = new LuaFixture();
  private final LuaState state = fixture.state;

  @AfterEach
  void close() {
    fixture.close();
  }

  /** Returns how many {@link #GARBAGE} objects were collected, without allocating in Lua. */
  private int collected() {
    LuaApi.rawGetAt(state.main(), LuaApi.GLOBALS, 1);
    int count = (int) LuaApi.toNumber(state.main(), -1);
    LuaApi.setTop(state.main(), LuaState.BASE);
    return count;
  }

  @Test
  void shouldNotRunTheGcWhileParsing() {
    StringBuilder source = new StringBuilder("local t = {}");
    for (int i = 0; i < 20_000; i++) {
      source.append(" t.name").append(i).append(" = 1");
    }
    assertThat(fixture.run(GARBAGE)).isEqualTo("100");
    assertThat(collected()).isZero();
    // Parsing 20,000 identifiers grows the Lua heap severalfold, which would normally trigger a
    // GC.
    assertThat(fixture.load(source.toString())).isTrue();
    assertThat(collected()).isZero();
    assertThat(fixture.run("return 'the first string afterwards'")).isNotEmpty();
    assertThat(collected()).isEqualTo(100);
  }

  @Test
  void loadShouldPushOnlyTheFunctionOrTheErrorMessage() {
    assertThat(fixture.load("return 1")).isTrue();
    assertThat(LuaApi.top(state.main())).isEqualTo(LuaState.BASE + 1);
    assertThat(LuaApi.type(state.main(), -1)).isEqualTo(LuaApi.TYPE_FUNCTION);
    assertThat(fixture.load("return return")).isFalse();
    assertThat(LuaApi.top(state.main())).isEqualTo(LuaState.BASE + 2);
    assertThat(LuaValues.text(state.main(), -1)).startsWith("test:1: unexpected symbol");
  }

  @Test
  void shouldRejectOverlongStringDelimiters() {
    String longest = "=".repeat(LuaState.DELIMITER_MAX);
    String string = "return [%s[text]%s]";
    assertThat(fixture.run(string.formatted(longest, longest))).isEqualTo("text");
    assertThat(fixture.load(string.formatted(longest + "=", longest + "="))).isFalse();
    assertThat(LuaValues.text(state.main(), -1)).isEqualTo("long string delimiter too long");
  }

  @Test
  void l7_anArrayOfAStacksSizeThatShrinksShouldGiveBackAllItsMemory() {
    String script =
        "for round = 1, 100 do local t = {string.byte(string.rep('x', 45), 1, 45)}"
            + " for i = 17, 45 do t[i] = nil end t.x = 1 end collectgarbage()";
    fixture.run(script);
    long before = state.usedBytes();
    fixture.run(script);
    assertThat(state.usedBytes()).isLessThan(before + LuaMemory.STACK_MARGIN_BYTES);
  }

  @Test
  void shouldAllocateEachLuaStackWithASafetyMargin() {
    fixture.run("kept = {}");
    long before = state.usedBytes();
    fixture.run("for i = 1, 100 do kept[i] = coroutine.create(function() end) end");
    assertThat(state.usedBytes() - before).isGreaterThan(100L * LuaMemory.STACK_MARGIN_BYTES);
    // Grow the coroutine stacks so that Lua reallocates them. Then free them, and check that
    // their memory is released.
    fixture.run(
        "for i = 1, 100 do kept[i] = coroutine.create(function(...) return select('#', ...) end)"
            + " coroutine.resume(kept[i], unpack({}, 1, 500)) end");
    fixture.run("kept = nil collectgarbage() collectgarbage()");
    assertThat(state.usedBytes()).isLessThan(before + 50_000);
  }
}
