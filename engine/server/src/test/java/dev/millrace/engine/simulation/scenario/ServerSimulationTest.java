package dev.millrace.engine.simulation.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.simulation.machine.Trace;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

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

  @Test
  @Tag("slow")
  void invariantsShouldHoldUnderRandomFaults() {
    Tally tally = new Tally();
    // Do not require coverage of defragmentation, because few runs allocate enough memory to
    // trigger it.
    Map<Coverage.Mechanism, Integer> runs = runAll(0, DEFAULT_SEEDS, tally);
    assertThat(runs.keySet())
        .containsAll(EnumSet.complementOf(EnumSet.of(Coverage.Mechanism.DEFRAGMENTATION)));
    assertThat(runs.get(Coverage.Mechanism.FALL_FROM_BACKLOG)).isGreaterThan(DEFAULT_SEEDS / 10);
    assertThat(runs.get(Coverage.Mechanism.RESUMED_BASE)).isGreaterThan(DEFAULT_SEEDS / 10);
    for (Tally.Check check : EnumSet.complementOf(EnumSet.of(Tally.Check.RESTORE))) {
      assertThat(tally.timesRun(check))
          .as("how often %s has judged", check)
          .isGreaterThan(Math.max(DEFAULT_SEEDS / 4, tally.timesSkipped(check) / 20));
    }
  }

  @Test
  @Tag("long")
  void invariantsShouldHoldForMoreSeeds() {
    long first = Long.getLong("millrace.seed", DEFAULT_SEEDS);
    runAll(
        first,
        Integer.getInteger("millrace.seeds", System.getProperty("millrace.seed") == null ? 600 : 1),
        new Tally());
  }

  @Test
  void oneSeedGivesTheSameTraceTwice() {
    for (long seed = 0; seed < 5; seed++) {
      assertThat(run(seed, new Coverage()).digest()).isEqualTo(run(seed, new Coverage()).digest());
    }
  }

  private static Map<Coverage.Mechanism, Integer> runAll(long first, int count, Tally tally) {
    Map<Coverage.Mechanism, Integer> runs = new EnumMap<>(Coverage.Mechanism.class);
    List<AssertionError> failures = new ArrayList<>();
    for (long seed = first; seed < first + count; seed++) {
      Coverage coverage = new Coverage(tally);
      try {
        run(seed, coverage);
      } catch (AssertionError failure) {
        failure.printStackTrace(System.out);
        failures.add(failure);
      }
      coverage.reached().forEach(mechanism -> runs.merge(mechanism, 1, Integer::sum));
      if ((seed + 1 - first) % SEEDS_PER_REPORT == 0) {
        System.out.println("Up to seed " + seed + ", " + failures.size() + " have failed");
      }
    }
    System.out.println("Of " + count + " runs, so many reached each mechanism: " + runs);
    System.out.println(tally);
    if (!failures.isEmpty()) {
      throw new AssertionError(
          failures.size() + " seeds failed; the first is the cause", failures.getFirst());
    }
    return runs;
  }
}
