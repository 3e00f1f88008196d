package dev.millrace.engine.warmup;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class WarmUpPaceTest {

  private static long millisFor(int rounds, double load) {
    WarmUpPace pace = new WarmUpPace(() -> load);
    long now = 0;
    for (int round = 0; round < rounds; round++) {
      now += pace.pauseMillis(now);
    }
    return now;
  }

  @Test
  void shouldNotPauseIfTheMachineIsIdleOrItsLoadUnknown() {
    assertThat(millisFor(4200, 0.3)).isZero();
    assertThat(millisFor(4200, -1)).isZero();
  }

  @Test
  void shouldNotRunItsFirstRoundInAPeak() {
    assertThat(new WarmUpPace(() -> 1).pauseMillis(0)).isEqualTo(WarmUpPace.PEAK_PAUSE_MILLIS);
  }

  @Test
  void shouldWaitOutAPeakButEndUnderAFullLoadThatLasts() {
    assertThat(millisFor(50, 1)).isGreaterThan(90_000);
    assertThat(millisFor(4200, 1)).isLessThan(600_000);
  }
}
