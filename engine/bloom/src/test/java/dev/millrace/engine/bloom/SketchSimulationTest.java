package dev.millrace.engine.bloom;

import dev.millrace.engine.simulation.scenario.PluginWorkload;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs the deterministic server simulation with all five types. */
@Tag("slow")
class SketchSimulationTest {
  private static final int DEFAULT_SEEDS = 3;
  private static final PluginWorkload SKETCHES =
      new PluginWorkload(
          """
          BF.INSERT @B CAPACITY 2 ERROR 0.5 ITEMS $m $t
          BF.INSERT @B CAPACITY 30000 EXPANSION 0 ITEMS $m
          BF.ADD @B $t ; BF.EXISTS @B $m
          CF.RESERVE @C 4 EXPANSION 2 ; CF.INSERTNX @C ITEMS $m $m $t
          CF.ADD @C $t ; CF.DEL @C $m ; CF.COUNT @C $m
          CF.COMPACT @C
          CMS.INITBYDIM @M 20 3 ; CMS.INCRBY @M $m $n ; CMS.QUERY @M $m
          CMS.MERGE @M 2 @M @M WEIGHTS 1 0
          TOPK.RESERVE @K 3 2 2 0.9 ; TOPK.ADD @K $m $m $m $v
          TOPK.INCRBY @K $m $n ; TOPK.LIST @K WITHCOUNT
          TDIGEST.CREATE @T COMPRESSION 2 ; TDIGEST.ADD @T $t $t $t $t $t $n $n $n
          TDIGEST.ADD @T $t ; TDIGEST.QUANTILE @T 0.5 ; TDIGEST.INFO @T
          TDIGEST.MERGE @T 1 @T
          MULTI ; COPY @K @K REPLACE ; COPY @T @T REPLACE ; PEXPIRE @C $t ; EXEC
          UNLINK @B @M
          """
              .lines()
              .toList(),
          List.of(
              "ERR item exists",
              "Not found",
              "Cuckoo filter was not found",
              "CMS: key",
              "TopK: key",
              "ERR T-Digest: key"));

  @Test
  void invariantsShouldHoldWithSketches() {
    LongStream.range(0, DEFAULT_SEEDS).forEach(SKETCHES::simulate);
  }

  @Test
  @Tag("long")
  void invariantsShouldHoldForMoreSeeds() {
    LongStream.range(DEFAULT_SEEDS, 60).forEach(SKETCHES::simulate);
  }
}
