package dev.millrace.engine.replication.forecast;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class WriteRateTest {
  private final WriteRate rate = new WriteRate();
  private long offset = 1L << 40;
  private long nowMillis = 1_000_000;

  private double after(int seconds, long bytesPerSecond) {
    rate.sample(offset, nowMillis);
    for (int tick = 0; tick < seconds * 10; tick++) {
      offset += bytesPerSecond / 10;
      nowMillis += 100;
      rate.sample(offset, nowMillis);
    }
    return rate.bytesPerSecond(offset, nowMillis);
  }

  @Test
  void theRateShouldRiseQuicklyAndDecayWithinAMinute() {
    assertThat(after(0, 0)).isZero();
    assertThat(after(2, 100)).isEqualTo(100);
    assertThat(after(200, 100)).isEqualTo(100);
    assertThat(after(5, 12_000)).isEqualTo(12_000);
    assertThat(after(55, 0)).isEqualTo(1_000);
    assertThat(after(5, 0)).isZero();
  }
}
