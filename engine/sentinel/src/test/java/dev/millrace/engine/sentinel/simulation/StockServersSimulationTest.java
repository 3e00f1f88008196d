package dev.millrace.engine.sentinel.simulation;

import java.util.function.LongConsumer;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Runs real Sentinels and models of stock servers under random faults. */
@Tag("slow")
public final class StockServersSimulationTest implements LongConsumer {
  private static final int DEFAULT_SEEDS = 21;

  static LongStream defaultSeeds() {
    return LongStream.range(0, DEFAULT_SEEDS);
  }

  static LongStream moreSeeds() {
    long first = Long.getLong("millrace.seed", DEFAULT_SEEDS);
    int count = System.getProperty("millrace.seed") == null ? 100 - DEFAULT_SEEDS : 1;
    return LongStream.range(first, first + Integer.getInteger("millrace.seeds", count));
  }

  @ParameterizedTest
  @MethodSource("defaultSeeds")
  void invariantsShouldHoldUnderRandomFaults(long seed) {
    accept(seed);
  }

  @ParameterizedTest
  @MethodSource("moreSeeds")
  @Tag("long")
  void invariantsShouldHoldForMoreSeeds(long seed) {
    accept(seed);
  }

  @Override
  public void accept(long seed) {
    Simulation.run(seed, Simulation::runRandomScenario);
  }
}
