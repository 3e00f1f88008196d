package dev.millrace.engine.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.command.CommandRunner;
import dev.millrace.engine.testing.RealRedis;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Fuzzes RESTORE with corrupt payloads that have valid checksums. Memory accesses are
 * bounds-checked. Each payload must either be rejected or produce a usable value, which works with
 * all commands and survives DUMP and RESTORE.
 *
 * <p>Use {@code -Dmillrace.fuzz=10000000} for a long run and {@code -Dmillrace.fuzz.seed=N} for
 * other mutations.
 */
@Tag("server")
class RestoreFuzzTest {
  private static final long CYCLES = Long.getLong("millrace.fuzz", 20_000);
  private static final long SEED = Long.getLong("millrace.fuzz.seed", 1717);

  /** The number of fuzz iterations between two leak checks. Each leak check flushes all keys. */
  private static final int LEAK_CHECK_INTERVAL = 2_000;

  /** Payloads larger than this are chosen less often, because they are slower to test. */
  private static final int LARGE = 1_000;

  private static final int LARGE_ONE_IN = 8;

  private static final int FREE_BYTES = 256 << 10;

  /**
   * The bytes of memory that a restored value may use per byte of payload. The limit is high
   * because LZF data can expand 88-fold, and a value needs more space in memory than in serialized
   * form.
   */
  private static final int BYTES_PER_BYTE = 4096;

  private static final int STREAM = 19;
  private static final byte STREAM_OF_LATER_VERSIONS = 21;

  private static final Map<String, List<String>> USES =
      Map.of(
          "string",
          List.of("GET k", "APPEND k more", "SETRANGE k 3 xyz", "INCR k", "PFADD k a", "PFCOUNT k"),
          "list",
          List.of(
              "LRANGE k 0 -1",
              "LPUSH k x",
              "RPUSH k 12",
              "RPOP k",
              "LPOP k 2",
              "LINDEX k -1",
              "LREM k 0 x",
              "LINSERT k BEFORE 1 y",
              "LSET k 0 longer-than-before",
              "LPOS k 1",
              "LTRIM k 1 -2",
              "LMOVE k k LEFT RIGHT"),
          "hash",
          List.of(
              "HGETALL k",
              "HSET k f v",
              "HSET k f1"
                  + " a-value-of-more-than-sixty-four-bytes-that-makes-the-hash-a-large-one-at-once",
              "HDEL k f1",
              "HINCRBY k n 5",
              "HRANDFIELD k 5",
              "HSCAN k 0",
              "HGET k 1"),
          "set",
          List.of(
              "SMEMBERS k",
              "SADD k 5",
              "SADD k x",
              "SREM k 1",
              "SPOP k",
              "SRANDMEMBER k 5",
              "SISMEMBER k 2",
              "SADD k 9223372036854775807"),
          "zset",
          List.of(
              "ZRANGE k 0 -1 WITHSCORES",
              "ZADD k 1 x",
              "ZADD k 1.5"
                  + " a-member-of-more-than-sixty-four-bytes-that-makes-the-sorted-set-a-large-one",
              "ZREM k a",
              "ZRANK k b",
              "ZPOPMIN k",
              "ZPOPMAX k",
              "ZRANGEBYSCORE k -inf +inf",
              "ZRANGEBYLEX k - +",
              "ZINCRBY k 2 c",
              "ZREMRANGEBYRANK k 0 1"),
          "stream",
          List.of(
              "XRANGE k - +",
              "XREVRANGE k + - COUNT 3",
              "XADD k * a b",
              "XADD k MAXLEN 2 * c d",
              "XTRIM k MAXLEN = 3",
              "XDEL k 1-1",
              "XINFO STREAM k FULL",
              "XLEN k",
              "XREADGROUP GROUP g c STREAMS k >",
              "XPENDING k g",
              "XGROUP CREATE k g2 $",
              "XAUTOCLAIM k g c 0 0",
              "XGROUP DESTROY k g"));

  private final SplittableRandom random = new SplittableRandom(SEED);

  @Test
  @Timeout(unit = java.util.concurrent.TimeUnit.HOURS, value = 12)
  void shouldSurviveCorruptPayloadsOfEveryTypeWithValidChecksums() {
    List<byte[]> corpus = corpus();
    List<byte[]> payloads = new ArrayList<>();
    try (CommandRunner runner = new CommandRunner(SEED)) {
      for (byte[] body : corpus) {
        if (runner
            .wire("RESTORE", "k", "0", OldPayloads.withFooter(body, 9), "REPLACE")
            .equals("+OK\r\n")) {
          payloads.add(body);
        } else {
          System.out.println("not restored: " + HexFormat.of().formatHex(body));
        }
      }
      System.out.printf(
          "fuzzing RESTORE: %,d cycles of seed %d over %d of %d payloads%n",
          CYCLES, SEED, payloads.size(), corpus.size());
      long restored = 0;
      for (long cycle = 0; cycle < CYCLES; cycle++) {
        if (cycle % LEAK_CHECK_INTERVAL == 0) {
          flushAndCheckForLeaks(runner);
        }
        byte[] body = payloads.get(random.nextInt(payloads.size()));
        if (body.length > LARGE && random.nextInt(LARGE_ONE_IN) != 0) {
          body = payloads.get(random.nextInt(payloads.size()));
        }
        byte[] damaged =
            OldPayloads.withFooter(Damage.corrupt(random, body), 1 + random.nextInt(12));
        try {
          restored += restoreAndUse(runner, damaged) ? 1 : 0;
        } catch (RuntimeException | AssertionError e) {
          throw new AssertionError(
              "cycle %d of seed %d: %s".formatted(cycle, SEED, HexFormat.of().formatHex(damaged)),
              e);
        }
        if (CYCLES > 1_000_000 && cycle % 500_000 == 499_999) {
          System.out.printf("%,d cycles, %,d restored%n", cycle + 1, restored);
        }
      }
      assertThat(restored).as("some damage hits contents only").isBetween(CYCLES / 50, CYCLES);
      flushAndCheckForLeaks(runner);
    }
  }

  private boolean restoreAndUse(CommandRunner runner, byte[] payload) {
    long before = runner.keyspace().usedBytes();
    runner.wire("DEL", "k");
    String reply = runner.wire("RESTORE", "k", "0", payload);
    if (!reply.equals("+OK\r\n")) {
      assertThat(reply).isEqualTo("-ERR Bad data format\r\n");
      assertThat(runner.wire("EXISTS", "k")).isEqualTo(":0\r\n");
      return false;
    }
    assertThat(runner.keyspace().usedBytes() - before)
        .isLessThan(FREE_BYTES + (long) BYTES_PER_BYTE * payload.length);
    String type = runner.wire("TYPE", "k").substring(1).trim();
    if (random.nextInt(4) == 0) {
      dumpAndRestore(runner);
    }
    List<String> uses = USES.getOrDefault(type, List.of("TYPE k"));
    for (int i = random.nextInt(6); i > 0; i--) {
      runner.wire((Object[]) uses.get(random.nextInt(uses.size())).split(" "));
    }
    runner.wire("OBJECT", "ENCODING", "k");
    runner.wire("MEMORY", "USAGE", "k");
    if (random.nextInt(4) == 0 && runner.wire("EXISTS", "k").equals(":1\r\n")) {
      dumpAndRestore(runner);
      runner.wire("COPY", "k", "copy", "REPLACE");
    }
    return true;
  }

  private static void dumpAndRestore(CommandRunner runner) {
    String bulk = runner.wire("DUMP", "k");
    byte[] own =
        bulk.substring(bulk.indexOf('\n') + 1, bulk.length() - 2)
            .getBytes(java.nio.charset.StandardCharsets.ISO_8859_1);
    assertThat(runner.wire("RESTORE", "again", "0", own, "REPLACE"))
        .as("our own dump %s", HexFormat.of().formatHex(own))
        .isEqualTo("+OK\r\n");
  }

  private static void flushAndCheckForLeaks(CommandRunner runner) {
    runner.wire("FLUSHALL");
    // Discard the propagated commands that the runner records, or a long run would fill the heap.
    var _ = runner.takeStreamArguments();
    while (runner.keyspace().lazyFreeSlice(1_000_000)) {
      // drain the lazy-free queue
    }
    assertThat(runner.keyspace().usedBytes()).as("memory is lost").isLessThan(64 << 10);
  }

  /**
   * Returns DUMP payloads of every type and encoding, without their version and checksum footers.
   */
  private static List<byte[]> corpus() {
    List<byte[]> corpus = new ArrayList<>(OldPayloads.all());
    try (RealRedis redis = RealRedis.start("--list-max-listpack-size", "5")) {
      for (String command : OldPayloads.COMMANDS) {
        redis.client().text((Object[]) command.split(" "));
      }
      for (int i = 0; i < 300; i++) {
        redis.client().text("SADD", "big-intset", i * 1000);
        redis.client().text("SADD", "big-set", "member" + i);
        redis.client().text("HSET", "big-hash", "field" + i, "value");
        redis.client().text("ZADD", "big-zset", i / 7.0, "member" + i);
        redis.client().text("XADD", "big-stream", i + 1 + "-1", "field", "value" + i);
        redis.client().text("RPUSH", "big-list", "element" + i);
      }
      List<?> keys = (List<?>) java.util.Objects.requireNonNull(redis.client().call("KEYS", "*"));
      for (Object key : keys) {
        byte[] dump = (byte[]) java.util.Objects.requireNonNull(redis.client().call("DUMP", key));
        byte[] body = Arrays.copyOf(dump, dump.length - 10);
        corpus.add(body);
        if (body[0] == STREAM) {
          // Later Redis versions use another RDB type byte for streams, so add a copy with that
          // byte. The two formats are otherwise identical if the stream has no consumer groups.
          byte[] later = body.clone();
          later[0] = STREAM_OF_LATER_VERSIONS;
          corpus.add(later);
        }
      }
    }
    return corpus;
  }
}
