package dev.millrace.engine.consensus.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.simulation.scenario.MutatingLoader;
import java.util.OptionalInt;
import java.util.function.BiFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Checks that the simulation finds mistakes in the production classes. */
@Tag("long")
class PlantedConsensusMistakesTest {
  private static final int RANDOM_SEEDS_MAX = 100;
  private static final int STORY_SEEDS_MAX = 5;

  /**
   * Runs a seed of a mistake's scenario on the classes of its own loader, and returns its failure.
   */
  public static final class Runner implements BiFunction<String, Integer, String> {
    @Override
    public String apply(String mistake, Integer seed) {
      Story story = Mistake.valueOf(mistake).story;
      try {
        if (story == null) {
          Episodes.run(seed);
        } else {
          story.run(seed);
        }
        return "";
      } catch (AssertionError failure) {
        return String.valueOf(failure.getCause());
      }
    }
  }

  @ParameterizedTest
  @EnumSource
  void theSimulationShouldFindTheMistake(Mistake mistake) throws ReflectiveOperationException {
    @SuppressWarnings("unchecked") // It is a Runner of the other loader.
    var mutated =
        (BiFunction<String, Integer, String>)
            new MutatingLoader(mistake.mutations)
                .loadClass(Runner.class.getName())
                .getConstructor()
                .newInstance();
    OptionalInt seed =
        IntStream.range(0, mistake.story == null ? RANDOM_SEEDS_MAX : STORY_SEEDS_MAX)
            .filter(each -> mutated.apply(mistake.name(), each).contains(mistake.failure))
            .findFirst();
    assertThat(seed).as("a seed that finds the mistake").isPresent();
    assertThat(new Runner().apply(mistake.name(), seed.getAsInt()))
        .as("that seed without the mistake")
        .isEmpty();
    System.out.println(mistake + ": seed " + seed.getAsInt());
  }
}
