package dev.millrace.engine.simulation.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.simulation.machine.Trace;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Runs the production code of a master and its replicas in a simulation with random faults. The
 * package documentation has the details.
 */
class ServerSimulationTest {
  static final int DEFAULT_SEEDS = 200;
  private static final int SEEDS_PER_REPORT = 250;

  static Trace run(long seed, Coverage coverage) {
    return ServerScenario.run(seed, coverage, PluginWorkload.NONE);
  }

  static String summary(AssertionError failure) {
    return String.valueOf(failure.getMessage()).lines().findFirst().orElseThrow();
  }

  /** Each seed is a test, so that a mutation run tries only the seeds that reach a mutant. */
  @Nested
  @Tag("slow")
  @TestInstance(TestInstance.Lifecycle.PER_CLASS)
  class DefaultSeeds {
    private final Reach runs = new Reach();

    static LongStream seeds() {
      return LongStream.range(0, Integer.getInteger("millrace.defaultSeeds", DEFAULT_SEEDS));
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void invariantsShouldHoldUnderRandomFaults(long seed) {
      runs.add(seed);
    }

    @AfterAll
    void togetherTheyReachEveryMechanismAndCheck() {
      System.out.println(runs);
      if (runs.runs() < DEFAULT_SEEDS) {
        return;
      }
      runs.requireFloors();
      Tally tally = runs.tally();
      for (Tally.Check check : EnumSet.complementOf(EnumSet.of(Tally.Check.RESTORE))) {
        assertThat(tally.timesRun(check))
            .as("how often %s has judged", check)
            .isGreaterThan(tally.timesSkipped(check) / 20);
      }
      assertThat(List.of(Tally.Check.LINK_LIVENESS, Tally.Check.AOF_BEFORE_REPLICA))
          .allMatch(check -> tally.timesRun(check) > tally.timesSkipped(check));
    }
  }

  @Test
  @Tag("long")
  void invariantsShouldHoldForMoreSeeds() {
    long first = Long.getLong("millrace.seed", DEFAULT_SEEDS);
    runAll(
        first,
        Integer.getInteger(
            "millrace.seeds", System.getProperty("millrace.seed") == null ? 600 : 1));
  }

  @Test
  void oneSeedGivesTheSameTraceTwice() {
    for (long seed = 0; seed < 5; seed++) {
      assertThat(run(seed, new Coverage()).digest()).isEqualTo(run(seed, new Coverage()).digest());
    }
  }

  private static void runAll(long first, int count) {
    Reach runs = new Reach();
    List<AssertionError> failures = new ArrayList<>();
    for (long seed = first; seed < first + count; seed++) {
      try {
        runs.add(seed);
      } catch (AssertionError failure) {
        failure.printStackTrace(System.out);
        failures.add(failure);
      }
      if ((seed + 1 - first) % SEEDS_PER_REPORT == 0) {
        System.out.println("Up to seed " + seed + ", " + failures.size() + " have failed");
      }
    }
    System.out.println(runs);
    if (!failures.isEmpty()) {
      throw new AssertionError(
          failures.size() + " seeds failed; the first is the cause", failures.getFirst());
    }
  }
}
