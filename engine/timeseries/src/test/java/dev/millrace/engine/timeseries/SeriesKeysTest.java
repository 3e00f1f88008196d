package dev.millrace.engine.timeseries;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.memory.SlotHashing;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests series together with the commands on keys, the limits and the defaults. */
class SeriesKeysTest {
  private final SeriesRunner series = new SeriesRunner();

  @AfterEach
  void close() {
    series.close();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "UNLINK k",
        "SET k v",
        "MOVE k 1",
        "FLUSHDB",
        "PEXPIRE k 1",
        "TS.ALTER k LABELS",
        "RENAME plain k",
        "COPY plain k REPLACE"
      })
  void theIndexShouldForgetASeriesThatLeavesItsKey(String request) {
    series.play("TS.CREATE plain\nTS.CREATE k LABELS a b\nTS.QUERYINDEX a=b -> *1 k\n" + request);
    series.runner.advanceMillis(2);
    series.play("TS.QUERYINDEX a=b -> *0");
  }

  @Test
  void theIndexShouldFollowASeries() {
    series.play(
        """
        TS.CREATE k LABELS a b
        RENAME k r
        COPY r c
        EXPIRE c 100
        TS.QUERYINDEX a=(b,b) -> *2 c r
        MOVE r 1
        """);
    series.runner.keyspace().swap(0, 1);
    series.play("TS.QUERYINDEX a=b -> *1 r");
  }

  @Test
  void aRuleShouldFollowRenamesAndEndWithEitherKey() {
    series.play(
        """
        TS.CREATE a
        TS.CREATE b
        TS.CREATERULE a b AGGREGATION sum 10
        RENAME a source
        RENAME b sums
        TS.MADD source 1 1 source 2 2 source 11 1
        TS.RANGE sums - + -> *1 *2 :0 +3
        DEL sums
        TS.CREATE sums
        TS.ADD source 21 1
        TS.RANGE sums - + -> *0
        TS.CREATERULE source sums AGGREGATION sum 10
        PEXPIRE source 1
        TS.CREATE a
        """);
    assertThat(series.run("DUMP source")).doesNotContain("sums");
    series.runner.advanceMillis(2);
    series.play("TS.CREATERULE a sums AGGREGATION sum 10");
  }

  @Test
  void l7_aQueryBeyondALimitShouldBeRefused() throws Exception {
    series.play("TS.CREATE k LABELS a b\nTS.MADD k 1 1 k 2 1 k 9223372036854775807 1");
    assertThat(series.run("TS.RANGE k - + AGGREGATION sum 1 EMPTY"))
        .startsWith("-ERR")
        .endsWith("ts-max-reply-samples");
    series.play(
        "TS.REVRANGE k - + COUNT 2 AGGREGATION sum 1 EMPTY -> *2 *2 :9223372036854775807 +1"
            + " *2 :9223372036854775806 +0");
    series.configure("ts-max-reply-samples", "2");
    assertThat(series.run("TS.MRANGE - + FILTER a=b")).endsWith("ts-max-reply-samples");
    series.play("TS.MRANGE - + AGGREGATION sum 5 FILTER a=b");
    series.configure("ts-max-scan-samples", "2");
    assertThat(series.run("TS.RANGE k - + AGGREGATION sum 5")).endsWith("ts-max-scan-samples");
  }

  @Test
  void aLimitShouldCountOnlyWhatTheQueryAsksFor() throws Exception {
    for (int i = 0; i < 3000; i++) {
      series.play("TS.ADD k" + i % 3 + " " + i / 3 * 10 + " 1 LABELS a b");
    }
    series.configure("ts-max-scan-samples", "40", "ts-max-reply-samples", "10");
    series.play(
        """
        TS.MRANGE 9980 + FILTER a=b
        TS.MREVRANGE - + COUNT 1 FILTER a=b
        TS.MRANGE 9900 + FILTER a=b GROUPBY a REDUCE sum
        TS.RANGE k0 5000 5040 AGGREGATION twa 5 EMPTY
        """);
    assertThat(series.run("TS.MRANGE 9890 + FILTER a=b GROUPBY a REDUCE sum"))
        .endsWith("ts-max-reply-samples");
    assertThat(series.run("TS.RANGE k0 9000 + FILTER_BY_VALUE 2 3"))
        .endsWith("ts-max-scan-samples");
  }

  @Test
  void aClusterNodeShouldRefuseWhatWouldCrossShards() throws Exception {
    try (SeriesRunner node = new SeriesRunner(SlotHashing.KEYS)) {
      node.configure("ts-compaction-policy", "max:1s:1h");
      assertThat(node.run("TS.ADD k 1 1")).startsWith("-CROSSSLOT");
      node.play("DBSIZE -> :0\nTS.ADD {k} 1 1 LABELS a b");
      assertThat(node.run("TS.MGET FILTER a=b")).contains("ts-shard-local-queries");
      node.configure("ts-shard-local-queries", "yes");
      node.play("TS.QUERYINDEX a=b -> *2 {k} {k}_MAX_1000");
    }
  }

  @Test
  void l5_aStockMastersWritesShouldTakeItsDefaults() throws Exception {
    Map<String, String> changed =
        Map.of("ts-duplicate-policy", "sum", "ts-compaction-policy", "max:10m:1h");
    String defaults =
        Objects.requireNonNull(
            new SourceDefaults().of(directive -> changed.getOrDefault(directive, "")));
    try (SeriesRunner replica = SeriesRunner.replica(defaults)) {
      replica.play(
          """
          TS.ADD k 1 1
          TS.MADD k 1 2 k 9000000000000 1
          TS.RANGE k_MAX_10 - + -> *1 *2 :0 +3
          TS.INCRBY k 1 -> :9000000000000
          TS.MADD missing 1 1 -> -ERR TSDB: the key is not a TSDB key
          """);
    }
  }

  @Test
  void aStockMastersDefaultsShouldBeStoredInOneSpelling() throws Exception {
    Map<String, String> changed =
        Map.of("ts-ignore-max-val-diff", "+1e+2", "ts-compaction-policy", "avg:1h:0;:max::10m:1h:");

    assertThat(new SourceDefaults().of(directive -> changed.getOrDefault(directive, "")))
        .isEqualTo("ts-ignore-max-val-diff=1e+2,ts-compaction-policy=avg:1h:0m;max:10m:1h");
  }

  @Test
  void l6_aSeriesShouldBeginSmallAndBeFreedInSlices() {
    long before = series.runner.memory().usedBytes();
    series.play("TS.ADD one 1 1");
    assertThat(series.runner.memory().usedBytes() - before).isLessThan(500);
    for (int i = 0; i < 500; i++) {
      series.play("TS.ADD k " + i + " 1 ENCODING UNCOMPRESSED CHUNK_SIZE 48");
    }
    series.play("DEL k");
    assertThat(series.runner.keyspace().lazyFree().pendingObjects()).isOne();
  }

  @Test
  void aCompactionPolicyShouldAcceptZeroWithoutAUnit() throws Exception {
    series.configure(
        "ts-compaction-policy",
        "MAX:1s:0;min:1M:0:0;sum:1h:1d:;",
        "ts-ignore-max-val-diff",
        "+1.5");
    series.play("TS.ADD k 1 1\nEXISTS k_MAX_1000 k_MIN_60000 k_SUM_3600000 -> :3");
  }
}
