package dev.millrace.engine.cluster.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;

import java.util.function.Function;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Runs each {@link Scenario} on real nodes in virtual time. */
@Tag("slow")
class ClusterScenariosTest {
  static Stream<Arguments> defaultSeeds() {
    return runs(scenario -> LongStream.range(0, scenario.defaultSeeds));
  }

  static Stream<Arguments> moreSeeds() {
    Long chosen = Long.getLong("millrace.seed");
    return runs(scenario -> {
      long first = chosen == null ? scenario.defaultSeeds : chosen;
      long count = Long.getLong("millrace.seeds", chosen == null ? 3L * scenario.defaultSeeds : 1);
      return LongStream.range(first, first + count);
    });
  }

  private static Stream<Arguments> runs(Function<Scenario, LongStream> seeds) {
    return Stream.of(Scenario.values())
        .filter(scenario -> scenario.name().matches(System.getProperty("cluster.scenario", ".*")))
        .flatMap(scenario -> seeds.apply(scenario).mapToObj(seed -> Arguments.of(scenario, seed)));
  }

  @ParameterizedTest(name = "{0}, seed {1}")
  @MethodSource("defaultSeeds")
  void promisesShouldHold(Scenario scenario, long seed) {
    assertThatNoException().as(scenario.name()).isThrownBy(() -> scenario.apply(seed));
  }

  @ParameterizedTest(name = "{0}, seed {1}")
  @MethodSource("moreSeeds")
  @Tag("long")
  void promisesShouldHoldForMoreSeeds(Scenario scenario, long seed) {
    promisesShouldHold(scenario, seed);
  }

  @ParameterizedTest
  @EnumSource(names = {"MIGRATIONS", "IMPORTS"})
  @Tag("long")
  void oneSeedGivesTheSameTraceTwice(Scenario scenario) {
    assertThat(scenario.apply(0).digest()).isEqualTo(scenario.apply(0).digest());
  }
}
