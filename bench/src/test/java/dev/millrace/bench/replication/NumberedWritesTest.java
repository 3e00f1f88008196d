package dev.millrace.bench.replication;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import java.util.LongSummaryStatistics;
import org.junit.jupiter.api.Test;

class NumberedWritesTest {
  private static final int KEYS = 7;
  private static final int PIPELINES = 3;
  private static final int ACKNOWLEDGED = PIPELINES * NumberedWrites.PIPELINE;

  @Test
  void shouldCountLostWritesAtEveryCrashPoint() {
    NumberedWrites writes = new NumberedWrites(0, KEYS, 100);
    for (int i = 0; i < PIPELINES; i++) {
      writes.acknowledge(1000L * i);
    }
    long[] stored = new long[KEYS];
    Arrays.fill(stored, -1);
    // The server may also have kept writes that it never acknowledged.
    for (int kept = 0; kept < ACKNOWLEDGED + NumberedWrites.PIPELINE; kept++) {
      LongSummaryStatistics lost = writes.lost(stored);
      assertThat(lost.getCount()).isEqualTo(Math.max(0, ACKNOWLEDGED - kept));
      if (kept < ACKNOWLEDGED) {
        assertThat(lost.getMin()).isEqualTo(1000L * (kept / NumberedWrites.PIPELINE));
        assertThat(lost.getMax()).isEqualTo(1000L * (PIPELINES - 1));
      }
      stored[kept % KEYS] = kept;
    }
  }
}
