package dev.millrace.bench.comparison;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class AxisTest {
  @Test
  void shouldChooseRoundTicks() {
    assertThat(Axis.linear(83).ticks()).containsExactly(0.0, 20.0, 40.0, 60.0, 80.0, 100.0);
    assertThat(Axis.logarithmic(40, 200).ticks()).containsExactly(20.0, 50.0, 100.0, 200.0);
    assertThat(Axis.logarithmic(40, 300_000).ticks()).containsExactly(1e1, 1e2, 1e3, 1e4, 1e5, 1e6);
  }

  @Test
  void shouldPositionValuesOnLogAndLinearScales() {
    assertThat(Axis.logarithmic(10, 1000).height(100)).isCloseTo(0.5, within(1e-9));
    assertThat(Axis.linear(100).height(10)).isCloseTo(0.1, within(1e-9));
  }

  @Test
  void shouldHandleAnEmptyValueRange() {
    assertThat(Axis.linear(0).height(0)).isZero();
    assertThat(Axis.logarithmic(100, 100).height(100)).isZero();
    assertThat(Axis.logarithmic(0, 0).height(0)).isZero();
  }

  @Test
  void shouldEncloseEveryValueWithFewTicks() {
    SplittableRandom random = new SplittableRandom(2026);
    for (int i = 0; i < 200; i++) {
      double smallest = Math.pow(10, random.nextDouble(4));
      double largest = smallest * Math.pow(10, random.nextDouble(4));
      for (Axis axis : new Axis[] {Axis.linear(largest), Axis.logarithmic(smallest, largest)}) {
        assertThat(axis.height(smallest)).isBetween(0.0, 1.0);
        assertThat(axis.height(largest)).isBetween(0.0, 1.0);
        assertThat(axis.ticks()).hasSizeBetween(2, 11);
      }
    }
  }
}
