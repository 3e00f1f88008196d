package dev.millrace.engine.consensus;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.testing.RespClient;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
@Tag("server")
@Tag("long")
class LongCommandsTest {
  private static final String SLOW_INCREMENT =
      """
      local function now() local t = redis.call('TIME') return t[1] * 1000 + t[2] / 1000 end
      local last = now() + 1600
      while now() < last do end
      return redis.call('INCR', KEYS[1])
      """;

  @Test
  void aSlowCommandShouldCauseAFailoverOnlyIfItExceedsTheBusyThreshold() throws Exception {
    try (LiveGroup group =
        new LiveGroup(2, "--busy-reply-threshold", "2500", "--min-replicas-to-write", "1")) {
      int leader = group.awaitLeader(1);
      RespClient client = group.node(leader).connect();
      for (int i = 0; i < 3; i++) {
        client.send("EVAL", SLOW_INCREMENT, 1, "n");
      }
      for (long n = 1; n <= 3; n++) {
        assertThat(client.read()).isEqualTo(n);
      }

      group.node(1 - leader).connect().send("DEBUG", "SLEEP", "1.6");
      for (long n = 4; n <= 50; n++) {
        assertThat(client.call("INCR", "n")).isEqualTo(n);
      }
      assertThat(group.logs()).doesNotContain("Dismissed", "epoch 2");

      client.send("DEBUG", "SLEEP", 100);
      await().atMost(Duration.ofSeconds(15)).until(() -> group.isLeader(1 - leader));
    }
  }
}
