package dev.millrace.engine.cluster.state.simulated;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Concurrent imports under partitions, stalls and slow disks, in virtual time. */
class SlotMoveSimulationTest {
  private static final int FAST_SEEDS = 3;
  private static final long SEEDS = Long.getLong("cluster.seeds", 60);

  @Test
  void shouldLoseNoAcknowledgedWrite() {
    assertThat(completedImports(1, FAST_SEEDS, false)).isGreaterThan(FAST_SEEDS);
  }

  @Test
  @Tag("long")
  void shouldLoseNoAcknowledgedWriteWithTheRemainingSeeds() {
    assertThat(completedImports(FAST_SEEDS + 1, SEEDS, false)).isPositive();
  }

  @Test
  void shouldNotTakeAThirdMastersImportForTheConfirmationOfAFencedClaim() {
    assertThat(completedImports(138, 138, false)).isPositive();
  }

  @Test
  void shouldNoticeAWriteThatIgnoresThePause() {
    assertThatThrownBy(() -> completedImports(1, FAST_SEEDS, true))
        .hasMessageContaining("has lost writes");
  }

  private static long completedImports(long first, long last, boolean ignoresPause) {
    return LongStream.rangeClosed(first, last)
        .map(seed -> new SlotMoveSimulation(seed, ignoresPause).run())
        .sum();
  }
}
