package dev.millrace.engine.sentinel.watch.simulated;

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
  void shouldDetectTheInjectedBugWithinAFewSeeds(Mistake bug) {
    assertThat(LongStream.rangeClosed(1, FEW_SEEDS).anyMatch(seed -> isDetected(seed, bug)))
        .isTrue();
  }

  private static boolean isDetected(long seed, Mistake bug) {
    try {
      new Simulation(seed, bug).run();
      return false;
    } catch (AssertionError broken) {
      return true;
    }
  }
}
