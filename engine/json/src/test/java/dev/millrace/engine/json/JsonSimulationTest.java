package dev.millrace.engine.json;

import dev.millrace.engine.simulation.scenario.PluginWorkload;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs the deterministic server simulation with a workload of small and large JSON documents. */
@Tag("slow")
class JsonSimulationTest {
  private static final int DEFAULT_SEEDS = 5;
  private static final PluginWorkload DOCUMENTS =
      new PluginWorkload(
          """
          JSON.SET @j $ $j
          JSON.SET @j $ [{"n":1},{"n":2.5}]
          JSON.MSET @j $ $j @j $ [0]
          JSON.SET @j $[0] $j
          JSON.ARRAPPEND @j $ $n
          JSON.ARRINSERT @j $ 0 $j
          JSON.ARRPOP @j $ 0
          JSON.ARRTRIM @j $ 1 $t
          JSON.NUMINCRBY @j $[:20].n $n
          JSON.MERGE @j $[1] {"a":[1],"n":null}
          JSON.DEL @j $[1:30:3]
          JSON.GET @j $[-1]
          MULTI ; COPY @j @j REPLACE ; JSON.ARRAPPEND @j $ $n ; EXEC
          RENAME @j @j
          PEXPIRE @j $t
          UNLINK @j
          """
              .lines()
              .toList(),
          List.of("ERR new objects", "ERR could not perform", "ERR array index out of range"));

  @Test
  void invariantsShouldHoldWithJsonDocuments() {
    LongStream.range(0, DEFAULT_SEEDS).forEach(DOCUMENTS::simulate);
  }

  @Test
  @Tag("long")
  void invariantsShouldHoldForMoreSeeds() {
    LongStream.range(DEFAULT_SEEDS, 60).forEach(DOCUMENTS::simulate);
  }
}
