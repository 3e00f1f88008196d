package dev.millrace.engine.command;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LargeResultsTest {
  @ParameterizedTest
  @CsvSource({"SORT z BY w* ALPHA STORE out, RPUSH", "ZUNIONSTORE out 1 z AGGREGATE COUNT, ZADD"})
  void l7_aStoredResultShouldBePropagatedInCommandsOfBoundedSize(String request, String effect) {
    try (CommandRunner runner = new CommandRunner(1)) {
      for (int i = 0; i < 3; i++) {
        runner.runOk("ZADD", "z", "1", i + "m".repeat(1_500_000));
      }
      runner.takeStream();

      runner.runOk((Object[]) request.split(" "));

      assertThat(runner.takeStream().stream().filter(each -> each.contains(effect)).count()).isEqualTo(2);
    }
  }
}
