package dev.millrace.engine.admin.migrate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.testing.InProcessServer;
import dev.millrace.engine.testing.RealRedis;
import dev.millrace.engine.testing.RespClient;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests MIGRATE to a stock Redis. Only keys that the target accepts are deleted from the source.
 */
@Timeout(60)
@Tag("server")
class MigrateTest {
  private static final List<String> KEYS = List.of("string", "list", "hash", "set", "zset", "none");

  @TempDir Path directory;
  private InProcessServer millrace;
  private RealRedis redis;
  private RespClient client;
  private String port = "";

  @BeforeEach
  void start() {
    millrace = InProcessServer.start(directory);
    redis = RealRedis.start();
    client = millrace.client();
    port = Integer.toString(redis.port());
    client.call("SET", "string", "value", "PX", "5000000");
    client.call("RPUSH", "list", "a", "b");
    client.call("HSET", "hash", "f", "v");
    client.call("SADD", "set", "1", "2");
    client.call("ZADD", "zset", "1.5", "m");
  }

  @AfterEach
  void stop() {
    millrace.close();
    redis.close();
  }

  @Test
  void shouldMoveKeysOfEveryTypeWithTheirExpiry() {
    Object[] command = new Object[13];
    Object[] head = {"MIGRATE", "127.0.0.1", port, "", "3", "5000", "KEYS"};
    System.arraycopy(head, 0, command, 0, head.length);
    System.arraycopy(KEYS.toArray(), 0, command, head.length, KEYS.size());
    assertThat(client.wire(command)).isEqualTo("+OK\r\n");
    assertThat(client.call("DBSIZE")).isEqualTo(0L);
    RespClient target = redis.client();
    target.call("SELECT", "3");
    assertThat(target.text("GET", "string")).isEqualTo("value");
    assertThat((Long) target.call("PTTL", "string")).isBetween(4_000_000L, 5_000_000L);
    assertThat(target.wire("LRANGE", "list", "0", "-1")).isEqualTo("*2\r\n$1\r\na\r\n$1\r\nb\r\n");
    assertThat(target.text("HGET", "hash", "f")).isEqualTo("v");
    assertThat(target.call("SCARD", "set")).isEqualTo(2L);
    assertThat(target.text("ZSCORE", "zset", "m")).isEqualTo("1.5");
    assertThat(client.wire(command)).isEqualTo("+NOKEY\r\n");
  }

  @Test
  void aKeyWithTheLatestExpiryShouldSurviveMovesInBothDirections() {
    client.call("PEXPIREAT", "string", Long.MAX_VALUE);
    client.call("MIGRATE", "127.0.0.1", port, "string", "0", "5000");
    assertThat(redis.client().call("PEXPIRETIME", "string")).isEqualTo(Long.MAX_VALUE);

    // What a stock source sends if its clock is behind.
    Object payload = Objects.requireNonNull(redis.client().call("DUMP", "string"));
    client.call("RESTORE", "string", Long.MAX_VALUE - 1000, payload);
    assertThat(client.call("PEXPIRETIME", "string")).isEqualTo(Long.MAX_VALUE);
  }

  @Test
  void shouldHonorTheCopyAndReplaceOptions() {
    redis.client().call("SET", "string", "other");
    assertThat(client.wire("MIGRATE", "127.0.0.1", port, "string", "0", "5000"))
        .isEqualTo(
            "-ERR Target instance replied with error: BUSYKEY Target key name already exists.\r\n");
    assertThat(client.call("EXISTS", "string")).isEqualTo(1L);
    assertThat(client.wire("MIGRATE", "127.0.0.1", port, "string", "0", "5000", "COPY", "REPLACE"))
        .isEqualTo("+OK\r\n");
    assertThat(client.call("EXISTS", "string")).isEqualTo(1L);
    assertThat(redis.client().text("GET", "string")).isEqualTo("value");
  }

  @Test
  void shouldKeepTheKeyWhenMigrationFails() {
    String closedPort = "1"; // a port nobody listens on
    assertThat(client.wire("MIGRATE", "127.0.0.1", closedPort, "string", "0", "500"))
        .isEqualTo("-IOERR error or timeout writing to target instance\r\n");
    assertThat(client.wire("MIGRATE", "127.0.0.1", port, "string", "99", "500"))
        .isEqualTo("-ERR Target instance replied with error: ERR DB index is out of range\r\n");
    assertThat(client.wire("MIGRATE", "127.0.0.1", port, "list", "0", "500", "KEYS", "a"))
        .startsWith("-ERR When using MIGRATE KEYS option");
    assertThat(client.wire("MIGRATE", "127.0.0.1", port, "list", "0", "500", "FOO"))
        .isEqualTo("-ERR syntax error\r\n");
    assertThat(client.call("DBSIZE")).isEqualTo(5L);
    redis.client().call("CONFIG", "SET", "requirepass", "secret");
    assertThat(client.wire("MIGRATE", "127.0.0.1", port, "list", "0", "900", "AUTH", "wrong"))
        .startsWith("-ERR Target instance replied with error: WRONGPASS");
    assertThat(client.wire("MIGRATE", "127.0.0.1", port, "list", "0", "900", "AUTH", "secret"))
        .isEqualTo("+OK\r\n");
    assertThat(client.call("EXISTS", "list")).isEqualTo(0L);
  }

  @Test
  void aMigratedKeyShouldStayDeletedAfterARestart() {
    client.call("MIGRATE", "127.0.0.1", port, "string", "0", "5000");
    millrace.close();
    millrace = InProcessServer.start(directory);
    assertThat(millrace.client().call("EXISTS", "string", "list")).isEqualTo(1L);
  }

  @Test
  void shouldReuseTheConnectionUntilTheTargetClosesIt() {
    RespClient target = redis.client();
    long before = redis.infoNumber("stats", "total_connections_received");
    assertThat(client.text("MIGRATE", "127.0.0.1", port, "string", "0", "5000")).isEqualTo("OK");
    assertThat(client.text("MIGRATE", "127.0.0.1", port, "list", "0", "5000")).isEqualTo("OK");
    assertThat(redis.infoNumber("stats", "total_connections_received")).isEqualTo(before + 1);
    target.call("CLIENT", "KILL", "TYPE", "normal");
    assertThat(client.text("MIGRATE", "127.0.0.1", port, "hash", "0", "5000")).isEqualTo("OK");
    assertThat(client.text("INFO", "stats")).contains("migrate_cached_sockets:1\r\n");
  }

  @Test
  void shouldBlockWritesOnlyToTheMigratingKey() throws Exception {
    List<List<String>> writes =
        List.of(
            List.of("RPUSH", "list", "direct"),
            List.of("EVAL", "return redis.call('rpush', 'list', 'undeclared')", "0"),
            List.of("LMOVE", "other", "list", "LEFT", "RIGHT"));
    client.call("RPUSH", "other", "moved");
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      Future<String> blocked =
          send(threads, List.of("BLMOVE", "queue", "list", "LEFT", "RIGHT", "0"));
      awaitBlockedClients(1);
      redis.client().call("CLIENT", "PAUSE", "50000", "WRITE");
      Future<String> migration =
          send(threads, List.of("MIGRATE", "127.0.0.1", port, "list", "0", "50000"));
      awaitBlockedClients(2);
      writes.forEach(write -> {
        Future<String> _ = send(threads, write);
      });
      awaitBlockedClients(2 + writes.size());
      assertThat(client.call("RPUSH", "queue", "woken")).isEqualTo(1L);
      assertThat(client.call("LLEN", "queue")).isEqualTo(1L);

      redis.client().call("CLIENT", "UNPAUSE");

      assertThat(migration.get()).isEqualTo("OK");
      assertThat(blocked.get()).isEqualTo("woken");
    }
    assertThat(redis.client().text("LRANGE", "list", "0", "-1")).isEqualTo("[a, b]");
    assertThat(client.text("SORT", "list", "ALPHA"))
        .isEqualTo("[direct, moved, undeclared, woken]");
  }

  @Test
  void shouldTimeOutAndUnlockTheKeyWhenTheTargetStopsReading() throws Exception {
    client.call("CONFIG", "SET", "rdbcompression", "no");
    client.call("SETRANGE", "large", "30000000", "x");
    try (ServerSocket stalledTarget = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      Future<String> migration =
          send(
              threads,
              List.of(
                  "MIGRATE", "127.0.0.1", "" + stalledTarget.getLocalPort(), "large", "0", "300"));
      try (Socket accepted = stalledTarget.accept()) {
        accepted.getOutputStream().write(new byte[] {'+', 'O', 'K', '\r', '\n'});
        assertThat(migration.get()).startsWith("-IOERR");
      }
    }
    assertThat(client.call("STRLEN", "large")).isEqualTo(30_000_001L);
  }

  private Future<String> send(ExecutorService threads, List<String> command) {
    return threads.submit(() -> {
      try (RespClient own = RespClient.connect(millrace.port())) {
        return RespClient.render(own.call(command.toArray()));
      }
    });
  }

  private void awaitBlockedClients(int count) {
    await().until(() -> client.text("INFO", "clients").contains("blocked_clients:" + count + "\r"));
  }
}
