package dev.millrace.engine.limits;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.testing.InProcessServer;
import dev.millrace.engine.testing.RealRedis;
import dev.millrace.engine.testing.RespClient;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Checks that MULTI behaves as in Redis when {@code maxmemory} is exceeded. */
@Timeout(60)
@Tag("server")
class TransactionOutOfMemoryTest {
  private static final List<String> LINES =
      List.of(
          "GET a",
          "SET a v",
          "MULTI",
          "GET a",
          "EXEC",
          "MULTI",
          "SET a v",
          "DEL a",
          "DISCARD",
          "MULTI",
          "MULTI",
          "WATCH a",
          "PING",
          "EXEC",
          "MULTI",
          "EXEC",
          "MULTI",
          "RESET",
          "EXEC",
          "CONFIG SET maxmemory 0",
          "MULTI",
          "SET a v",
          "CONFIG SET maxmemory 1",
          "EXEC",
          "GET a",
          "CONFIG SET maxmemory 0",
          "MULTI",
          "GET a",
          "SET b v",
          "EXEC");

  @Test
  void shouldRefuseToQueueCommandsWhenOutOfMemoryAsRedisDoes() {
    try (RealRedis redis = RealRedis.start("--maxmemory", "1");
        InProcessServer ours = InProcessServer.start("--maxmemory", "1")) {
      assertThat(replies(ours.client())).isEqualTo(replies(redis.client()));
    }
  }

  private static List<String> replies(RespClient client) {
    List<String> replies = new ArrayList<>();
    for (String line : LINES) {
      replies.add(line + " => " + RespClient.render(client.call((Object[]) line.split(" ", -1))));
    }
    return replies;
  }
}
