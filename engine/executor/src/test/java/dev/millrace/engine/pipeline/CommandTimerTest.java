package dev.millrace.engine.pipeline;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class CommandTimerTest {
  private long nowNanos;
  private int readings;
  private final CommandTimer timer =
      new CommandTimer(() -> {
        readings++;
        return nowNanos;
      });
  private long lastEnd;

  private long reported(long nanos, boolean isShort) {
    long start = lastEnd;
    nowNanos += nanos;
    lastEnd = timer.end(start, isShort);
    return lastEnd - start;
  }

  @Test
  void shortCommandsShouldAddUpToTheirTimeWithFewClockReadings() {
    SplittableRandom random = new SplittableRandom(1);
    for (int i = 0; i < 100 * CommandTimer.SAMPLE_EVERY; i++) {
      assertThat(reported(random.nextInt(100, 300), true)).isNotNegative();
    }
    assertThat(lastEnd).isBetween(nowNanos, nowNanos + 2000);
    assertThat(readings).isEqualTo(101);
    assertThat(reported(200, true)).isBetween(100L, 300L);
  }

  @Test
  void aSlowCommandShouldBeMeasuredAndNotInflateTheNextOnes() {
    for (int i = 0; i < 100; i++) {
      long _ = reported(200, true);
    }
    assertThat(reported(50_000_000, false)).isBetween(49_990_000L, 50_010_000L);
    assertThat(reported(200, true)).isBetween(100L, 300L);
  }
}
