package dev.millrace.engine.persistence.rewrite;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class WritePeakTest {

  private final WritePeak peak = new WritePeak();

  @Test
  void aPeakShouldOutlastAShortLullButNotALongOne() {
    peak.sample(0, 0);
    peak.sample(10_000_000, 1000);

    peak.sample(10_000_000, 2000);
    assertThat(peak.bytesPerSecond()).isEqualTo(10_000_000);

    peak.sample(12_000_000, 1000 + WritePeak.LULL_MILLIS);
    assertThat(peak.bytesPerSecond()).isZero();
  }

  @Test
  void theOffsetOfALoadedAofShouldNotCountAsWrites() {
    peak.sample(1L << 40, 1000);

    assertThat(peak.bytesPerSecond()).isZero();
  }
}
