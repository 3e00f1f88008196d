package dev.millrace.engine.cluster.state.simulated;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.millrace.engine.cluster.state.simulated.SimulatedImport.Bug;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Simulates concurrent slot imports under crashes, failovers, partitions, stalls and slow disks, in
 * virtual time.
 */
@Tag("slow")
class SlotMoveSimulationTest {
  private static final int FAST_SEEDS = 4;
  private static final long SEEDS = Long.getLong("cluster.seeds", 60);

  @Test
  void shouldLoseNoAcknowledgedWrite() {
    assertThat(completedImports(1, FAST_SEEDS, Bug.NONE)).isGreaterThan(FAST_SEEDS);
  }

  @Test
  @Tag("long")
  void moreRandomRunsShouldLoseNoAcknowledgedWrite() {
    assertThat(completedImports(FAST_SEEDS + 1, SEEDS, Bug.NONE)).isPositive();
  }

  @ParameterizedTest
  @Tag("long")
  @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NONE")
  void shouldDetectAnInjectedImporterBug(Bug bug) {
    assertThatThrownBy(() -> completedImports(1, 60, bug)).hasMessageContaining("has lost writes");
  }

  private static long completedImports(long first, long last, Bug bug) {
    return LongStream.rangeClosed(first, last)
        .map(seed -> new SlotMoveSimulation(seed, bug).run())
        .sum();
  }
}
