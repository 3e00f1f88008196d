package dev.millrace.tools.undo;

import static dev.millrace.tools.undo.Source.outputOf;
import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.testing.LaterPeers;
import dev.millrace.engine.testing.Peer;
import dev.millrace.engine.testing.RealRedis;
import dev.millrace.engine.testing.RespClient;
import dev.millrace.tools.CommandLineRun;
import dev.millrace.tools.EveryType;
import dev.millrace.tools.RedisCluster;
import dev.millrace.tools.Waits;
import dev.millrace.tools.undo.UndoModel.ModelKey;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Undoes random jobs, and compares the result with {@link UndoModel}. The first run is interrupted,
 * and a client keeps incrementing counters in other keys of the job.
 */
@Tag("server")
@Timeout(120)
class UndoModelTest {
  private static final int COUNTERS = 600;

  private final Source source = new Source();

  @AfterEach
  void stop() {
    source.close();
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2})
  void aJobShouldBeUndoneOnItsOwnServer(long seed) throws Exception {
    check(seed, List.of(source.server, source.server), 3);
  }

  @Test
  void aJobShouldBeUndoneOnAStockServer() throws Exception {
    try (RealRedis stock = LaterPeers.REDIS_8.start()) {
      check(3, List.of(stock, stock), 3);
    }
  }

  @Test
  void aJobShouldBeUndoneOnACluster() throws Exception {
    try (RedisCluster cluster = new RedisCluster()) {
      cluster.form();
      check(4, List.of(cluster.first, cluster.second), 1);
    }
  }

  static LongStream moreSeeds() {
    return LongStream.range(5, 30);
  }

  @Tag("long")
  @ParameterizedTest
  @MethodSource("moreSeeds")
  void manyJobsShouldBeUndone(long seed) throws Exception {
    if (seed % 3 == 0) {
      try (RealRedis stock = LaterPeers.VALKEY_9.start()) {
        check(seed, List.of(stock, stock), 3);
      }
    } else {
      check(seed, List.of(source.server, source.server), 3);
    }
  }

  private void check(long seed, List<Peer> targets, int databases) throws Exception {
    Peer entry = targets.getFirst();
    RandomClients clients = new RandomClients(seed, source.server, targets, databases);
    clients.fill();
    source.job(() -> {
      for (int i = 0; i < 80; i++) {
        clients.write(true);
        if (i == 20 && seed % 2 == 0) {
          clients.flush();
        }
      }
      for (Peer server : Stream.of(source.server, entry).distinct().toList()) {
        EveryType.send(server, "SELECT 0");
        EveryType.repeat(server, COUNTERS, "HSET user:{b}:counter# job 1");
      }
    });
    for (int i = 0; i < 15; i++) {
      clients.write(false);
    }
    for (int i = 0; i < 15; i++) {
      clients.writeLate();
    }
    source.awaitTimes();
    boolean repeats = seed % 4 < 2;
    UndoModel model = new UndoModel(clients.units, repeats);
    Map<ModelKey, String> atStart = clients.values();
    List<Object> options = new ArrayList<>(repeats ? List.of("--repeated") : List.of());
    options.add("--command=" + String.join(",", UndoModel.JOB_COMMANDS));
    if (!entry.equals(targets.getLast())) {
      options.add("--without-other-shards"); // The source is one directory.
    }

    outputOf(undo(options, EveryType.address(entry)), 0);
    assertThat(clients.values()).as("after the report").isEqualTo(atStart);

    options.add("--apply");
    undoBesideAWriter(seed, entry, options);
    Map<ModelKey, String> undone = clients.values();
    model.check(atStart, undone);

    assertThat(outputOf(undo(options, EveryType.address(entry)), 3))
        .contains("keys restored: 0", "keys deleted: 0");
    assertThat(clients.values()).as("after another run").isEqualTo(undone);

    options.add("--overwrite");
    assertThat(undo(options, EveryType.address(entry)).err()).isEmpty();
    model.checkOverwritten(atStart, clients.values());
  }

  private void undoBesideAWriter(long seed, Peer entry, List<Object> options) throws Exception {
    AtomicBoolean isDone = new AtomicBoolean();
    CompletableFuture<int[]> acknowledged =
        CompletableFuture.supplyAsync(
            () -> increment(seed, entry, isDone), task -> Thread.ofPlatform().start(task));
    try (TransactionGate proxy = new TransactionGate(entry.port(), 2, TransactionGate.CUT)) {
      assertThat(outputOf(undo(options, proxy.address()), 1)).contains("the same command finishes");
      outputOf(undo(options, EveryType.address(entry)), 3);
    } finally {
      isDone.set(true);
    }
    int[] counts = acknowledged.get();
    entry.client().text("SELECT", 0);
    for (int i = 0; i < COUNTERS; i++) {
      String key = "user:{b}:counter" + i;
      assertThat(
              entry
                  .client()
                  .text(counts[i] == 0 ? "HEXISTS" : "HGET", key, counts[i] == 0 ? "job" : "n"))
          .as(key)
          .isEqualTo("" + counts[i]);
    }
  }

  private static int[] increment(long seed, Peer server, AtomicBoolean isDone) {
    SplittableRandom random = new SplittableRandom(seed);
    int[] counts = new int[COUNTERS];
    try (RespClient client = RespClient.connect(server.port())) {
      while (!isDone.get()) {
        int counter = random.nextInt(COUNTERS);
        client.text("HINCRBY", "user:{b}:counter" + counter, "n", 1);
        counts[counter]++;
        Waits.pause(1);
      }
    }
    return counts;
  }

  private CommandLineRun undo(List<Object> options, String target) {
    return source.undo(
        UndoModel.PATTERN, Stream.concat(options.stream(), Stream.of("--into", target)).toArray());
  }
}
