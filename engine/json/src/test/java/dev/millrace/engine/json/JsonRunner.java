package dev.millrace.engine.json;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.command.CommandRunner;
import dev.millrace.engine.config.RedisVersion;
import dev.millrace.engine.json.path.JsonDialect;
import dev.millrace.engine.keyspace.SourceFacts;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;

/** Runs JSON commands without a server, and formats the replies compactly. */
final class JsonRunner implements AutoCloseable {
  final CommandRunner runner = new CommandRunner(RedisVersion.V8_8, 1, new JsonPlugin());

  /**
   * Runs a command and returns its reply. A bulk string is returned as plain text. Any other reply
   * is returned as RESP on one line, without the length prefixes of bulk strings, for example
   * {@code *2 foo :1}.
   */
  String run(Object... arguments) {
    Object[] encoded =
        Arrays.stream(arguments)
            .map(each -> each instanceof String text ? text.getBytes(StandardCharsets.UTF_8) : each)
            .toArray();
    String wire =
        new String(
            runner.wire(encoded).getBytes(StandardCharsets.ISO_8859_1), StandardCharsets.UTF_8);
    return wire.startsWith("$") && !wire.startsWith("$-")
        ? wire.substring(wire.indexOf('\n') + 1, wire.length() - 2)
        : wire.replaceAll("\\$\\d+\r\n", "").replace("$-1", "nil").replace("\r\n", " ").strip();
  }

  /**
   * Runs and checks lines of the form {@code command -> reply}. Commands omit the {@code JSON.}
   * prefix, and arguments must not contain spaces.
   */
  void play(String transcript) {
    for (String line : transcript.strip().split("\n")) {
      String[] sides = line.split(" -> ", 2);
      assertThat(run((Object[]) ("JSON." + sides[0]).split(" "))).as(sides[0]).isEqualTo(sides[1]);
    }
  }

  /** Treats later commands as coming from a master with the given JSON dialect. */
  JsonRunner following(JsonDialect dialect) {
    runner.client().masterOrInternal(true);
    runner.keyspace().sourceFacts(SourceFacts.NONE.with(JsonDialect.AUX, dialect.fact()));
    return this;
  }

  /**
   * Applies the commands that the master has propagated since the last call, and returns their size
   * in bytes.
   */
  long applyStreamOf(JsonRunner master) {
    long bytes = 0;
    for (List<String> effect : master.runner.takeStreamArguments()) {
      // The first element is the database number.
      Object[] arguments =
          effect.stream().skip(1).map(each -> each.getBytes(StandardCharsets.ISO_8859_1)).toArray();
      assertThat(runner.wire(arguments)).doesNotContain("-ERR");
      bytes += CommandRunner.encode(arguments).length;
    }
    return bytes;
  }

  @Override
  public void close() {
    runner.close();
  }
}
