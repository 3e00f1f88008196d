package dev.millrace.engine.pubsub;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.testing.Conversation;
import dev.millrace.engine.testing.RespClient;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Compares every Pub/Sub message and reply with redis-server, using several clients. */
@Timeout(120)
@Tag("server")
class PubSubBesideRedisTest {
  @TempDir Path directory;
  private Conversation conversation;

  @BeforeEach
  void start() {
    conversation = new Conversation(directory, 5);
    for (RespClient third : List.of(conversation.ours(3), conversation.real(3))) {
      third.call("HELLO", "3");
    }
  }

  @AfterEach
  void stop() {
    conversation.close();
  }

  @Test
  void shouldDeliverAsRedisDoes() {
    conversation.play(
        """
        0 SUBSCRIBE|a|b|a
        1 PSUBSCRIBE|a*
        3 SUBSCRIBE|a
        3 PSUBSCRIBE|*
        2 PUBLISH|a|hello
        2 PUBLISH|b|
        2 PUBLISH|zz|x
        3 PUBLISH|a|to myself
        2 SPUBLISH|a|x
        0 SSUBSCRIBE|a|s
        3 SSUBSCRIBE|s
        2 SPUBLISH|s|shard
        2 PUBLISH|s|not shard
        2 PUBSUB|NUMSUB|a|b|c|a
        2 PUBSUB|NUMSUB
        2 PUBSUB|NUMPAT
        2 PUBSUB|SHARDNUMSUB|s|a|b
        2 PUBSUB|CHANNELS|b*
        2 PUBSUB|CHANNELS|a|b
        2 PUBSUB|SHARDCHANNELS|s
        2 PUBSUB|nosuch
        2 PUBSUB
        2 PUBLISH|a
        0 UNSUBSCRIBE|a|nosuch
        0 UNSUBSCRIBE
        0 UNSUBSCRIBE
        0 PUNSUBSCRIBE
        0 SUNSUBSCRIBE|a
        0 SUNSUBSCRIBE
        0 SUNSUBSCRIBE
        3 PUNSUBSCRIBE
        3 PUNSUBSCRIBE|x|y
        1 PUNSUBSCRIBE|a*
        2 PUBSUB|CHANNELS
        2 PUBLISH|a|last
        """);
  }

  @Test
  void shouldRestrictTheCommandsOfASubscribedClient() {
    conversation.play(
        """
        0 SUBSCRIBE|a
        0 GET|k
        0 SET|k
        0 nosuch
        0 CONFIG|GET|port
        0 CLIENT|ID
        0 MULTI
        0 EXEC
        0 PUBLISH|a|b
        0 PING
        0 PING|hello
        0 PING|a|b
        0 RESET
        0 GET|k
        0 SSUBSCRIBE|a
        0 GET|k
        0 SUNSUBSCRIBE|a
        0 GET|k
        3 SUBSCRIBE|a
        3 GET|k
        3 PING
        0 MULTI
        0 SUBSCRIBE|q
        0 GET|k
        0 EXEC
        0 GET|k
        2 PUBLISH|q|1
        0 RESET
        3 MULTI
        3 PUBLISH|a|1
        3 SUBSCRIBE|b
        3 EXEC
        3 RESET
        3 PUBLISH|a|1
        2 PUBSUB|CHANNELS
        """);
  }

  @Test
  void shouldDeliverMessagesDespiteClientReplyOff() {
    conversation.play(
        """
        3 SUBSCRIBE|a
        3 CLIENT|REPLY|OFF
        2 PUBLISH|a|1
        3 PUBLISH|a|2
        3 SUBSCRIBE|b
        3 CLIENT|REPLY|ON
        0 CLIENT|REPLY|OFF
        0 SUBSCRIBE|x
        2 PUBLISH|x|1
        """);
    for (RespClient silent : List.of(conversation.ours(0), conversation.real(0))) {
      assertThat(silent.readWire()).contains("subscribe");
      assertThat(silent.readWire()).contains("message");
    }
  }

  @Test
  void shouldRemoveSubscriptionsOnDisconnect() {
    conversation.play(
        """
        0 SUBSCRIBE|a|b
        1 SUBSCRIBE|b
        1 PSUBSCRIBE|b
        """);
    conversation.disconnect(0);
    conversation.play(
        """
        2 PUBSUB|CHANNELS
        2 PUBLISH|b|x
        2 PUBLISH|a|x
        """);
  }

  @Test
  void shouldMatchRedisForALongRandomCommandSequence() {
    long seed = Long.getLong("millrace.seed", 1);
    SplittableRandom random = new SplittableRandom(seed);
    List<String> history = new ArrayList<>();
    try {
      for (int i = 0; i < Integer.getInteger("millrace.differential", 1500); i++) {
        int client = random.nextInt(5);
        Object[] command = command(random);
        history.add(
            client
                + " "
                + String.join("|", List.of(command).stream().map(Object::toString).toList()));
        conversation.call(client, command);
      }
    } catch (AssertionError | RuntimeException e) {
      throw new AssertionError(
          "seed "
              + seed
              + "; the end was "
              + history.subList(Math.max(0, history.size() - 20), history.size()),
          e);
    }
  }

  private static Object[] command(SplittableRandom random) {
    String channel = channel(random);
    return switch (random.nextInt(20)) {
      case 0, 1 -> new Object[] {"SUBSCRIBE", channel, channel(random)};
      case 2 -> new Object[] {"UNSUBSCRIBE", channel, channel(random)};
      // Use a single pattern, because Redis iterates over patterns in unspecified order.
      case 3 -> new Object[] {"PSUBSCRIBE", "c[0-9]*"};
      case 4 -> new Object[] {"PUNSUBSCRIBE", "c[0-9]*"};
      case 5 -> new Object[] {"SSUBSCRIBE", channel};
      case 6 -> new Object[] {"SUNSUBSCRIBE", channel};
      case 7 -> new Object[] {"SPUBLISH", channel, bytes(random)};
      case 8 -> new Object[] {"PUBSUB", "NUMSUB", channel, channel(random)};
      case 9 -> new Object[] {"PUBSUB", "NUMPAT"};
      case 10 -> new Object[] {"GET", channel};
      case 11 -> new Object[] {"RESET"};
      case 12 -> new Object[] {"HELLO", random.nextInt(4) == 0 ? "2" : "3"};
      case 13 -> new Object[] {"PING"};
      default -> new Object[] {"PUBLISH", channel, bytes(random)};
    };
  }

  private static String channel(SplittableRandom random) {
    return (random.nextBoolean() ? "c" : "d") + random.nextInt(6);
  }

  private static byte[] bytes(SplittableRandom random) {
    byte[] bytes = new byte[random.nextInt(8) == 0 ? random.nextInt(40_000) : random.nextInt(20)];
    random.nextBytes(bytes);
    return bytes;
  }
}
