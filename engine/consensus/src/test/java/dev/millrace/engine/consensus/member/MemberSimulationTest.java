package dev.millrace.engine.consensus.member;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Whatever fails, clients are told nothing that a single server could not have told; and that is so
 * by each of the rules.
 */
class MemberSimulationTest {
  /** A thousand failures in both tiers together; for more, {@code -Dconsensus.simulations=…}. */
  private static final int SIMULATIONS = Integer.getInteger("consensus.simulations", 170);

  private static final int LEADER_SIMULATIONS = SIMULATIONS / 8;
  private static final int FAILURES = 6;
  private static final int TRIES = 1_000;

  @Test
  void shouldBeAsOneServerThroughRandomFailures() {
    simulateRandomFailures(0, SIMULATIONS / 4);
  }

  @Test
  @Tag("long")
  void shouldBeAsOneServerThroughRandomFailuresWithTheRemainingSeeds() {
    simulateRandomFailures(SIMULATIONS / 4, SIMULATIONS);
  }

  private static void simulateRandomFailures(long firstSeed, long endSeed) {
    for (long seed = firstSeed; seed < endSeed; seed++) {
      Simulation simulation = new Simulation(seed, Rules.ALL).run(FAILURES);
      requireOneServer(simulation);
      assertThat(simulation.servesIfItCan()).as(() -> "serves:\n" + simulation.story()).isTrue();
    }
  }

  @Test
  void shouldBeAsOneServerWhenLeadersAreCutOffOrMoreThanOneIsLost() {
    simulateLostLeaders(0, LEADER_SIMULATIONS / 4);
  }

  @Test
  @Tag("long")
  void shouldBeAsOneServerWhenLeadersAreLostWithTheRemainingSeeds() {
    simulateLostLeaders(LEADER_SIMULATIONS / 4, LEADER_SIMULATIONS);
  }

  private static void simulateLostLeaders(long firstSeed, long endSeed) {
    for (long seed = firstSeed; seed < endSeed; seed++) {
      requireOneServer(new Simulation(seed, Rules.ALL).runCuttingLeadersOff(6));
      requireOneServer(new Simulation(seed, Rules.ALL).runLosingLeadersInPairs(4));
      requireOneServer(new Simulation(seed, Rules.ALL).runCuttingPower(3));
    }
  }

  private static void requireOneServer(Simulation simulation) {
    assertThat(simulation.operations()).isGreaterThan(100);
    assertThat(simulation.isLinearizable()).as(() -> "one server:\n" + simulation.story()).isTrue();
  }

  @ParameterizedTest
  @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "ALL")
  @Tag("long")
  void shouldTellClientsWhatIsNotSoWithoutARule(Rules without) {
    assertThat(LongStream.range(0, TRIES).anyMatch(seed -> !without.run(seed).isLinearizable()))
        .as("a violation without %s", without)
        .isTrue();
  }
}
