package dev.millrace.engine.changes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.testing.InProcessServer;
import dev.millrace.engine.testing.LiveServer;
import dev.millrace.engine.testing.RealRedis;
import dev.millrace.engine.testing.RespClient;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests the change stream from a client's point of view. */
@Timeout(60)
@Tag("server")
class ChangeStreamTest {
  private static final String KEY = "changes";
  private static final String[] SERVER_ARGUMENTS = {
    "--change-stream-key", KEY, "--appendfsync", "always"
  };

  private InProcessServer server;
  private RespClient client;

  @BeforeEach
  void start() {
    server = InProcessServer.start(SERVER_ARGUMENTS);
    client = server.client();
  }

  @AfterEach
  void stop() {
    server.close();
  }

  private long offset() {
    String info = client.text("INFO", "replication");
    return Long.parseLong(info.replaceAll("(?s).*master_repl_offset:(\\d+).*", "$1"));
  }

  private void awaitVisible() {
    long end = offset();
    await().until(() -> client.text("INFO", "changes").contains("change_stream_offset:" + end));
  }

  @SuppressWarnings("unchecked")
  private List<List<Object>> changes(Object... command) {
    return (List<List<Object>>) Objects.requireNonNull(client.call(command));
  }

  @Test
  void shouldUseTheReplicationOffsetAsTheEntryId() {
    client.text("SET", "first", "1");
    long offset = offset();
    client.text("SET", "greeting", "hello");

    assertThat(client.text("XREAD", "BLOCK", 0, "STREAMS", KEY, offset - 1))
        .matches(
            "\\[\\[changes, \\[\\["
                + offset
                + "-\\d{13}, \\[time, \\d{13}, db, 0, command, SET, key, greeting,"
                + " arg1, greeting, arg2, hello]]]]]");
  }

  @Test
  void halfClosingTheSocketShouldCancelOnlyBlockingReads() throws IOException {
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), server.port())) {
      String requests = "XRANGE changes - +\r\nPING\r\nXREAD BLOCK 0 STREAMS changes $\r\nPING\r\n";
      socket.getOutputStream().write(StreamArguments.bytes(requests));
      socket.shutdownOutput();

      assertThat(StreamArguments.text(socket.getInputStream().readAllBytes()))
          .isEqualTo("*0\r\n+PONG\r\n");
    }
  }

  @Test
  void shouldOmitTheClusterMessagesOfAStockMaster() {
    try (RealRedis master = RealRedis.start("--enable-debug-command", "yes")) {
      server.follow(master.port());
      Node.until(() -> server.infoField("replication", "master_link_status").equals("up"));
      master.client().call("SET", "first", 1);
      master.client().text("DEBUG", "REPLICATE", "CLUSTER", "FAILOVER", "FORCE", "REPLICAID", "id");
      master.client().text("DEBUG", "REPLICATE", "CLUSTER", "FLUSHSLOT", 1);

      long end = master.offset();
      Node.until(() -> server.infoNumber("changes", "change_stream_offset") >= end);
      assertThat(client.text("XRANGE", KEY, "-", "+"))
          .contains("FLUSHSLOT")
          .doesNotContain("FAILOVER");
    }
  }

  @Test
  void shouldContainOnlyTheEffectsOfWrites() {
    client.text("SET", "gone", "x", "PX", 1);
    await().until(() -> client.text("EXISTS", "gone").equals("0"));
    client.text("SELECT", 2);
    client.text("MULTI");
    client.text("set", "a", 1);
    client.text("EVAL", "return redis.call('incrby', KEYS[1], 4)", 1, "a");
    client.text("EXEC");
    client.text("PUBLISH", "channel", "message");
    awaitVisible();

    List<String> shown = new ArrayList<>();
    for (List<Object> change : changes("XRANGE", KEY, "-", "+")) {
      List<?> fields = (List<?>) change.get(1);
      shown.add(
          RespClient.render(fields.subList(2, fields.size()))
              .replaceAll("transaction, \\d+", "transaction, N"));
    }
    assertThat(shown.removeFirst()).startsWith("[db, 0, command, SET, key, gone, ");
    assertThat(shown)
        .containsExactly(
            "[db, 0, command, DEL, key, gone, arg1, gone]",
            "[db, 2, command, SET, key, a, transaction, N, arg1, a, arg2, 1]",
            "[db, 2, command, INCRBY, key, a, transaction, N, arg1, a, arg2, 4]");
  }

  @Test
  void maxcountAndMaxsizeShouldLimitAReadWithoutLosingChanges() {
    server.close();
    server = InProcessServer.start("--change-stream-key", KEY, "--redis-version", "8.8");
    client = server.client();
    client.text("XGROUP", "CREATE", KEY, "g", "$");
    client.text("EVAL", "for i = 1, 10010 do redis.call('SET', 'k', i) end", 0);
    awaitVisible();

    assertThat(readValues("MAXCOUNT", 2, ">")).containsExactly("1", "2");
    assertThat(readValues("MAXSIZE", 100, ">")).containsExactly("3");
    assertThat(readValues("COUNT", Layout.ENTRIES_MAX, ">")).startsWith("4");
    assertThat(readValues("MAXCOUNT", 2, "0")).containsExactly("1", "2");
  }

  private List<String> readValues(String option, long limit, String id) {
    Object entries =
        changes("XREADGROUP", "GROUP", "g", "c", option, limit, "STREAMS", KEY, id)
            .getFirst()
            .getLast();
    return ((List<?>) entries)
        .stream()
            .map(entry -> RespClient.render(((List<?>) ((List<?>) entry).getLast()).getLast()))
            .toList();
  }

  @Test
  void shouldSupportBlockingReads() {
    RespClient reader = server.connect();
    reader.send("XREAD", "BLOCK", 0, "STREAMS", KEY, "$");
    await().until(() -> client.text("INFO", "clients").contains("blocked_clients:1"));
    client.text("SET", "new", 1);

    assertThat(RespClient.render(reader.read())).contains("arg1, new");
    assertThat(client.text("XREAD", "BLOCK", 20, "STREAMS", KEY, "$")).isEqualTo("(nil)");
    assertThat(client.text("XREAD", "STREAMS", KEY, "$")).isEqualTo("(nil)");
    reader.send("XREAD", "BLOCK", 0, "STREAMS", KEY, "$");
    await().until(() -> client.text("INFO", "clients").contains("blocked_clients:1"));
    String id = client.text("CLIENT", "LIST").replaceAll("(?s).*id=(\\d+) [^\n]*cmd=xread.*", "$1");
    assertThat(client.text("CLIENT", "UNBLOCK", id)).isEqualTo("1");
    assertThat(reader.read()).isNull();
  }

  @Test
  void revokingPermissionsShouldFailABlockedRead() {
    client.text("ACL", "SETUSER", "u", "on", "nopass", "~*", "+@all");
    RespClient reader = server.connect();
    reader.text("AUTH", "u", "x");
    reader.send("XREAD", "BLOCK", 0, "STREAMS", KEY, "$");
    await().until(() -> client.text("INFO", "clients").contains("blocked_clients:1"));

    client.text("ACL", "SETUSER", "u", "resetkeys");
    client.text("SET", "secret", 1);

    assertThat(reader.readWire()).startsWith("-NOPERM");
    assertThat(reader.text("PING")).isEqualTo("PONG");
  }

  @Test
  void shouldRejectUnsupportedCommandsOnTheChangeStream() {
    assertThat(client.wire("XADD", KEY, "*", "a", "b")).startsWith("-ERR 'changes'");
    assertThat(client.wire("XLEN", KEY)).startsWith("-ERR 'changes'");
    assertThat(client.wire("XREAD", "STREAMS", KEY, "other", 0, 0)).startsWith("-ERR 'changes'");
    assertThat(client.wire("EVAL", "return redis.call('xread', 'streams', KEYS[1], 0)", 1, KEY))
        .contains("cannot be used in a transaction or a script");
    client.text("XADD", "other", "1-0", "a", "b");
    assertThat(client.text("XREAD", "STREAMS", "other", 0)).contains("[1-0, [a, b]]");
  }

  @Test
  void aReplicaShouldTrackTheSelectedDatabaseAcrossSegments() {
    try (RealRedis master = RealRedis.start()) {
      master.client().text("SELECT", 5);
      master.client().text("SET", "a", 1);
      client.text("REPLICAOF", "127.0.0.1", master.port());
      await().until(() -> client.text("INFO", "replication").contains("link_status:up"));
      master.client().text("SET", "b", 2);
      await().until(() -> client.text("XREVRANGE", KEY, "+", "-", "COUNT", 1).contains("key, b"));
      // Make the replica start a new AOF segment. The master does not repeat its SELECT, so the new
      // segment does not say which database is selected.
      client.text("BGREWRITEAOF");
      await().until(() -> client.text("INFO", "persistence").contains("rewrite_in_progress:0"));
      master.client().text("SET", "c", 3);
      await().until(() -> client.text("XREVRANGE", KEY, "+", "-", "COUNT", 1).contains("key, c"));

      server.stop();
      server.restart("--replicaof", "127.0.0.1 " + master.port());
      client = server.client();
      awaitVisible();
      assertThat(client.text("XREVRANGE", KEY, "+", "-", "COUNT", 1))
          .contains("db, 5, command, SET, key, c");
      assertThat(client.wire("XGROUP", "CREATE", KEY, "g", 0)).startsWith("-READONLY");
    }
  }

  @Test
  void shouldReturnAnErrorWhenUnreadChangesWerePruned() {
    client.text("SET", "a", 1);
    long id = offset();
    client.text("SET", "a", 2);
    awaitVisible();
    client.text("CONFIG", "SET", "aof-retention-size", 0);
    client.text("BGREWRITEAOF");
    await()
        .until(() ->
            client.wire("XREAD", "STREAMS", KEY, id - 1).startsWith("-ERR the AOF starts at"));
    client.text("SET", "a", 3);
    awaitVisible();
    assertThat(client.text("XREAD", "STREAMS", KEY, 0)).contains("arg1, a, arg2, 3");
  }

  /**
   * Copies the change entries into a Redis Stream on redis-server, then sends the same random
   * commands to Millrace and Redis.
   */
  @Test
  @Tag("long")
  void shouldMatchARedisStreamForRandomCommands() {
    long seed = Long.getLong("millrace.seed", System.nanoTime());
    SplittableRandom random = new SplittableRandom(seed);
    for (int i = 0; i < 300; i++) {
      client.text("SELECT", random.nextInt(3));
      client.text("SET", "key:" + random.nextInt(20), "x".repeat(random.nextInt(200)));
    }
    awaitVisible();
    List<List<Object>> all = changes("XRANGE", KEY, "-", "+");
    try (RealRedis redis = RealRedis.start()) {
      List<String> ids = new ArrayList<>();
      for (List<Object> change : all) {
        List<Object> add = new ArrayList<>(List.of("XADD", KEY, change.get(0)));
        add.addAll((List<?>) change.get(1));
        redis.client().call(add.toArray());
        ids.add(new String((byte[]) change.get(0), StandardCharsets.UTF_8));
      }
      assertThat(ids).hasSize(300);
      for (int protocol = 2; protocol <= 3; protocol++) {
        client.call("HELLO", protocol);
        redis.client().call("HELLO", protocol);
        for (int i = 0; i < 400; i++) {
          Object[] command = command(random, ids);
          assertThat(client.wire(command))
              .as("seed %d, %s", seed, Arrays.toString(command))
              .isEqualTo(redis.client().wire(command));
        }
      }
    }
  }

  private static Object[] command(SplittableRandom random, List<String> ids) {
    String group = "g" + random.nextInt(3);
    String consumer = "c" + random.nextInt(3);
    String id = ids.get(random.nextInt(ids.size()));
    String other = ids.get(random.nextInt(ids.size()));
    int count = 1 + random.nextInt(20);
    return switch (random.nextInt(20)) {
      case 0 -> new Object[] {"XGROUP", "CREATE", KEY, group, random.nextBoolean() ? 0 : id};
      case 1 -> new Object[] {"XGROUP", "SETID", KEY, group, id};
      case 2 -> new Object[] {"XGROUP", "DELCONSUMER", KEY, group, consumer};
      case 3 -> new Object[] {"XGROUP", "CREATECONSUMER", KEY, group, consumer};
      case 4 ->
          random.nextInt(5) > 0 ? read(KEY, id) : new Object[] {"XGROUP", "DESTROY", KEY, group};
      case 5 -> new Object[] {"XACK", KEY, group, id, other};
      case 6 -> new Object[] {"XPENDING", KEY, group};
      case 7 -> new Object[] {"XCLAIM", KEY, group, consumer, 0, id, other, "JUSTID"};
      case 8 -> new Object[] {"XCLAIM", KEY, group, consumer, 0, id, other, "FORCE"};
      case 9 -> new Object[] {"XAUTOCLAIM", KEY, group, consumer, 0, id, "COUNT", count};
      case 10 -> new Object[] {"XAUTOCLAIM", KEY, group, consumer, 0, 0, "JUSTID"};
      case 11 -> new Object[] {"XRANGE", KEY, id, other};
      case 12 -> new Object[] {"XRANGE", KEY, "(" + id, "+", "COUNT", count};
      case 13 -> new Object[] {"XREVRANGE", KEY, id, "-", "COUNT", count};
      case 14 -> new Object[] {"XREVRANGE", KEY, "+", other};
      case 15 -> new Object[] {"XREAD", "COUNT", count, "STREAMS", KEY, id};
      case 16 -> new Object[] {"XREAD", "COUNT", "many", "STREAMS", KEY, "id"};
      case 17 ->
          new Object[] {
            "XREADGROUP",
            "GROUP",
            group,
            consumer,
            "COUNT",
            count,
            "STREAMS",
            KEY,
            random.nextBoolean() ? 0 : id
          };
      default ->
          new Object[] {
            "XREADGROUP", "GROUP", group, consumer, "COUNT", count, "STREAMS", KEY, ">"
          };
    };
  }

  private static Object[] read(String key, String id) {
    return new Object[] {"XREAD", "STREAMS", key, id};
  }

  @Test
  void aConsumerGroupShouldGetEachChangeExactlyOnceAcrossCleanRestarts() {
    Runnable restart =
        () -> {
          server.stop();
          server.restart();
          client = server.client();
        };
    assertThat(readAcrossThreeRestarts(restart)).doesNotHaveDuplicates().hasSize(150);
  }

  @Test
  @Tag("long")
  void aConsumerGroupShouldGetEachChangeAtLeastOnceAcrossCrashes() {
    try (LiveServer killable = LiveServer.start(SERVER_ARGUMENTS)) {
      client = killable.client();
      Runnable restart =
          () -> {
            killable.kill();
            killable.restart();
            client = killable.client();
          };
      // Entries acknowledged in the last second before a crash may be redelivered.
      assertThat(readAcrossThreeRestarts(restart)).hasSizeGreaterThanOrEqualTo(150);
    }
  }

  private List<String> readAcrossThreeRestarts(Runnable restart) {
    client.text("XGROUP", "CREATE", KEY, "g", 0);
    List<String> read = new ArrayList<>();
    for (int run = 0; run < 3; run++) {
      for (int i = 0; i < 50; i++) {
        client.text("SET", "key", run * 50 + i);
      }
      awaitVisible();
      for (List<Object> change : readGroup(40)) {
        read.add(RespClient.render(((List<?>) change.get(1)).getLast()));
        client.text("XACK", KEY, "g", change.get(0));
      }
      restart.run();
    }
    for (List<Object> change : readGroup(200)) {
      read.add(RespClient.render(((List<?>) change.get(1)).getLast()));
    }
    assertThat(read)
        .contains(IntStream.range(0, 150).mapToObj(Integer::toString).toArray(String[]::new));
    return read;
  }

  @SuppressWarnings("unchecked")
  private List<List<Object>> readGroup(int count) {
    return (List<List<Object>>)
        changes("XREADGROUP", "GROUP", "g", "c", "COUNT", count, "STREAMS", KEY, ">")
            .getFirst()
            .get(1);
  }
}
