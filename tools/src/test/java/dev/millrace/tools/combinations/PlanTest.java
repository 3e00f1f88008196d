package dev.millrace.tools.combinations;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.EnumSet;
import java.util.HashSet;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Tests the generation of plans for {@link CombinationsTest}. */
class PlanTest {
  @Test
  void theDefaultSeedsShouldGivePairwiseCoverage() {
    Set<Feature> all = EnumSet.allOf(Feature.class);
    Set<Set<Enum<?>>> allowed = new HashSet<>();
    for (Kind kind : Kind.values()) {
      allowed.addAll(new Plan(0, kind, all, Plan.allowed(kind, all)).pairs());
    }
    Set<Set<Enum<?>>> covered = new HashSet<>();
    for (int seed = 1; seed <= Plan.COVERING_SEEDS; seed++) {
      covered.addAll(Plan.of(seed).pairs());
    }
    assertThat(covered).containsExactlyInAnyOrderElementsOf(allowed);
  }

  @Test
  void shouldGenerateTheSamePlanForTheSameSeed() {
    assertThat(Plan.of(1234)).isEqualTo(Plan.of(1234));
    assertThat(Plan.of(1234).pairs()).isNotEqualTo(Plan.of(1239).pairs());
  }
}
