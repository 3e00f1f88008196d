package dev.millrace.engine.cluster.state.simulated;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Verifies that the simulation's invariant checks detect injected bugs. */
@Tag("long")
class PlantedMistakesTest {
  private static final int FEW_SEEDS = 200;

  @ParameterizedTest
  @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NONE")
  void shouldDetectTheInjectedBugWithinAFewSeeds(Mistake mistake) {
    assertThat(LongStream.rangeClosed(1, FEW_SEEDS).anyMatch(seed -> breaks(seed, mistake)))
        .isTrue();
  }

  private static boolean breaks(long seed, Mistake mistake) {
    try {
      new Simulation(seed, mistake).run(mistake.scenario);
      return false;
    } catch (AssertionError broken) {
      return String.valueOf(broken.getMessage()).contains(mistake.expectedMessage);
    }
  }
}
