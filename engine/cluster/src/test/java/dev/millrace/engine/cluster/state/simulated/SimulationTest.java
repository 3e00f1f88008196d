package dev.millrace.engine.cluster.state.simulated;

import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledIfSystemProperty;

/**
 * Simulates nodes, disks, the network and operators under random faults, in virtual time.
 *
 * <p>The two test tiers together run 60 seeds. {@code -Dcluster.seed=42} replays a failing seed,
 * and {@code -Dcluster.story=1000} prints more of the events before the failure. To run more seeds:
 *
 * <pre>
 * config/run-test SimulationTest -Dcluster.seeds=10000
 * </pre>
 */
@Tag("slow")
class SimulationTest {
  private static final long SEEDS = Long.getLong("cluster.seeds", 60);

  @Test
  void invariantsShouldHoldUnderRandomFaults() {
    seeds(1, SEEDS / 4).forEach(SimulationTest::simulate);
  }

  @Test
  @Tag("long")
  @DisabledIfSystemProperty(named = "cluster.seed", matches = ".+")
  void invariantsShouldHoldInMoreRandomRuns() {
    seeds(SEEDS / 4 + 1, SEEDS).forEach(SimulationTest::simulate);
  }

  private static LongStream seeds(long first, long last) {
    Long only = Long.getLong("cluster.seed");
    return only == null ? LongStream.rangeClosed(first, last) : LongStream.of(only);
  }

  private static void simulate(long seed) {
    new Simulation(seed, Mistake.NONE).run(Trouble.of(seed));
  }
}
