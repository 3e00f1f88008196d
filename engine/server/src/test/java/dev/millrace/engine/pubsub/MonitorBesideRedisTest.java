package dev.millrace.engine.pubsub;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.testing.Conversation;
import dev.millrace.engine.testing.RespClient;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks that MONITOR behaves as in redis-server: its output, and the commands that a monitoring
 * client may run.
 */
@Timeout(60)
@Tag("server")
class MonitorBesideRedisTest {
  @TempDir Path directory;
  private Conversation conversation;

  @BeforeEach
  void start() {
    conversation = new Conversation(directory, 4);
  }

  @AfterEach
  void stop() {
    conversation.close();
  }

  @Test
  void shouldShowCommandsAsRedisDoes() {
    conversation.play(
        """
        0 MONITOR
        1 SET|a|b
        1 GET|
        1 auth|x
        1 AUTH|u|p
        1 HELLO|2|AUTH|u|p|SETNAME|n
        1 CONFIG|GET|maxmemory
        1 ACL|SETUSER|x|>secret
        1 ACL|WHOAMI
        1 SELECT|3
        1 MULTI
        1 GET|a
        1 INCR|q
        1 EXEC
        1 DISCARD
        1 MULTI
        1 nosuch
        1 EXEC
        1 GET
        1 CLIENT|LIST|x
        1 CLIENT|GETNAME
        1 LPUSH|l|1
        1 BLPOP|l|0
        1 SUBSCRIBE|x
        1 GET|a
        1 EXEC
        2 PUBLISH|x|y
        2 GETEX|a|EX|0
        """);
    conversation.call(
        2, "SET", "a", new byte[] {'"', '\\', '\n', '\r', '\t', 7, 8, 0, 31, 127, -1, ' ', '~'});
    conversation.play("2 MGET|a|b");
  }

  @Test
  void shouldRestrictTheCommandsOfAMonitorClient() {
    conversation.play(
        """
        0 MONITOR
        0 GET|a
        0 SET|a|b
        0 PING
        0 PUBLISH|a|b
        0 SUBSCRIBE|d
        0 MULTI
        0 EXEC
        1 PUBLISH|d|x
        1 MULTI
        1 MONITOR
        1 EXEC
        1 GET|a
        0 RESET
        0 GET|a
        0 PING
        1 GET|a
        """);
    conversation.play("2 MONITOR");
    conversation.disconnect(2);
    conversation.play("1 GET|a");
  }

  @Test
  void shouldShowAScriptBeforeTheCommandsItCalls() {
    conversation.play("0 MONITOR");
    conversation.call(
        1, "EVAL", "redis.call('set','a','b') return redis.call('get',KEYS[1])", "1", "a");
    conversation.call(1, "EVAL", "return 1", "0");
    conversation.play("1 SELECT|2");
    conversation.call(1, "EVAL", "return redis.pcall('incr','a','b')", "0");
    conversation.play("1 MULTI");
    conversation.call(1, "EVAL", "return redis.call('incr','n')", "0");
    conversation.play("1 EXEC");
  }

  @Test
  void shouldNotReplyToARepeatedMonitorCommand() {
    for (RespClient monitor : List.of(conversation.ours(0), conversation.real(0))) {
      assertThat(monitor.call("MONITOR")).isEqualTo("OK");
      monitor.send("MONITOR");
      assertThat(monitor.wire("PING")).isEqualTo("+PONG\r\n");
    }
  }

  @Test
  void l7_aMonitorThatDoesNotReadIsClosed() {
    RespClient writer = conversation.ours(1);
    conversation.ours(0).call("MONITOR");
    byte[] value = new byte[1 << 20];
    int written = 0;
    while (conversation.ours().client().text("CLIENT", "LIST").contains("flags=O")) {
      writer.call("SET", "a", value);
      written++;
      assertThat(written).isLessThan(1000);
    }
  }
}
