package dev.millrace.engine.memory;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/**
 * Tests the pool of idle off-heap memory regions: it must reuse them, and its size must be bounded.
 */
class SpareRegionsTest {
  private static final long MIB = 1 << 20;

  private final long mappedBefore = Pages.mappedBytes();

  @Test
  void aReturnedRegionShouldBeReusedForASimilarSize() {
    try (SpareRegions spares = new SpareRegions()) {
      Region region = spares.take(300_000);
      assertThat(region.bytes()).isGreaterThanOrEqualTo(300_000);
      spares.release(region);
      try (Region small = spares.take(1_000);
          Region large = spares.take(2 * MIB)) {
        assertThat(small).isNotSameAs(region);
        assertThat(large).isNotSameAs(region);
      }
      assertThat(spares.take(262_200)).isSameAs(region);
      region.close();
    }
    assertThat(Pages.mappedBytes()).isEqualTo(mappedBefore);
  }

  @Test
  void l7_thePoolShouldNeverExceedSixteenMegabytes() {
    SplittableRandom random = new SplittableRandom(5);
    try (SpareRegions spares = new SpareRegions()) {
      for (int round = 0; round < 50; round++) {
        ArrayDeque<Region> used = new ArrayDeque<>();
        for (int i = random.nextInt(40); i >= 0; i--) {
          long bytes = 128 * 1024 + random.nextLong(random.nextInt(9) == 0 ? 40 * MIB : MIB);
          Region region = spares.take(bytes);
          assertThat(region.bytes()).isBetween(bytes, 4 * bytes);
          used.add(region);
        }
        used.forEach(spares::release);
        assertThat(Pages.mappedBytes() - mappedBefore).isLessThanOrEqualTo(16 * MIB);
      }
    }
    assertThat(Pages.mappedBytes()).isEqualTo(mappedBefore);
  }
}
