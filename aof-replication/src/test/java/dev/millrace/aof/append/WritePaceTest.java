package dev.millrace.aof.append;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import java.util.function.IntToDoubleFunction;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs a writer that offers 20 segments per second against models of a disk. */
class WritePaceTest {
  private static final double OFFERED_PER_MILLI = 0.02;
  private static final int WRITES_PER_MILLI = 4;

  private final WritePace pace = new WritePace();
  private double lag;
  private double lagMax;

  /** Returns the segments written in each second, given those that the disk takes in it. */
  private double[] run(int seconds, IntToDoubleFunction disk) {
    double[] written = new double[seconds];
    double write = OFFERED_PER_MILLI / WRITES_PER_MILLI;
    for (int millis = 0; millis < seconds * 1000; millis++) {
      lag = Math.max(0, lag - disk.applyAsDouble(millis / 1000) / 1000);
      for (int i = 0; i < WRITES_PER_MILLI && pace.allowsWrite(lag, millis * 1_000_000L); i++) {
        pace.wrote(write);
        lag += write;
        written[millis / 1000] += write;
      }
      lagMax = Math.max(lagMax, lag);
    }
    return written;
  }

  @Test
  void theRateShouldFallWithEveryFurtherLag() {
    for (double at = WritePace.FREE_SEGMENTS; at < WritePace.LAG_SEGMENTS_MAX; at += 0.25) {
      assertThat(WritePace.segmentsPerSecond(at + 0.25))
          .isLessThan(WritePace.segmentsPerSecond(at));
    }
  }

  @Test
  void aBurstOfSixteenSegmentsShouldNotBeSlowedOnAFastDisk() {
    assertThat(run(1, _ -> 8)[0]).isGreaterThan(19.9);
  }

  @ParameterizedTest
  @ValueSource(doubles = {0.2, 1, 8})
  void writersShouldSettleAtTheRateOfTheDisk(double diskRate) {
    assertThat(run(120, _ -> diskRate)[119]).isBetween(0.95 * diskRate, 1.05 * diskRate);
  }

  @Test
  void writersShouldKeepHalfTheirRateThroughAnFsyncOfFiveSeconds() {
    double[] written = run(80, second -> second >= 60 && second < 65 ? 0 : 0.7);

    assertThat(Arrays.stream(written).min().orElseThrow()).isGreaterThan(0.35);
  }

  @Test
  void writersShouldKeepAThirdOfTheirRateThroughAnFsyncOfFifteenSeconds() {
    double[] written = run(90, second -> second >= 60 && second < 75 ? 0 : 1);
    assertThat(Arrays.stream(written).min().orElseThrow()).isGreaterThan(0.33);
  }

  @Test
  void l7_aDiskThatHangsShouldStopWritersAtTheLimit() {
    assertThat(run(600, _ -> 0)[599]).isZero();
    assertThat(lagMax).isLessThan(WritePace.LAG_SEGMENTS_MAX + OFFERED_PER_MILLI);
  }
}
