package dev.millrace.engine.command.script;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.millrace.backlog.Environment;
import dev.millrace.engine.command.CommandRunner;
import dev.millrace.engine.protocol.DoubleFormat;
import dev.millrace.engine.protocol.ReplyPool;
import java.lang.reflect.Proxy;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests what bounds the memory and the time of scripts and function libraries. */
class ScriptLimitsTest {
  private final CommandRunner runner = new CommandRunner(1);

  @AfterEach
  void close() {
    runner.close();
  }

  private String evalSha(String source) {
    return runner.wire("EVALSHA", RedisModule.sha1(StandardCharsets.US_ASCII.encode(source)), 0);
  }

  @Test
  void l7_onlyTheLeastRecentlyUsedScriptsOfEvalAreEvicted() {
    runner.wire("SCRIPT", "LOAD", "return -1");
    runner.wire("EVAL", "return -2", 0);
    runner.wire("SCRIPT", "LOAD", "return -2");
    runner.wire("EVAL", "return -3", 0);
    for (int i = 0; i < 1000; i++) {
      runner.wire("EVAL", "return " + i, 0);
      assertThat(evalSha("return -3")).isEqualTo(":-3\r\n");
    }
    for (int i = -3; i < 1000; i++) {
      assertThat(evalSha("return " + i))
          .startsWith(i < 0 || i > 500 ? ":" + i + "\r\n" : "-NOSCRIPT");
    }
  }

  @Test
  void l7_largeScriptsAreEvictedBeforeTheyFillTheHeap() {
    String comment = "-".repeat((int) (Runtime.getRuntime().maxMemory() / 30));
    runner.wire("EVAL", "return 1 " + comment, 0);
    assertThat(runner.wire("EVAL", "return 2 " + comment, 0)).isEqualTo(":2\r\n");
    assertThat(runner.scripts().count()).isOne();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "struct.unpack('Lc0', struct.pack('Lc0', #v, v))",
        "cjson.decode(cjson.encode(v))",
        "cmsgpack.unpack(cmsgpack.pack(v))"
      })
  void librariesShouldNotCopyStringsToTheJavaHeap(String copy) {
    Object[] eval = {"EVAL", "local v = ARGV[1] return v == " + copy, 0, "v".repeat(300_000)};
    assertThat(runner.wire(eval)).isEqualTo(":1\r\n");
    assertThat(runner.client().allocatedBytes(1, CommandRunner.encode(eval))).isLessThan(300_000);
  }

  @Test
  void largeStringsShouldNotOutrunLuasCollector() {
    for (int i = 0; i < 3000; i++) {
      runner.wire("SCRIPT", "LOAD", "return " + i);
    }
    runner.wire("SETRANGE", "k", 1 << 20, "x");
    String script =
        "for i = 1, 200 do redis.call('APPEND', 'k', i) redis.call('GET', 'k') assert(gcinfo() < 32 * 1024) end return 1";
    assertThat(runner.wire("EVAL", script, 0)).isEqualTo(":1\r\n");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = ';',
      value = {
        "local function f() return 1 + f() end return f(); stack overflow",
        "local function f() return assert(pcall(f)) end return f(); stack overflow",
        "local t, v = {}, string.rep('v', 2^20) for i = 1, 600 do t[i] = struct.pack('c0c' .. i, v, v) end; not enough memory"
      })
  void aScriptThatExhaustsItsStackOrMemoryAfterAWriteShouldGetAnError(String script, String error) {
    assertThat(runner.wire("EVAL", "redis.call('INCR', 'n') " + script, 0))
        .startsWith("-ERR")
        .contains(error);
    assertThat(runner.takeStream()).containsExactly("0> INCR n");
    assertThat(runner.scripts().luaBytes()).isLessThan(16 << 20);
  }

  @Test
  void onlyTheLibraryOfAClientShouldHaveATimeLimit() {
    AtomicLong nanos = new AtomicLong();
    Environment slow =
        (Environment)
            Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {Environment.class},
                (_, method, arguments) ->
                    method.getName().equals("nanoTime")
                        ? (Object) nanos.addAndGet(1_000_000_000)
                        : method.invoke(Environment.SYSTEM, arguments));
    byte[] source =
        "#!lua name=slow\nfor i = 1, 300000 do end redis.register_function('f', function() end)"
            .getBytes(StandardCharsets.US_ASCII);
    try (ReplyPool pool = new ReplyPool(DoubleFormat.SHORTEST);
        ScriptEngine engine =
            new ScriptEngine(
                slow,
                runner.table(),
                pool,
                () -> {
                  throw new AssertionError("no script runs");
                },
                () -> 0,
                List::of);
        Libraries libraries = new Libraries(engine)) {
      assertThat(libraries.load(source, false, Libraries.Origin.DATASET)).isEqualTo("slow");
      assertThatThrownBy(() ->
              libraries.restore(List.of(source), Libraries.Policy.FLUSH, Libraries.Origin.CLIENT))
          .hasMessageContaining("FUNCTION LOAD timeout");
      assertThat(libraries.sources()).containsExactly(source);
    }
  }
}
