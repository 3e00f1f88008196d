package dev.millrace.engine.command.script;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.command.CommandRunner;
import dev.millrace.engine.config.RedisVersion;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests how a script's numbers become the arguments of a command. */
class ScriptNumbersTest {
  @ParameterizedTest
  @EnumSource(RedisVersion.class)
  void aNegatedZeroShouldKeepItsSignOnlyAsInRedis70(RedisVersion version) {
    try (CommandRunner runner = new CommandRunner(version, 1)) {
      runner.wire("EVAL", "redis.call('SET', KEYS[1], -tonumber(ARGV[1]))", "1", "k", "0");
      assertThat(runner.wire("GET", "k"))
          .isEqualTo(version.isRedis70() ? "$2\r\n-0\r\n" : "$1\r\n0\r\n");
    }
  }
}
