package dev.millrace.engine.consensus.member;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Runs {@link Member} on a model of the server, for what the simulation of real servers lacks:
 * clock drift, lost, restored and cloned volumes, and exact sequences of faults. Disabling any one
 * of the {@link Rules} must cause a violation.
 */
@Tag("slow")
class MemberSimulationTest {
  /**
   * The total number of simulation runs. The fast test does the first quarter, and the long test
   * does the rest. The default injects about 1,000 failures in all. Override with {@code
   * -Dconsensus.simulations=…}.
   */
  private static final int SIMULATIONS = Integer.getInteger("consensus.simulations", 170);

  private static final int SCENARIO_RUNS = SIMULATIONS / 8;
  private static final int FAILURES = 6;
  private static final int TRIES = 1_000;

  @Test
  void shouldBeLinearizableUnderRandomFailures() {
    simulateRandomFailures(0, SIMULATIONS / 4);
  }

  @Test
  @Tag("long")
  void shouldBeLinearizableInMoreRandomRuns() {
    simulateRandomFailures(SIMULATIONS / 4, SIMULATIONS);
  }

  private static void simulateRandomFailures(long firstSeed, long endSeed) {
    for (long seed = firstSeed; seed < endSeed; seed++) {
      Simulation simulation = new Simulation(seed, Rules.ALL).run(FAILURES);
      assertLinearizable(simulation);
      assertThat(simulation.recoversIfPossible())
          .as(() -> "serves:\n" + simulation.traceText())
          .isTrue();
    }
  }

  @Test
  void shouldBeLinearizableInEachScenario() {
    simulateScenarios(0, SCENARIO_RUNS / 4);
  }

  @Test
  @Tag("long")
  void eachScenarioShouldBeLinearizableInMoreRandomRuns() {
    simulateScenarios(SCENARIO_RUNS / 4, SCENARIO_RUNS);
  }

  private static void simulateScenarios(long firstSeed, long endSeed) {
    for (long seed = firstSeed; seed < endSeed; seed++) {

      assertLinearizable(new LeaderChanges(new Simulation(seed, Rules.ALL)).rankFollowers());
      assertLinearizable(
          new LeaderChanges(new Simulation(seed, Rules.ALL)).restartBehindUnelectableNodes());
      assertLinearizable(
          new LeaderChanges(new Simulation(seed, Rules.ALL)).loseLeaderOfBusyFollowers());
      for (Rules needed : Rules.values()) {
        assertLinearizable(needed.run(seed, Rules.ALL));
      }
    }
  }

  private static void assertLinearizable(Simulation simulation) {
    assertThat(simulation.operations()).isGreaterThan(100);
    assertThat(simulation.isCorrect()).as(() -> "one server:\n" + simulation.traceText()).isTrue();
  }

  @ParameterizedTest
  @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "ALL")
  @Tag("long")
  void shouldFindAViolationWhenARuleIsDisabled(Rules without) {
    assertThat(LongStream.range(0, TRIES).anyMatch(seed -> !without.run(seed, without).isCorrect()))
        .as("a violation without %s", without)
        .isTrue();
  }
}
