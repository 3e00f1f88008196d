package dev.millrace.engine.admin.info;

import dev.millrace.engine.pipeline.Periodic;
import java.util.List;
import java.util.function.LongSupplier;

/**
 * Computes per-second rates of counters, averaged over the last 16 samples of 100 ms each.
 *
 * <p>Owned by: executor thread.
 */
public final class Rates implements Periodic {
  private static final int SAMPLES = 16;
  private static final long SAMPLE_MILLIS = 100;

  private final List<LongSupplier> counters;
  private final long[][] perSecond;
  private final long[] last;
  private long lastMillis;
  private int next;

  /** Tracks the given counters. After a counter is reset, its new value becomes the baseline. */
  public Rates(LongSupplier... counters) {
    this.counters = List.of(counters);
    this.perSecond = new long[counters.length][SAMPLES];
    this.last = new long[counters.length];
  }

  @Override
  public void tick(long nowMillis) {
    long elapsed = nowMillis - lastMillis;
    if (lastMillis != 0 && elapsed <= 0) {
      return;
    }
    // On an idle server, several 100 ms sample intervals can pass between calls. Record the same
    // rate for each of them.
    int count = lastMillis == 0 ? 0 : Math.clamp(elapsed / SAMPLE_MILLIS, 1, SAMPLES);
    for (int i = 0; i < last.length; i++) {
      long now = counters.get(i).getAsLong();
      for (int sample = next; sample < next + count; sample++) {
        perSecond[i][sample % SAMPLES] = Math.max(0, now - last[i]) * 1000 / elapsed;
      }
      last[i] = now;
    }
    next = (next + count) % SAMPLES;
    lastMillis = nowMillis;
  }

  /**
   * Returns one counter's average increase per second.
   *
   * @param index the counter's position among the constructor's arguments
   */
  public long perSecond(int index) {
    long sum = 0;
    for (long sample : perSecond[index]) {
      sum += sample;
    }
    return sum / SAMPLES;
  }
}
