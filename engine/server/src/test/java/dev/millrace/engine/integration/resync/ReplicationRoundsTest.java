package dev.millrace.engine.integration.resync;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.integration.resync.ReplicationChain.Node;
import dev.millrace.engine.testing.RespClient;
import dev.millrace.engine.testing.Traffic;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Runs rounds of writes on a replication chain of three servers. Each round injects one fault: a
 * temporary link failure at a random byte, a restart, a kill or a promotion. After each round the
 * datasets must match, and no full sync may have happened. At the end the AOFs must match too.
 *
 * <p>Run longer with {@code -Dmillrace.rounds=500}; vary the faults with {@code
 * -Dmillrace.rounds.seed=N}.
 */
@Timeout(value = 12, unit = TimeUnit.HOURS)
@Tag("server")
@Tag("long")
class ReplicationRoundsTest {
  private static final int ROUNDS = Integer.getInteger("millrace.rounds", 5);
  private static final long SEED = Long.getLong("millrace.rounds.seed", 20_261_124);
  private static final int INITIAL_FULL_SYNCS = 2;
  private static final String DEFAULT_BACKLOG = "1mb";
  private static final String AMPLE_BACKLOG = "512mb";

  /**
   * The maximum size of a burst of writes. It exceeds Redis's default backlog, so that a
   * disconnected replica can fall out of the backlog.
   */
  private static final int BYTES_MAX = 3 << 20;

  private final SplittableRandom random = new SplittableRandom(SEED);

  @ParameterizedTest
  @ValueSource(strings = {"RMR", "MRM", "MMM"})
  void shouldRecoverFromFaultsWithoutFullSyncs(String kinds) throws Exception {
    try (ReplicationChain chain = new ReplicationChain(kinds, AMPLE_BACKLOG)) {
      for (int round = 1; round <= ROUNDS; round++) {
        String label =
            kinds + ", seed " + SEED + ", round " + round + ": " + playRound(chain, round);
        try {
          chain.awaitEqual();
        } catch (RuntimeException | AssertionError e) {
          throw new AssertionError(label + chain.resyncs(), e);
        }
        assertThat(chain.fullSyncs())
            .as(() -> label + chain.resyncs())
            .isEqualTo(INITIAL_FULL_SYNCS);
      }
      chain.compareLogs();
    }
  }

  /**
   * A baseline for comparison: counts the full syncs that a chain of stock Redis servers needs.
   * This test skips restarts, which would cause even more full syncs.
   */
  @ParameterizedTest
  @ValueSource(strings = "RRR")
  void aChainOfStockRedisServersShouldNeedFullSyncsAfterFaults(String kinds) {
    try (ReplicationChain chain = new ReplicationChain(kinds, DEFAULT_BACKLOG)) {
      for (int round = 1; round <= ROUNDS; round++) {
        playRound(chain, round);
        chain.awaitEqual();
      }
      System.out.printf(
          "%s, seed %d: %d full syncs after the first in %d rounds%n",
          kinds, SEED, chain.fullSyncs() - INITIAL_FULL_SYNCS, ROUNDS);
      assertThat(chain.fullSyncs()).isGreaterThan(INITIAL_FULL_SYNCS);
    }
  }

  private String playRound(ReplicationChain chain, int round) {
    write(chain, round, random.nextInt(100_000));
    List<Node> nodes = chain.nodes();
    int last = nodes.size() - 1;
    return switch (random.nextInt(6)) {
      case 0, 1, 2 -> {
        Node master = nodes.get(random.nextInt(last));
        int after = random.nextInt(200_000);
        master.link.failAfter(after);
        int missed = random.nextInt(BYTES_MAX);
        write(chain, round, after + missed);
        master.link.heal();
        yield "the link failed after " + after + " bytes";
      }
      case 3 -> {
        Node node = nodes.get(random.nextInt(nodes.size()));
        if (node.isMillrace()) {
          chain.restart(node, true);
        }
        write(chain, round, random.nextInt(BYTES_MAX));
        yield "a restart";
      }
      case 4 -> {
        // Kill only the last server, because it has no replicas that depend on it.
        if (chain.last().isMillrace()) {
          chain.restart(chain.last(), false);
        }
        write(chain, round, random.nextInt(BYTES_MAX));
        yield "a kill";
      }
      default -> {
        chain.promoteSecond();
        write(chain, round, random.nextInt(BYTES_MAX));
        yield "a promotion";
      }
    };
  }

  /** Writes many strings to the master, and a few values of every other type. */
  private void write(ReplicationChain chain, int round, int bytes) {
    int port = chain.head().server.port();
    Traffic.set(port, "round:" + round % 8, 500, 1 + random.nextInt(3000), bytes);
    try (RespClient client = RespClient.connect(port)) {
      String value = Integer.toString(1 + random.nextInt(1000));
      client.text("INCR", "counter");
      client.text("RPUSH", "list", value);
      client.text("SADD", "set", value);
      client.text("SPOP", "set");
      client.text("ZADD", "sorted", value, "member:" + random.nextInt(100));
      client.text("HSET", "hash", "field:" + random.nextInt(100), value);
      client.text("XADD", "stream", "*", "field", value);
      client.text("SET", "expiring:" + random.nextInt(20), value, "PX", value + "1");
      client.text("MULTI");
      client.text("SELECT", "3");
      client.text("SET", "elsewhere", value);
      client.text("EXEC");
      client.text("EVAL", "redis.call('incr','a') return redis.call('append','b','x')", "0");
    }
  }
}
