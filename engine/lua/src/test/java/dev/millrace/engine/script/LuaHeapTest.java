package dev.millrace.engine.script;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.foreign.Arena;
import java.util.Arrays;
import java.util.random.RandomGenerator;
import java.util.random.RandomGeneratorFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the objects that Java creates and frees, with Lua's own functions as the oracle. */
class LuaHeapTest {
  private static final byte PAUSED = 0;
  private static final byte SWEEPING_STRINGS = 2;

  private final LuaFixture fixture = new LuaFixture();
  private final LuaState state = fixture.state;
  private final long lua = state.main();
  private final long global = LuaLayout.global(lua);
  private final RandomGenerator random = RandomGeneratorFactory.of("L64X128MixRandom").create(1);

  @AfterEach
  void close() {
    fixture.close();
  }

  private byte phase() {
    return Native.getByte(global + Structs.GLOBAL_PHASE);
  }

  /** Ends with all objects marked and none swept. */
  private void markAll() {
    while (phase() != SWEEPING_STRINGS) {
      LuaApi.collect(lua, LuaApi.COLLECT_STEP, 0);
    }
  }

  @Test
  void javaAndLuaShouldShareOneCopyOfEachString() {
    try (Arena arena = Arena.ofConfined()) {
      for (int i = 0; i < 5000; i++) {
        byte[] bytes = new byte[random.nextInt(i % 10 == 0 ? 5000 : 70)];
        random.nextBytes(bytes);
        long address = Native.bytes(arena, bytes);
        if (random.nextBoolean()) {
          LuaApi.pushLStringInC(lua, address, bytes.length);
        }
        LuaApi.pushLString(lua, address, bytes.length);
        LuaApi.pushLStringInC(lua, address, bytes.length);
        assertThat(LuaLayout.object(lua, -1)).isEqualTo(LuaLayout.object(lua, -2));
        assertThat(Native.bytes(LuaApi.toText(lua, -2), bytes.length + 1))
            .isEqualTo(Arrays.copyOf(bytes, bytes.length + 1));
        LuaApi.setTop(lua, LuaState.BASE);
      }
    }
  }

  /** The sizes of a table's parts decide its length, and the order of its keys. */
  @Test
  void aTableShouldGrowAsInLua() {
    for (int round = 0; round < 2000; round++) {
      int arraySize = random.nextInt(5);
      int hashSize = random.nextInt(2);
      LuaApi.createTable(lua, arraySize, hashSize);
      LuaApi.createTableInC(lua, arraySize, hashSize);
      for (int i = 1; i < 20; i++) {
        int position = random.nextInt(8) == 0 ? random.nextInt(20) : i;
        int type = random.nextInt(8) == 0 ? LuaApi.TYPE_NIL : LuaApi.TYPE_BOOLEAN;
        LuaLayout.push(lua, type, 1);
        LuaApi.rawSetAt(lua, 2, position);
        LuaLayout.push(lua, type, 1);
        LuaApi.rawSetAtInC(lua, 3, position);
        assertThat(shape(2)).isEqualTo(shape(3));
      }
      LuaApi.setTop(lua, LuaState.BASE);
    }
  }

  private String shape(int table) {
    StringBuilder shape = new StringBuilder();
    shape.append(LuaLayout.arraySize(LuaLayout.object(lua, table))).append(' ');
    shape.append(LuaApi.objectLength(lua, table));
    LuaApi.pushNil(lua);
    while (LuaApi.next(lua, table)) {
      LuaApi.setTop(lua, -2);
      shape.append(' ').append(LuaApi.toNumber(lua, -1));
    }
    return shape.toString();
  }

  @Test
  void aDeadStringThatIsUsedAgainShouldSurviveTheSweep() {
    fixture.run("collectgarbage('setstepmul', 1) collectgarbage()");
    LuaValues.push(lua, "used again");
    LuaApi.setTop(lua, LuaState.BASE);
    markAll();
    LuaValues.push(lua, "used again");
    while (phase() != PAUSED) {
      LuaApi.collect(lua, LuaApi.COLLECT_STEP, 0);
    }
    LuaValues.push(lua, "other text");
    LuaValues.push(lua, "used again");
    assertThat(LuaLayout.object(lua, -1)).isEqualTo(LuaLayout.object(lua, -3));
  }

  @Test
  void javaShouldFreeDeadStringsTablesFunctionsAndUpvalues() {
    fixture.run("collectgarbage('setstepmul', 1) collectgarbage()");
    long before = state.usedBytes();
    fixture.run(
        "collectgarbage('stop') for i = 1, 1000 do"
            + " local t = {i, name = 'x' .. i, string.gmatch('', '')} local f = function() return t end end");
    assertThat(state.usedBytes()).isGreaterThan(before + 300_000);
    markAll();
    Sweeper sweeper = new Sweeper(LuaHeap.of(lua), lua);
    for (int i = 0; i < 10; i++) {
      sweeper.step();
    }
    // What remains is the larger table of strings.
    assertThat(state.usedBytes()).isLessThan(before + 40_000);
    assertThat(Native.getLong(global + Structs.GLOBAL_TOTAL))
        .isEqualTo(state.usedBytes() - LuaMemory.STACK_MARGIN_BYTES);
  }

  @Test
  void javaShouldFreeNothingWhileTheCollectorIsStopped() {
    fixture.run("collectgarbage('setstepmul', 1) collectgarbage()");
    fixture.run("collectgarbage('stop') for i = 1, 1000 do local t = {'x' .. i} end");
    markAll();
    fixture.run("collectgarbage('stop')");
    long before = state.usedBytes();
    Sweeper sweeper = new Sweeper(LuaHeap.of(lua), lua);
    for (int i = 0; i < 10; i++) {
      sweeper.step();
    }
    assertThat(state.usedBytes()).isEqualTo(before);

    fixture.run("collectgarbage('restart')");
    for (int i = 0; i < 10; i++) {
      sweeper.step();
    }
    assertThat(state.usedBytes()).isLessThan(before - 50_000);
  }

  /** {@code put} stores a new table with a new string, in every phase of the collector. */
  @ParameterizedTest
  @ValueSource(ints = {20, 200, 2000})
  void nothingThatAScriptCanReachShouldBeFreed(int collectorSpeed) {
    state.push(
        lua,
        caller -> {
          LuaApi.createTable(caller, random.nextInt(2), random.nextInt(2));
          LuaValues.push(caller, "text " + (long) LuaApi.toNumber(caller, 3));
          LuaApi.rawSetAt(caller, -2, 1);
          LuaApi.rawSetAt(caller, 1, LuaValues.checkInt(caller, 2));
          return 0;
        });
    LuaValues.setField(lua, LuaApi.GLOBALS, "put");
    String script =
        """
        collectgarbage('setstepmul', %d)
        local kept, expected, weak, seed = {}, {}, setmetatable({}, {__mode = 'v'}), 1
        local function draw(n) seed = seed * 16807 %% 2147483647 return seed %% n + 1 end
        for i = 1, 60000 do
          local slot, n = math.min(draw(300), #kept + 1), draw(2000)
          if kept[slot] then assert(kept[slot][1] == 'text ' .. expected[slot]()) end
          put(kept, slot, n)
          weak[draw(50)] = kept[slot]
          local kind = draw(100)
          if kind == 1 then
            expected[slot] = coroutine.wrap(function()
              local m = n
              local function get() return m end
              while true do put({}, 1, m) coroutine.yield(get()) end
            end)
          elseif kind == 2 then
            expected[slot] = loadstring('return ' .. n)
          else
            expected[slot] = function() return n end
          end
        end
        return 'intact'
        """
            .formatted(collectorSpeed);
    assertThat(fixture.run(script)).isEqualTo("intact");
  }
}
