package dev.millrace.engine.tracking;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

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

/** Compares client-side caching options, errors and invalidations with redis-server. */
@Timeout(120)
@Tag("server")
class TrackingBesideRedisTest {
  @TempDir Path directory;
  private Conversation conversation;

  /** Starts both servers, and switches clients 1 and 2 to RESP3. */
  @BeforeEach
  void start() {
    conversation = new Conversation(directory, 5);
    for (int client : new int[] {1, 2}) {
      conversation.ours(client).call("HELLO", "3");
      conversation.real(client).call("HELLO", "3");
    }
  }

  @AfterEach
  void stop() {
    conversation.close();
  }

  /**
   * Sends a command to both servers, after replacing the argument "ID" with a real CLIENT ID.
   *
   * @param client the index of the client that sends the command
   * @param of the index of the client whose ID is inserted
   */
  private void withId(int client, int of, String... arguments) {
    for (int side = 0; side < 2; side++) {
      RespClient sender = side == 0 ? conversation.ours(client) : conversation.real(client);
      RespClient target = side == 0 ? conversation.ours(of) : conversation.real(of);
      String id = target.text("CLIENT", "ID");
      List<Object> command = new ArrayList<>();
      for (String argument : arguments) {
        command.add(argument.equals("ID") ? id : argument);
      }
      assertThat(sender.text(command.toArray())).isEqualTo("OK");
    }
  }

  @Test
  void shouldRejectTheSameOptionsAsRedis() {
    conversation.play(
        """
        0 CLIENT|TRACKING
        0 CLIENT|TRACKING|foo
        0 CLIENT|TRACKING|on|REDIRECT
        0 CLIENT|TRACKING|on|REDIRECT|x
        0 CLIENT|TRACKING|on|REDIRECT|99999
        0 CLIENT|TRACKING|foo|REDIRECT|99999
        0 CLIENT|TRACKING|on|PREFIX|a
        0 CLIENT|TRACKING|on|BCAST|OPTIN
        0 CLIENT|TRACKING|on|OPTIN|OPTOUT
        0 CLIENT|TRACKING|on|BCAST|PREFIX|a|PREFIX|ab
        0 CLIENT|TRACKING|on|BCAST|PREFIX|b|PREFIX|a
        0 CLIENT|TRACKING|on|BCAST|PREFIX|ac
        0 CLIENT|TRACKING|on|BCAST|PREFIX|c
        0 CLIENT|TRACKINGINFO
        0 CLIENT|TRACKING|on
        0 CLIENT|TRACKING|off
        0 CLIENT|TRACKINGINFO
        0 CLIENT|TRACKING|on|OPTIN
        0 CLIENT|TRACKING|on|OPTOUT
        0 CLIENT|CACHING|NO
        0 CLIENT|CACHING|x
        0 CLIENT|CACHING|YES
        0 CLIENT|TRACKINGINFO
        0 CLIENT|GETREDIR
        0 CLIENT|TRACKING|on|NOLOOP
        0 CLIENT|TRACKINGINFO
        0 CLIENT|CACHING|YES
        0 CLIENT|TRACKING|off|zz
        0 CLIENT|TRACKING|off
        0 CLIENT|GETREDIR
        0 CLIENT|CACHING|YES
        1 CLIENT|TRACKING|on|BCAST
        1 CLIENT|TRACKINGINFO
        """);
  }

  @Test
  void shouldInvalidateKeysThatWereRead() {
    conversation.play(
        """
        1 CLIENT|TRACKING|on
        1 GET|a
        1 MGET|a|b|c
        0 SET|a|1
        0 SET|a|2
        0 MSET|b|1|c|2
        1 GET|a
        1 SET|a|3
        1 GET|a
        1 MULTI
        1 SET|a|4
        1 GET|b
        1 SET|b|5
        1 EXEC
        1 GET|x
        1 EXISTS|y
        0 DEL|x
        0 SET|x|1
        0 SET|y|1
        1 GET|x
        0 RENAME|x|z
        1 GET|z
        0 EXPIRE|z|100
        1 GET|z
        0 EXPIRE|z|-1
        1 GET|a
        0 FLUSHALL
        1 GET|a
        1 FLUSHDB
        1 GET|a
        0 SELECT|1
        0 SET|a|1
        1 CLIENT|TRACKING|off
        1 GET|a
        0 SET|a|2
        1 CLIENT|TRACKING|on|NOLOOP
        1 GET|a
        1 SET|a|1
        1 GET|a
        0 SET|a|1
        1 OBJECT|ENCODING|a
        0 SET|a|1
        1 STRLEN|a
        0 APPEND|a|1
        1 TTL|a
        0 INCR|a
        1 RESET
        0 CLIENT|TRACKING|on
        0 GET|a
        1 SET|a|2
        """);
  }

  @Test
  void shouldTrackTheKeysOfAScriptThatReads() {
    conversation.play("1 CLIENT|TRACKING|on");
    conversation.call(1, "EVAL", "return redis.call('get','a')", "2", "a", "b");
    conversation.play("0 MSET|a|1|b|2");
    conversation.call(1, "EVAL", "return redis.call('set','a',1)", "2", "a", "b");
    conversation.call(1, "EVAL", "return 1", "1", "a");
    conversation.play("0 MSET|a|1|b|2");
  }

  @Test
  void shouldHonorOptinAndOptout() {
    conversation.play(
        """
        1 CLIENT|TRACKING|on|OPTIN
        1 GET|a
        0 SET|a|1
        1 CLIENT|CACHING|YES
        1 CLIENT|TRACKINGINFO
        1 GET|a
        1 CLIENT|TRACKINGINFO
        1 GET|b
        0 MSET|a|1|b|1
        1 CLIENT|CACHING|YES
        1 PING
        1 GET|a
        0 SET|a|1
        1 CLIENT|CACHING|YES
        1 MULTI
        1 GET|a
        1 GET|b
        1 EXEC
        0 MSET|a|1|b|1
        2 CLIENT|TRACKING|on|OPTOUT
        2 GET|a
        2 CLIENT|CACHING|NO
        2 GET|b
        0 MSET|a|1|b|1
        """);
  }

  @Test
  void shouldBroadcastChangesUnderPrefixes() {
    conversation.play(
        """
        1 CLIENT|TRACKING|on|BCAST|PREFIX|user:|PREFIX|item:
        2 CLIENT|TRACKING|on|BCAST|NOLOOP
        0 SET|user:1|a
        0 SET|other|a
        0 MSET|user:2|a|user:1|b|item:9|c|x|d
        2 SET|user:1|a
        1 SET|user:1|a
        1 MULTI
        1 SET|user:7|a
        1 SET|item:3|a
        1 DEL|user:7
        1 EXEC
        0 FLUSHALL
        2 CLIENT|TRACKING|off
        0 SET|user:1|a
        """);
    conversation.disconnect(1);
    conversation.call(0, "SET", "user:1", "a");
    assertThat(conversation.ours().infoNumber("stats", "tracking_total_prefixes")).isZero();
  }

  @Test
  void shouldRedirectToAnotherClient() {
    withId(0, 3, "CLIENT", "TRACKING", "on", "REDIRECT", "ID");
    withId(1, 2, "CLIENT", "TRACKING", "on", "REDIRECT", "ID");
    withId(4, 3, "CLIENT", "TRACKING", "on", "BCAST", "REDIRECT", "ID");
    conversation.play(
        """
        3 SUBSCRIBE|__redis__:invalidate
        0 GET|a
        1 GET|a
        0 SET|a|1
        1 GET|a
        2 SET|a|1
        0 GET|b
        1 GET|b
        1 FLUSHALL
        3 UNSUBSCRIBE
        0 GET|a
        1 SET|a|1
        """);
    conversation.disconnect(2);
    conversation.play(
        """
        1 GET|a
        0 SET|a|1
        1 CLIENT|TRACKING|off
        """);
  }

  @Test
  void l7_shouldEnforceTrackingTableMaxKeys() {
    RespClient reader = conversation.ours(1);
    reader.text("CONFIG", "SET", "tracking-table-max-keys", "100");
    reader.text("CLIENT", "TRACKING", "on");
    int invalidated = 0;
    for (int i = 0; i < 1000; i++) {
      String reply = reader.wire("GET", "key" + i);
      while (reply.contains("invalidate")) {
        invalidated++;
        reply = reader.readWire();
      }
    }
    assertThat(conversation.ours().infoNumber("stats", "tracking_total_keys")).isEqualTo(100);
    assertThat(invalidated).isGreaterThanOrEqualTo(899);
    conversation.ours(0).text("FLUSHALL");
    assertThat(conversation.ours().infoNumber("stats", "tracking_total_keys")).isZero();
  }

  @Test
  void shouldMatchRedisForALongRandomCommandSequence() {
    long seed = Long.getLong("millrace.seed", 1);
    SplittableRandom random = new SplittableRandom(seed);
    List<String> history = new ArrayList<>();
    try {
      for (int i = 0; i < Integer.getInteger("millrace.differential", 1500); i++) {
        int client = random.nextInt(5);
        String command = COMMANDS[random.nextInt(COMMANDS.length)];
        while (command.contains("K")) {
          command = command.replaceFirst("K", String.valueOf((char) ('a' + random.nextInt(6))));
        }
        history.add(client + " " + command);
        conversation.call(client, (Object[]) command.split("\\|", -1));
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

  private static final String[] COMMANDS = {
    "GET|K",
    "MGET|K|K|K",
    "SET|K|1",
    "DEL|K|K",
    "APPEND|K|x",
    "EXISTS|K",
    "STRLEN|K",
    "TTL|K",
    "RENAME|K|K",
    "EXPIRE|K|1000",
    "PERSIST|K",
    "INCR|K",
    "GETSET|K|1",
    "COPY|K|K|replace",
    "client|tracking|on",
    "client|tracking|on|noloop",
    "client|tracking|on|optin",
    "client|tracking|on|optout",
    "client|tracking|on|bcast",
    "client|tracking|off",
    "client|tracking|on|bcast|prefix|a|prefix|b|noloop",
    "client|caching|yes",
    "client|caching|no",
    "client|trackinginfo",
    "multi",
    "exec",
    "exec",
    "discard",
    "flushall",
    "GET|K",
    "MGET|K|K|K",
    "SET|K|1",
    "GET|K",
    "GET|K",
    "SET|K|2",
    "TYPE|K",
    "hello|3",
    "SET|K|2",
  };

  @Test
  void shouldInvalidateAnEvictedKeyBeforeTheNextReply() throws InterruptedException {
    for (RespClient client : List.of(conversation.ours(1), conversation.real(1))) {
      client.text("CLIENT", "TRACKING", "on");
      String info = client.text("INFO", "memory");
      String used = info.replaceAll("(?s).*\r\nused_memory:(\\d+).*", "$1");
      client.text("CONFIG", "SET", "maxmemory-policy", "volatile-random");
      client.text("CONFIG", "SET", "maxmemory", Long.toString(Long.parseLong(used) + 102_400));
      client.text("SETEX", "small", "10000", "x");
      client.text("GET", "small");

      assertThat(client.wire("SETBIT", "large", "1600000", "0")).isEqualTo(":0\r\n");
      Thread.sleep(250);
      assertThat(client.hasInput()).as("nobody has asked for room yet").isFalse();
      assertThat(client.wire("GETBIT", "large", "0")).startsWith(">2\r\n$10\r\ninvalidate");
      assertThat(client.readWire()).isEqualTo(":0\r\n");
    }
  }

  @Test
  void shouldInvalidateKeysWhenTheTrackingTableLimitIsLowered() {
    for (List<RespClient> clients :
        List.of(
            List.of(conversation.ours(0), conversation.ours(1)),
            List.of(conversation.real(0), conversation.real(1)))) {
      RespClient admin = clients.get(0);
      clients.get(1).text("CLIENT", "TRACKING", "on");
      for (int i = 0; i < 300; i++) {
        clients.get(1).call("GET", "key:" + i);
      }
      admin.text("CONFIG", "SET", "tracking-table-max-keys", "10");
      await().until(() -> admin.text("INFO", "stats").contains("\r\ntracking_total_keys:10\r\n"));
      assertThat(clients.get(1).readWire()).startsWith(">2\r\n$10\r\ninvalidate");
    }
  }
}
