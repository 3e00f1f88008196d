package dev.millrace.engine.command;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.config.RedisVersion;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LargeResultsTest {
  @ParameterizedTest
  @CsvSource({"SORT z BY w* ALPHA STORE out, RPUSH", "ZUNIONSTORE out 1 z AGGREGATE COUNT, ZADD"})
  void l7_aStoredResultShouldBePropagatedInCommandsOfBoundedSize(String request, String effect) {
    try (CommandRunner runner = new CommandRunner(RedisVersion.V8_8, 1)) {
      for (int i = 0; i < 3; i++) {
        assertThat(runner.wire("ZADD", "z", "1", i + "m".repeat(1_500_000))).isEqualTo(":1\r\n");
      }
      runner.takeStream();

      assertThat(runner.wire((Object[]) request.split(" "))).isEqualTo(":3\r\n");

      assertThat(runner.takeStream().stream().filter(each -> each.contains(effect)).count())
          .isEqualTo(2);
    }
  }
}
