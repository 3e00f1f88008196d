package dev.millrace.engine.sentinel.watch.simulated;

import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledIfSystemProperty;

/**
 * Simulates Sentinels, servers and the network under random faults, in virtual time.
 *
 * <p>The two test tiers together run 100 seeds. {@code -Dsentinel.seed=42} replays a failing seed,
 * and {@code -Dsentinel.story=1000} prints more of the events before the failure. To run more
 * seeds:
 *
 * <pre>
 * config/run-test SimulationTest -Dsentinel.seeds=10000
 * </pre>
 */
@Tag("slow")
class SimulationTest {
  private static final long SEEDS = Long.getLong("sentinel.seeds", 100);

  @Test
  void invariantsShouldHoldUnderRandomFaults() {
    seeds(1, SEEDS / 4).forEach(SimulationTest::simulate);
  }

  @Test
  @Tag("long")
  @DisabledIfSystemProperty(named = "sentinel.seed", matches = ".+")
  void invariantsShouldHoldInMoreRandomRuns() {
    seeds(SEEDS / 4 + 1, SEEDS).forEach(SimulationTest::simulate);
  }

  private static LongStream seeds(long first, long last) {
    Long only = Long.getLong("sentinel.seed");
    return only == null ? LongStream.rangeClosed(first, last) : LongStream.of(only);
  }

  private static void simulate(long seed) {
    new Simulation(seed, Mistake.NONE).run();
  }
}
