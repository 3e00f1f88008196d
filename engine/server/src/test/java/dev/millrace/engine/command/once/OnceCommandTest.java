package dev.millrace.engine.command.once;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.testing.InProcessServer;
import dev.millrace.engine.testing.LiveServer;
import dev.millrace.engine.testing.RealRedis;
import dev.millrace.engine.testing.RespClient;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests idempotent retries with MILLRACE ONCE. */
@Timeout(60)
@Tag("server")
class OnceCommandTest {
  private LiveServer server;
  private RespClient client;
  private String session;

  @BeforeEach
  void start() {
    server = LiveServer.start("--appendfsync", "always");
    client = server.client();
    session = client.text("MILLRACE", "SESSION");
  }

  @AfterEach
  void stop() {
    server.close();
  }

  private String once(long sequence, Object... command) {
    Object[] all = new Object[command.length + 4];
    all[0] = "MILLRACE";
    all[1] = "ONCE";
    all[2] = session;
    all[3] = sequence;
    System.arraycopy(command, 0, all, 4, command.length);
    return client.wire(all).strip();
  }

  @Test
  void aRetryShouldReturnTheRecordedReplyWithoutRerunningTheCommand() {
    assertThat(once(1, "INCR", "n")).isEqualTo(":1");
    assertThat(once(1, "INCR", "n")).isEqualTo(":1");
    assertThat(once(3, "APPEND", "text", "x")).isEqualTo(":1");
    assertThat(once(2, "INCR", "n")).isEqualTo(":2");
    assertThat(once(3, "APPEND", "text", "x")).isEqualTo(":1");
    assertThat(client.text("MGET", "n", "text")).isEqualTo("[2, x]");
  }

  @Test
  void aRetryShouldGetItsReplyWhileNewWritesAreRefused() {
    assertThat(once(1, "INCR", "n")).isEqualTo(":1");
    client.text("CONFIG", "SET", "maxmemory", 1);
    assertThat(once(1, "INCR", "n")).isEqualTo(":1");
    assertThat(once(2, "INCR", "n")).startsWith("-OOM");
    client.text("CONFIG", "SET", "maxmemory", "1gb", "maxmemory-policy", "allkeys-lru");
    assertThat(once(1, "INCR", "n")).isEqualTo(":1");
    client.text("CONFIG", "SET", "maxmemory", 0, "min-replicas-to-write", 1);
    assertThat(once(1, "INCR", "n")).isEqualTo(":1");
    assertThat(once(2, "INCR", "n")).startsWith("-NOREPLICAS");
    assertThat(client.text("GET", "n")).isEqualTo("1");
  }

  @Test
  void anotherCommandUnderAUsedNumberShouldGetAnError() {
    assertThat(once(1, "SET", "ab", "c")).isEqualTo("+OK");
    assertThat(once(1, "SET", "ab", "d")).contains("was not executed");
    assertThat(once(1, "SET", "a", "bc")).contains("was not executed");
    assertThat(once(1, "APPEND", "ab", "c")).contains("was not executed");
    assertThat(once(1, "set", "ab", "c")).isEqualTo("+OK");
    assertThat(client.text("GET", "ab")).isEqualTo("c");
  }

  @Test
  void anotherUserShouldNotGetARecordedReply() {
    client.text("RPUSH", "list", "card");
    client.text("ACL", "SETUSER", "app", "on", ">p", "~*", "+@all");
    assertThat(once(1, "LPOP", "list")).endsWith("card");
    client.text("AUTH", "app", "p");
    assertThat(once(1, "LPOP", "list")).contains("was not executed");
    client.text("AUTH", "default", "");
    assertThat(once(1, "LPOP", "list")).endsWith("card");
  }

  @Test
  void aRecordWithoutAnOwnerShouldPreventARepeatAndRevealNoOtherKey() {
    client.text("HSET", "millrace:once:" + session, 1, ":7\r\n2", "last", 1);
    assertThat(once(1, "INCR", "app:n")).isEqualTo(":7");
    client.text("ACL", "SETUSER", "app", "on", ">p", "~app:*", "+@all");
    client.text("AUTH", "app", "p");
    assertThat(once(1, "INCR", "app:n")).contains("was already executed");
    assertThat(client.text("EXISTS", "app:n")).isEqualTo("0");
  }

  @Test
  void anEditedRecordShouldBeReportedAsCorrupt() {
    String records = "millrace:once:" + session;
    for (String edited :
        List.of(
            "",
            "2",
            "-7",
            ":1\r\n",
            ":1\r\n:2\r\n2",
            "*2\r\n:1\r\n2",
            "$9\r\nab\r\n2",
            "x".repeat(200_000))) {
      client.text("HSET", records, 1, edited, "last", edited + "x");
      assertThat(once(1, "INCR", "n")).contains("are corrupt");
      assertThat(once(2, "INCR", "n")).contains("are corrupt");
    }
    assertThat(client.text("EXISTS", "n")).isEqualTo("0");
  }

  @Test
  void shouldKnowCommandsByTheNamesThatClientsUse() {
    try (InProcessServer renamed = InProcessServer.start("--rename-command", "INCR", "count")) {
      client = renamed.client();
      assertThat(once(1, "INCR", "n")).startsWith("-ERR unknown command");
      assertThat(once(1, "count", "n")).isEqualTo(":1");
      renamed.stop();
      renamed.restart();
      assertThat(renamed.client().text("GET", "n")).isEqualTo("1");
    }
  }

  @Test
  void aRetryShouldRerunAFailedCommand() {
    client.text("SET", "text", "a");
    assertThat(once(1, "INCR", "text")).startsWith("-ERR value is not an integer");
    client.text("SET", "text", 7);
    assertThat(once(1, "INCR", "text")).isEqualTo(":8");
  }

  @Test
  void shouldRejectOldSequenceNumbersAndExpiredSessions() {
    for (int i = 1; i <= OnceCommand.KEPT + 5; i++) {
      assertThat(once(i, "INCR", "n")).isEqualTo(":" + i);
    }
    assertThat(once(5, "INCR", "n")).startsWith("-ERR sequence number 5 is too old");
    assertThat(once(6, "INCR", "n")).isEqualTo(":6");
    assertThat(client.text("HLEN", "millrace:once:" + session))
        .isEqualTo(Integer.toString(2 * OnceCommand.KEPT + 1));
    session = "000000000000" + session.substring(12);
    assertThat(once(1, "INCR", "n")).startsWith("-ERR session expired");
  }

  @Test
  void shouldRejectUnsupportedCommandsAndEvictionPolicies() {
    assertThat(once(1, "GET", "n"))
        .startsWith("-ERR MILLRACE ONCE supports only non-blocking write commands");
    assertThat(once(1, "BLPOP", "n", 0))
        .startsWith("-ERR MILLRACE ONCE supports only non-blocking write commands");
    assertThat(once(1, "FLUSHALL", "ASYNC"))
        .startsWith("-ERR MILLRACE ONCE supports only non-blocking write commands");
    assertThat(once(1, "NONE", "n")).startsWith("-ERR unknown command 'NONE'");
    Object[] nested = new Object[400_000];
    for (int i = 0; i < nested.length; i += 4) {
      System.arraycopy(new Object[] {"MILLRACE", "ONCE", session, 1}, 0, nested, i, 4);
    }
    client.text("ACL", "SETUSER", "app", "on", "nopass", "~app:*", "+@all");
    client.text("AUTH", "app", "");
    assertThat(once(1, nested))
        .startsWith("-ERR MILLRACE ONCE supports only non-blocking write commands");
    client.text("AUTH", "default", "");
    client.text("CONFIG", "SET", "maxmemory", "1gb", "maxmemory-policy", "allkeys-lru");
    assertThat(once(1, "INCR", "n")).startsWith("-ERR MILLRACE ONCE requires maxmemory-policy");
  }

  @Test
  void shouldCheckAclPermissionsOfTheWrappedCommand() {
    client.text("ACL", "SETUSER", "app", "on", ">p", "~app:*", "+incr", "+millrace|once");
    client.text("AUTH", "app", "p");
    assertThat(once(1, "INCR", "app:n")).isEqualTo(":1");
    assertThat(once(2, "INCR", "other")).startsWith("-NOPERM");
    assertThat(once(3, "DEL", "app:n")).startsWith("-NOPERM");
  }

  @Test
  void aWrappedSortShouldNotReadForbiddenKeys() {
    client.text("RPUSH", "app:l", "1");
    client.text("ACL", "SETUSER", "app", "on", ">p", "~app:*", "+@all");
    client.text("AUTH", "app", "p");
    assertThat(once(1, "SORT", "app:l", "GET", "secret:*"))
        .startsWith("-ERR GET option of SORT denied");
  }

  @Test
  void deduplicationShouldSurviveAFailoverToStockRedisAndBack() {
    try (RealRedis stock = RealRedis.start("--replicaof", "127.0.0.1 " + server.port())) {
      assertThat(once(1, "INCR", "n")).isEqualTo(":1");
      await().until(() -> stock.client().text("GET", "n").equals("1"));
      stock.client().text("REPLICAOF", "NO", "ONE");
      client.text("REPLICAOF", "127.0.0.1", stock.port());
      await().until(() -> client.text("INFO", "replication").contains("link_status:up"));
      client.text("REPLICAOF", "NO", "ONE");
      assertThat(once(1, "INCR", "n")).isEqualTo(":1");
      assertThat(client.text("GET", "n")).isEqualTo("1");
    }
  }

  @Test
  @Tag("long")
  void shouldApplyEachIncrementOnceDespiteCrashesAndLostReplies() {
    SplittableRandom random = new SplittableRandom(20261222);
    int increments = 600;
    int attempts = 0;
    for (int i = 1; i <= increments; i++) {
      boolean acknowledged = false;
      while (!acknowledged) {
        attempts++;
        try {
          client.send("MILLRACE", "ONCE", session, i, "INCR", "n");
          if (random.nextInt(100) == 0) {
            server.kill();
            server.restart();
            client = server.client();
          } else if (random.nextInt(20) == 0) {
            // Simulate a lost reply.
            client = server.connect();
          } else {
            acknowledged = Long.valueOf(i).equals(client.read());
          }
        } catch (UncheckedIOException e) {
          client = server.client();
        }
      }
    }
    assertThat(client.text("GET", "n")).isEqualTo(Integer.toString(increments));
    assertThat(attempts).isGreaterThan(increments);
  }
}
