package dev.millrace.engine.script;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The order in which {@code pairs} visits string keys shows their hash codes. */
class StringHashPatchTest {
  private static final String SCRIPT =
      """
      local t, order = {}, {}
      for i = 10, 29 do t[('x'):rep(100) .. i .. ('y'):rep(101)] = i end
      for _, i in pairs(t) do order[#order + 1] = i end
      return table.concat(order, ' ')
      """;

  /** The script's result on Redis 7.0.15 and 8.8.0. */
  private static final String ORDER_IN_REDIS =
      "27 22 25 11 21 18 20 17 15 19 29 23 28 16 24 12 14 13 26 10";

  private static final String INTERPRETER =
      """
      #include <stdio.h>
      void *luaL_newstate(void);
      void luaL_openlibs(void *);
      int luaL_loadstring(void *, const char *);
      void lua_call(void *, int, int);
      const char *lua_tolstring(void *, int, size_t *);

      int main(int count, char **arguments) {
        void *lua = luaL_newstate();
        luaL_openlibs(lua);
        luaL_loadstring(lua, arguments[1]);
        lua_call(lua, 0, 1);
        fputs(lua_tolstring(lua, -1, NULL), stdout);
      }
      """;

  @TempDir Path directory;

  @Test
  void longStringsThatAreAlikeShouldHashAsInRedis() throws IOException {
    LuaLibrary.load(List.of());
    try (LuaState state = new LuaState(1 << 20, () -> false, () -> "")) {
      assertThat(state.load(state.main(), SCRIPT.getBytes(StandardCharsets.US_ASCII), "test"))
          .isTrue();
      assertThat(state.call(0, 1, false)).isTrue();
      assertThat(LuaValues.text(state.main(), -1)).isEqualTo(ORDER_IN_REDIS);
    }
  }

  @Tag("long")
  @Test
  void theLibraryForArm64ShouldHashAsRedisDoes() throws Exception {
    Files.write(directory.resolve("lua.so"), LuaBinary.read("liblua51arm64.so"));
    Files.writeString(directory.resolve("lua.c"), INTERPRETER);
    run("aarch64-linux-gnu-gcc", "-o", "lua", "lua.c", "./lua.so");
    assertThat(run("qemu-aarch64", "-L", "/usr/aarch64-linux-gnu", "./lua", SCRIPT))
        .isEqualTo(ORDER_IN_REDIS);
  }

  @Test
  void anUnknownLibraryShouldStayAsItIs() {
    byte[] library = new byte[1 << 18];
    StringHashPatch.apply(library);
    assertThat(library).isEqualTo(new byte[library.length]);
  }

  private String run(String... command) throws Exception {
    Process process =
        new ProcessBuilder(command).directory(directory.toFile()).redirectErrorStream(true).start();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.waitFor()).as(output).isZero();
    return output;
  }
}
