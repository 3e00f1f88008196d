package dev.millrace.engine.admin.info;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class RatesTest {
  private long counter;
  private long nowMillis = 1_700_000_000_000L;
  private final Rates rates = new Rates(() -> counter);

  private void tickAfter(long millis, long growth) {
    nowMillis += millis;
    counter += growth;
    rates.tick(nowMillis);
  }

  @Test
  void shouldAverageOverAFixedWindowRegardlessOfTickFrequency() {
    for (int i = 0; i < 20; i++) {
      tickAfter(100, 160);
    }
    assertThat(rates.perSecond(0)).isEqualTo(1600);

    tickAfter(1000, 0);
    assertThat(rates.perSecond(0)).isEqualTo(600);
    tickAfter(1000, 0);
    assertThat(rates.perSecond(0)).isZero();
  }
}
