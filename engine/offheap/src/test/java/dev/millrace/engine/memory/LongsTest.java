package dev.millrace.engine.memory;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/** Tests that the off-heap list of longs keeps its values and leaks no memory. */
class LongsTest {
  private static final int NUMBERS = 1_000_000;

  @Test
  void shouldStoreAMillionNumbersOffHeapAndReleaseTheMemory() {
    long mapped = Pages.mappedBytes();
    try (Longs numbers = new Longs()) {
      for (long i = 0; i < NUMBERS; i++) {
        numbers.add(i * i);
      }
      assertThat(Pages.mappedBytes() - mapped).isGreaterThanOrEqualTo(8L * NUMBERS);
      numbers.set(7, -1);
      assertThat(numbers.get(7)).isEqualTo(-1);
      assertThat(numbers.get(NUMBERS - 1)).isEqualTo((NUMBERS - 1L) * (NUMBERS - 1L));
      numbers.truncate(3);
      numbers.add(5);
      assertThat(numbers.size()).isEqualTo(4);
      assertThat(numbers.get(3)).isEqualTo(5);
      numbers.clear();
      assertThat(numbers.size()).isZero();
      assertThat(Pages.mappedBytes()).isEqualTo(mapped);
    }
  }
}
