package dev.millrace.engine.changes;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class WritersFirstTest {
  private static final long SECOND = 1_000_000_000L;
  private static final long RETENTION_BYTES = 1 << 30;

  private double load = 1;
  private final WritersFirst writersFirst = new WritersFirst(() -> load, 2, 0);

  /**
   * Returns how long a reader must pause after 1 ms of reading. Tests call this once per simulated
   * second.
   */
  private long pause(int second, long offset, long lagBytes) {
    return writersFirst.pauseNanos(1_000_000, second * SECOND, offset, lagBytes, RETENTION_BYTES);
  }

  @Test
  void shouldThrottleReadersWhenWritersSaturateTheCpu() {
    assertThat(pause(1, 100 << 20, 10 << 20)).isEqualTo(64_000_000);
  }

  @Test
  void shouldNotThrottleWhileThereIsSpareCpu() {
    load = 0.7;
    assertThat(pause(1, 100 << 20, 10 << 20)).isZero();
  }

  @Test
  void shouldApplyHysteresisToTheLoadThreshold() {
    assertThat(pause(1, 100 << 20, 10 << 20)).isPositive();
    load = 0.75;
    assertThat(pause(2, 200 << 20, 10 << 20)).isPositive();
    load = 0.65;
    assertThat(pause(3, 300 << 20, 10 << 20)).isZero();
    load = 0.75;
    assertThat(pause(4, 400 << 20, 10 << 20)).isZero();
  }

  @Test
  void shouldNotThrottleReadersIfThereAreFewWrites() {
    assertThat(pause(1, 1000, 10 << 20)).isZero();
  }

  @Test
  void shouldNotThrottleAReaderThatLagsByHalfTheRetentionLimit() {
    assertThat(pause(1, 100 << 20, RETENTION_BYTES / 2)).isZero();
  }
}
