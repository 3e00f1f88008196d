package dev.millrace.engine.warmup;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SpareTimeTest {
  private static final long MILLISECOND = TimeUnit.MILLISECONDS.toNanos(1);
  private static final long MINUTE = TimeUnit.MINUTES.toNanos(1);

  /** A round takes a millisecond on one core, and causes some work for the JIT compiler. */
  private static final class Model implements SpareTime.Meter {
    final double cores;
    final SpareTime time;
    double othersLoad;
    long now;
    long usedNanos;
    private long reportedNanos;
    private long lastOwnNanos;
    private long loadedAt;

    Model(double cores) {
      this.cores = cores;
      this.time = new SpareTime(this, 0);
    }

    /** Returns the average number of cores that the rehearsal has used. */
    double run(long nanos, long compilerNanosPerRound) {
      long usedBefore = usedNanos;
      for (long end = now + nanos; now < end; ) {
        long pause = time.pauseNanos(now);
        if (pause == 0) {
          now += MILLISECOND;
          usedNanos += MILLISECOND + compilerNanosPerRound;
          pause = time.roundEnded(now);
        }
        now += pause;
      }
      return (double) (usedNanos - usedBefore) / (double) nanos;
    }

    @Override
    public double cores() {
      return cores;
    }

    @Override
    public long ownNanos() {
      lastOwnNanos = usedNanos - reportedNanos;
      reportedNanos = usedNanos;
      return lastOwnNanos;
    }

    @Override
    public double load() {
      double own = (double) lastOwnNanos / (double) (now - loadedAt) / cores;
      loadedAt = now;
      return othersLoad + own;
    }
  }

  @ParameterizedTest
  @CsvSource({"1, 1", "2, 0", "2, 3", "64, 1"})
  void shouldUseJustUnderAQuarterOfACore(double cores, long compilerMillis) {
    assertThat(new Model(cores).run(MINUTE, compilerMillis * MILLISECOND)).isBetween(0.225, 0.25);
  }

  @Test
  void shouldYieldToABusyMachineForGoodAndNotMakeUpForItAfterwards() {
    Model model = new Model(2);
    model.othersLoad = 0.8;
    assertThat(model.run(60 * MINUTE, 0)).isLessThan(0.0001);
    assertThat(model.time.isLacking()).isTrue();

    model.othersLoad = 0.3;
    assertThat(model.run(MINUTE, 0)).isBetween(0.2, 0.25);
    assertThat(model.time.isLacking()).isFalse();
  }
}
