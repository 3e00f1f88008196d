package dev.millrace.engine.consensus;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.consensus.member.Linearizability;
import dev.millrace.engine.consensus.member.Operation;
import dev.millrace.engine.testing.LiveServer;
import dev.millrace.engine.testing.RealRedis;
import dev.millrace.engine.testing.RespClient;
import dev.millrace.engine.testing.Signals;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests real nodes while leaders are killed, paused or partitioned, or lose their disks. */
@Timeout(value = 180, unit = TimeUnit.MINUTES)
@Tag("server")
class LiveGroupTest {
  /** The number of failures to inject. Override with {@code -Dconsensus.rounds=…}. */
  private static final int ROUNDS = Integer.getInteger("consensus.rounds", 4);

  /** The total number of increments. Override with {@code -Dconsensus.increments=…}. */
  private static final int INCREMENTS = Integer.getInteger("consensus.increments", 4_000);

  private static final int MILLIS_BETWEEN_KILLS = Integer.getInteger("consensus.pause", 300);

  private static final int CLIENTS = 4;

  /** How many operations each client must complete before a failure, and again after it. */
  private static final int OPERATIONS = 10;

  @Test
  @Tag("long")
  void shouldStayLinearizableUnderLeaderFailures() throws Exception {
    long seed = Long.getLong("consensus.seed", 1);
    SplittableRandom random = new SplittableRandom(seed);
    try (LiveGroup group = new LiveGroup(3)) {
      int _ = group.awaitLeader(2);
      for (int round = 0; round < ROUNDS; round++) {
        List<RecordingClient> clients = new ArrayList<>();
        List<Thread> threads = new ArrayList<>();
        for (int i = 0; i < CLIENTS; i++) {
          RecordingClient client = new RecordingClient(group, i, seed + round);
          clients.add(client);
          threads.add(Thread.ofPlatform().daemon().start(client));
        }
        awaitMoreOperations(clients);
        String failure = failLeader(group, random, round);
        awaitMoreOperations(clients);
        clients.forEach(RecordingClient::stop);
        for (Thread thread : threads) {
          thread.join();
        }
        assertLinearizable(clients, failure, group);
        flushAll(group);
      }
    }
  }

  private static void awaitMoreOperations(List<RecordingClient> clients) {
    for (RecordingClient client : clients) {
      int wanted = client.completed() + OPERATIONS;
      await().atMost(Duration.ofSeconds(60)).until(() -> client.completed() >= wanted);
    }
  }

  /**
   * Makes the leader fail for a random duration, and returns a description of the failure. {@code
   * round} selects the kind of failure.
   */
  private static String failLeader(LiveGroup group, SplittableRandom random, int round)
      throws IOException, InterruptedException {
    int leader = group.awaitLeader(1);
    LiveServer node = group.node(leader);
    long millis = 600L + random.nextInt(900);
    switch (round % 4) {
      case 0 -> {
        node.kill();
        TimeUnit.MILLISECONDS.sleep(millis);
        group.restart(leader);
        return "killed";
      }
      case 1 -> {
        Signals.freeze(node.processId());
        TimeUnit.MILLISECONDS.sleep(millis);
        Signals.thaw(node.processId());
        return "paused";
      }
      case 2 -> {
        group.partition(leader);
        TimeUnit.MILLISECONDS.sleep(millis);
        group.heal(leader);
        return "partitioned";
      }
      default -> {
        node.kill();
        deleteData(node.directory());
        TimeUnit.MILLISECONDS.sleep(millis);
        group.restart(leader);
        return "without its disk";
      }
    }
  }

  private static void deleteData(Path directory) throws IOException {
    try (Stream<Path> files = Files.walk(directory)) {
      for (Path file : files.sorted(java.util.Comparator.reverseOrder()).toList()) {
        if (!file.equals(directory) && !file.toString().endsWith(".log")) {
          Files.delete(file);
        }
      }
    }
  }

  private static void assertLinearizable(
      List<RecordingClient> clients, String failure, LiveGroup group) {
    Map<String, List<Operation>> all = new HashMap<>();
    clients.forEach(client ->
        client
            .history()
            .forEach((key, history) ->
                all.computeIfAbsent(key, _ -> new ArrayList<>()).addAll(history)));
    assertThat(all.values().stream().mapToInt(List::size).sum()).isGreaterThan(20);
    all.forEach((key, history) ->
        assertThat(Linearizability.holds(history))
            .as(() -> key + ", the leader " + failure + ": " + history + "\n" + group.logs())
            .isTrue());
  }

  /** Flushes all keys, because the linearizability checker assumes that each round starts empty. */
  private static void flushAll(LiveGroup group) {
    int followers = group.size() - 1;
    int leader = group.awaitLeader(followers);
    assertThat(group.node(leader).connect().text("FLUSHALL")).isEqualTo("OK");
  }

  /**
   * A stock replica receives only committed writes, so it can continue with a partial resync after
   * a failover.
   */
  @Test
  void aStockReplicaShouldPartiallyResyncWithTheNextLeader() throws Exception {
    try (LiveGroup group = new LiveGroup(2);
        RealRedis stock = RealRedis.start("--repl-diskless-sync-delay", "0")) {
      int leader = group.awaitLeader(1);
      stock.client().text("REPLICAOF", "127.0.0.1", group.node(leader).port());
      RespClient client = group.node(leader).connect();
      for (int i = 0; i < 500; i++) {
        assertThat(client.text("SET", "k" + i % 10, i)).isEqualTo("OK");
      }
      await()
          .atMost(Duration.ofSeconds(20))
          .untilAsserted(() -> assertThat(stock.client().text("GET", "k9")).isEqualTo("499"));

      group.node(leader).kill();
      int next = group.awaitLeader(0);
      stock.client().text("REPLICAOF", "127.0.0.1", group.node(next).port());
      assertThat(group.node(next).connect().text("SET", "k9", "again")).isEqualTo("OK");
      await()
          .atMost(Duration.ofSeconds(20))
          .untilAsserted(() -> assertThat(stock.client().text("GET", "k9")).isEqualTo("again"));
      assertThat(group.node(next).connect().text("INFO", "stats"))
          .contains("sync_full:0", "sync_partial_ok:1");
    }
  }

  @Test
  @Tag("long")
  void shouldApplyRetriedIncrementsExactlyOnce() throws Exception {
    try (LiveGroup group = new LiveGroup(2)) {
      int _ = group.awaitLeader(1);
      List<Incrementer> clients = new ArrayList<>();
      List<Thread> threads = new ArrayList<>();
      for (int i = 0; i < CLIENTS; i++) {
        Incrementer client = new Incrementer(group, INCREMENTS / CLIENTS);
        clients.add(client);
        threads.add(Thread.ofPlatform().daemon().start(client));
      }
      int killed = 0;
      while (killed < 2 || threads.stream().anyMatch(Thread::isAlive)) {
        int leader = group.awaitLeader(1);
        TimeUnit.MILLISECONDS.sleep(MILLIS_BETWEEN_KILLS);
        group.node(leader).kill();
        group.restart(leader);
        killed++;
      }

      RespClient last = group.node(group.awaitLeader(1)).connect();
      assertThat(last.text("GET", "n")).isEqualTo(Integer.toString(INCREMENTS));
      assertThat(clients).anyMatch(client -> client.retries() > 1);
    }
  }
}
