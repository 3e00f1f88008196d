package dev.millrace.engine.timeseries;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.admin.debug.KeyDigests;
import dev.millrace.engine.command.CommandRunner;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.config.ConfigException;
import dev.millrace.engine.config.Mode;
import dev.millrace.engine.config.RedisVersion;
import dev.millrace.engine.keyspace.SourceFacts;
import dev.millrace.engine.memory.KeyHashing;
import dev.millrace.engine.snapshot.KeyspaceLoader;
import dev.millrace.engine.snapshot.RdbReader;
import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.Channels;
import java.util.List;
import java.util.Map;

/**
 * Runs commands without a server. Requests are split at spaces, and replies are RESP on one line,
 * without the lengths of bulk strings.
 */
final class SeriesRunner implements AutoCloseable {
  final CommandRunner runner;
  private final Config config;

  SeriesRunner() {
    this(KeyHashing.PLAIN);
  }

  SeriesRunner(KeyHashing hashing) {
    SeriesPlugin plugin = new SeriesPlugin();
    config = new Config(Mode.STANDALONE, plugin::declare);
    runner = new CommandRunner(RedisVersion.V8_8, hashing, 1, plugin);
  }

  /** Creates a runner whose commands come from a master with these {@link SourceDefaults}. */
  static SeriesRunner replica(String defaults) {
    SeriesRunner replica = new SeriesRunner();
    replica.runner.client().masterOrInternal(true);
    replica.runner.keyspace().sourceFacts(SourceFacts.NONE.with(SourceDefaults.AUX, defaults));
    return replica;
  }

  void configure(String... namesAndValues) throws ConfigException {
    config.set(List.of(namesAndValues), true);
  }

  String run(String request) {
    return runner
        .wire((Object[]) request.split(" ", -1))
        .replaceAll("\\$\\d+\r\n", "")
        .replace("\r\n", " ")
        .replaceAll("\\+memoryUsage :\\d+ ", "")
        .strip();
  }

  /** Runs lines of the form {@code request -> reply}. A request without a reply must not fail. */
  void play(String transcript) {
    transcript
        .lines()
        .filter(line -> !line.startsWith("#"))
        .forEach(line -> {
          String[] sides = line.split(" -> ", 2);
          if (sides.length == 1) {
            assertThat(run(line)).as(line).doesNotStartWith("-");
          } else {
            assertThat(run(sides[0])).as(sides[0]).isEqualTo(sides[1]);
          }
        });
  }

  void applyStreamOf(SeriesRunner master) {
    for (List<String> effect : master.runner.takeStreamArguments()) {
      assertThat(runner.wire(effect.stream().skip(1).toArray()))
          .as("%s", effect)
          .doesNotContain("TSDB");
    }
    runner.takeStream();
  }

  Map<String, String> digests() {
    return KeyDigests.of(runner.keyspace());
  }

  void load(InputStream rdb) throws IOException {
    try (rdb;
        RdbReader reader =
            new RdbReader(Channels.newChannel(rdb), runner.keyspace().databases(), true)) {
      reader.read(new KeyspaceLoader(runner.keyspace()));
    }
  }

  @Override
  public void close() {
    runner.close();
  }
}
