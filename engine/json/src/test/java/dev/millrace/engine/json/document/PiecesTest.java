package dev.millrace.engine.json.document;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.command.CommandRunner;
import dev.millrace.engine.config.RedisVersion;
import dev.millrace.engine.json.JsonPlugin;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.Region;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests that editing a large document rewrites only the affected {@link Pieces}, the memory blocks
 * that store it.
 */
@Tag("slow")
class PiecesTest {
  @Test
  void anEditShouldReplaceOnlyTheAffectedBlocks() {
    try (CommandRunner runner = new CommandRunner(RedisVersion.V8_8, 1, new JsonPlugin())) {
      runner.wire(
          "JSON.SET", "k", "$", "{\"l\":[" + "\"element\",".repeat(100_000) + "0],\"z\":1}");
      Set<Long> before = blocks(runner);

      assertThat(runner.wire("JSON.ARRAPPEND", "k", "l", 1)).isEqualTo(":100002\r\n");
      assertThat(runner.wire("JSON.ARRPOP", "k", "l", 50_000)).contains("element");

      Set<Long> after = blocks(runner);
      assertThat(after).hasSizeGreaterThan(200);
      after.removeAll(before);
      assertThat(after).hasSizeBetween(1, 3);
    }
  }

  @Test
  void aStringLongerThanAPieceShouldBeAPieceOfItsOwn() {
    String text = "\"" + "a\\\"".repeat(PieceWriter.BYTES_MAX) + "\"";
    String json = "{" + text + ":" + text + ",\"z\":[" + text + ",1]}";
    try (CommandRunner runner = new CommandRunner(RedisVersion.V8_8, 1, new JsonPlugin())) {
      runner.wire("JSON.SET", "k", "$", json);

      assertThat(blocks(runner)).hasSize(6);
      assertThat(runner.wire("JSON.GET", "k")).endsWith("\n" + json + "\r\n");
      assertThat(runner.wire("JSON.GET", "k", "z[1]")).isEqualTo("$1\r\n1\r\n");
    }
  }

  @Test
  void repeatedArrayLookupsShouldNotRescanEarlierElements() {
    Budget budget = new Budget();
    Document document = new Document(budget);
    try (CommandRunner runner = new CommandRunner(RedisVersion.V8_8, 1, new JsonPlugin())) {
      runner.wire("JSON.SET", "k", "$", "[[" + "\"element\",".repeat(100_000) + "0],1]");
      document.open(entry(runner));
      long before = budget.left();
      for (int i = 0; i < 1000; i++) {
        assertThat(document.element(0, 1)).isEqualTo(document.length() - 2);
      }
      assertThat(before - budget.left()).isLessThan(document.length() / 10);
    } finally {
      document.close();
    }
  }

  private static long entry(CommandRunner runner) {
    try (Region key = new Region(1)) {
      Memory.putByte(key.address(), (byte) 'k');
      return runner
          .keyspace()
          .database(0)
          .findQuietly(key.address(), 1, runner.keyspace().hash(key.address(), 1));
    }
  }

  private static Set<Long> blocks(CommandRunner runner) {
    long directory = Pieces.of(entry(runner));
    return IntStream.range(0, Pieces.count(directory))
        .mapToObj(i -> Piece.address(Pieces.row(directory, i)))
        .collect(Collectors.toSet());
  }
}
