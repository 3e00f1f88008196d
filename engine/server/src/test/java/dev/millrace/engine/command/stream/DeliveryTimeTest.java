package dev.millrace.engine.command.stream;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.command.CommandRunner;
import dev.millrace.engine.config.RedisVersion;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests XCLAIM with a delivery time that lies in this server's future. */
class DeliveryTimeTest {
  private static final long AHEAD = CommandRunner.START_MILLIS + 5000;

  private final CommandRunner runner = new CommandRunner(RedisVersion.V8_8, 1);

  @AfterEach
  void close() {
    runner.close();
  }

  private String claimAhead() {
    runner.wire("XADD", "s", "1-0", "f", "v");
    runner.wire("XGROUP", "CREATE", "s", "g", 0);
    runner.wire("XCLAIM", "s", "g", "c", 0, "1-0", "TIME", AHEAD, "FORCE", "JUSTID");
    return runner.wire("XINFO", "STREAM", "s", "FULL");
  }

  @Test
  void aReplicaWhoseClockIsBehindShouldKeepItsMastersTime() {
    runner.client().masterOrInternal(true);
    assertThat(claimAhead()).contains(":" + AHEAD);
    assertThat(runner.wire("XPENDING", "s", "g", "-", "+", 1)).as("idle").contains("c\r\n:0\r\n");
  }

  @Test
  void aClientsTimeShouldBeReplacedByThePresent() {
    assertThat(claimAhead()).doesNotContain(":" + AHEAD);
  }
}
