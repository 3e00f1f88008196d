package dev.millrace.engine.pipeline;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.command.CommandRunner;
import dev.millrace.engine.testing.LiveServer;
import dev.millrace.engine.testing.RespClient;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.LongFunction;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Checks that adding to or deleting a large collection never blocks the executor for a millisecond
 * (law L6). Use {@code -Dmillrace.largeCollection=5000000} for a full-size run.
 *
 * <p>On a busy machine, preemption slows down random commands. A command therefore fails the test
 * only if it is slow in every attempt.
 */
@Timeout(900)
@Tag("server")
@Tag("long")
class LargeCollectionsTest {
  private static final long ELEMENTS = Long.getLong("millrace.largeCollection", 100_000);
  private static final int BATCH = 500;
  private static final long SLOW_MICROS = 1000;
  private static final int TRIES = 8;
  private static final int WARM_COLLECTIONS = 60;
  private static final int WARM_ELEMENTS = 1000;

  /** The collection types. Each has a command that adds one element to the key {@code big}. */
  @SuppressWarnings("ImmutableEnumChecker")
  enum Kind {
    HASH(i -> List.of("HSET", "big", "field:" + i, "value:" + i)),
    SET(i -> List.of("SADD", "big", "member:" + i)),
    INTEGER_SET(i -> List.of("SADD", "big", Long.toString(i * 7))),
    SORTED_SET(i -> List.of("ZADD", "big", Long.toString(i * 31 % 1_000_003), "member:" + i)),
    LIST(i -> List.of("RPUSH", "big", "item:" + i)),
    STREAM(i -> List.of("XADD", "big", (i + 1) + "-0", "field", "value:" + i));

    private final LongFunction<List<String>> add;

    Kind(LongFunction<List<String>> add) {
      this.add = add;
    }
  }

  private static LiveServer server;

  // All tests share one server, so that the JIT compiler warms up only once.
  @BeforeAll
  static void startServer() {
    server = LiveServer.startFast("--appendonly", "no", "--save", "");
    server.client().text("CONFIG", "SET", "slowlog-log-slower-than", Long.toString(SLOW_MICROS));
    server.client().text("CONFIG", "SET", "slowlog-max-len", "100000");
  }

  @AfterAll
  static void closeServer() {
    server.close();
  }

  @ParameterizedTest
  @EnumSource(Kind.class)
  void l6_addingToALargeCollectionNeverBlocksTheExecutor(Kind kind) {
    RespClient client = server.client();
    warm(client, kind);
    List<byte[]> elements = requests(kind, ELEMENTS);
    Set<List<String>> slow = null;
    for (int i = 0; i < TRIES && (slow == null || !slow.isEmpty()); i++) {
      client.text("FLUSHALL");
      awaitFreed(client);
      client.text("SLOWLOG", "RESET");
      send(client, elements);
      Set<List<String>> slowNow = slowCommands(client);
      if (slow == null) {
        slow = slowNow;
      } else {
        slow.retainAll(slowNow);
      }
    }
    assertThat(slow).as("commands that are slow each time").isEmpty();
  }

  @ParameterizedTest
  @EnumSource(Kind.class)
  void l6_deletingALargeCollectionNeverBlocksTheExecutor(Kind kind) {
    warm(server.client(), kind);
    List<byte[]> elements = requests(kind, ELEMENTS);
    for (List<String> command :
        List.of(
            List.of("DEL", "big"),
            List.of("UNLINK", "big"),
            List.of("PEXPIRE", "big", "0"),
            List.of("SET", "big", "a string"),
            List.of("RENAME", "other", "big"),
            List.of("FLUSHDB"),
            List.of("FLUSHALL"),
            List.of("PEXPIRE", "big", "1"))) {
      assertThat(isSlowEachTime(command, elements))
          .as("%s is slow on a large %s", String.join(" ", command), kind)
          .isFalse();
    }
  }

  /**
   * Warms up the code that converts a growing collection to its large encoding. That code runs only
   * once per collection, so this method fills and deletes many small collections. Before the JIT
   * compiles it, converting a 512-field listpack takes a millisecond on a slow machine, which would
   * fail the test.
   */
  private static void warm(RespClient client, Kind kind) {
    client.text("FLUSHALL");
    List<byte[]> elements = requests(kind, WARM_ELEMENTS);
    for (int i = 0; i < WARM_COLLECTIONS; i++) {
      send(client, elements);
      client.text("DEL", "big");
    }
    awaitFreed(client);
  }

  /**
   * Runs the command several times, and returns whether it was slow every time. A single slow run
   * may just mean that the OS preempted the server.
   */
  private static boolean isSlowEachTime(List<String> command, List<byte[]> elements) {
    RespClient client = server.client();
    boolean slow = true;
    for (int i = 0; i < TRIES && slow; i++) {
      client.text("FLUSHALL");
      awaitFreed(client);
      client.text("SET", "other", "value");
      send(client, elements);
      client.text("SLOWLOG", "RESET");
      client.call(command.toArray());
      awaitFreed(client);
      slow = slowCommands(client).contains(command);
    }
    return slow;
  }

  private static void awaitFreed(RespClient client) {
    await()
        .atMost(Duration.ofSeconds(60))
        .pollInterval(Duration.ofMillis(20))
        .until(() -> client.text("INFO", "memory").contains("lazyfree_pending_objects:0"));
  }

  private static Set<List<String>> slowCommands(RespClient client) {
    Set<List<String>> commands = new HashSet<>();
    List<?> log = (List<?>) Objects.requireNonNull(client.call("SLOWLOG", "GET", "-1"));
    for (Object entry : log) {
      List<String> command = new ArrayList<>();
      ((List<?>) ((List<?>) entry).get(3)).forEach(argument -> command.add(text(argument)));
      commands.add(command);
    }
    return commands;
  }

  private static String text(Object argument) {
    return argument instanceof byte[] bytes
        ? new String(bytes, StandardCharsets.UTF_8)
        : argument.toString();
  }

  /** Encodes the commands that add the given number of elements, in batches. */
  private static List<byte[]> requests(Kind kind, long elements) {
    List<byte[]> requests = new ArrayList<>();
    for (long i = 0; i < elements; i += BATCH) {
      ByteArrayOutputStream request = new ByteArrayOutputStream();
      for (long j = i; j < i + BATCH; j++) {
        request.writeBytes(CommandRunner.encode(kind.add.apply(j).toArray()));
      }
      requests.add(request.toByteArray());
    }
    return requests;
  }

  private static void send(RespClient client, List<byte[]> requests) {
    for (byte[] request : requests) {
      client.sendRaw(request);
      for (int i = 0; i < BATCH; i++) {
        assertThat(client.read()).isNotNull();
      }
    }
  }
}
