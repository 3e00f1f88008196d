package dev.millrace.engine.timeseries;

import dev.millrace.engine.simulation.scenario.PluginWorkload;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs the deterministic server simulation with rules, retention and late samples. */
@Tag("slow")
class SeriesSimulationTest {
  private static final int DEFAULT_SEEDS = 2;
  private static final PluginWorkload SERIES =
      new PluginWorkload(
          """
          TS.ADD @t $t $n CHUNK_SIZE 48 ON_DUPLICATE SUM LABELS m $m
          TS.ADD @t $t $n RETENTION $t CHUNK_SIZE 48 DUPLICATE_POLICY LAST IGNORE $n $n
          TS.ADD @u * $t RETENTION $t CHUNK_SIZE 48 ENCODING UNCOMPRESSED
          TS.MADD @t $t $n @t $t nan @u * $n @t $t $t
          TS.INCRBY @u $n
          TS.CREATE @r RETENTION $t ; TS.CREATERULE @t @r AGGREGATION twa $t
          TS.CREATE @r ; TS.CREATERULE @u @r AGGREGATION avg $n $n
          TS.DELETERULE @t @r
          TS.DEL @t $t $t
          TS.ALTER @t RETENTION $t LABELS m $m
          TS.MRANGE - + AGGREGATION max $t FILTER m=(m1,m2) GROUPBY m REDUCE sum
          MULTI ; COPY @t @t REPLACE ; TS.ADD @t $t $n ; EXEC
          RENAME @t @t ; RENAME @r @r
          PEXPIRE @r $t
          """
              .lines()
              .toList(),
          List.of(
              "ERR TSDB: Error at upsert",
              "ERR TSDB: Timestamp is older",
              "ERR TSDB: key already exists",
              "ERR TSDB: the key does not exist",
              "ERR TSDB: the destination key already",
              "ERR TSDB: compaction rule does not",
              "ERR TSDB: When a series has",
              "TSDB: timestamp must be"));

  @Test
  void invariantsShouldHoldWithTimeSeries() {
    LongStream.range(0, DEFAULT_SEEDS).forEach(SERIES::simulate);
  }

  @Test
  @Tag("long")
  void invariantsShouldHoldForMoreSeeds() {
    LongStream.range(DEFAULT_SEEDS, 60).forEach(SERIES::simulate);
  }
}
