package dev.millrace.engine.pipeline;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** Tests how often periodic work wakes the executor, using a fake clock. */
class TicksTest {
  // The clock overflows during the test, as System.nanoTime may.
  private long now = Long.MAX_VALUE - TimeUnit.SECONDS.toNanos(5);
  private boolean hasTimers;
  private int count;
  private final Ticks ticks = new Ticks(List.of(_ -> count++), () -> hasTimers);

  TicksTest() {
    ticks.start(now);
  }

  /** Counts the ticks in the given period. A request interval of 0 means no requests. */
  private int ticksIn(int seconds, int requestEveryMillis) {
    count = 0;
    for (int millis = 1; millis <= seconds * 1000; millis++) {
      now += TimeUnit.MILLISECONDS.toNanos(1);
      if (requestEveryMillis > 0 && millis % requestEveryMillis == 0) {
        ticks.active(now);
      }
      if (ticks.isDue(now)) {
        ticks.run(now, () -> 0);
      }
    }
    return count;
  }

  @Test
  void aServerWithRequestsShouldTickTenTimesASecond() {
    assertThat(ticksIn(10, 1)).isEqualTo(100);
    assertThat(ticksIn(10, 250)).isEqualTo(100);
  }

  @Test
  void anIdleServerShouldSlowToOneTickPerSecond() {
    assertThat(ticksIn(1, 0)).isEqualTo(3);
    assertThat(ticksIn(10, 0)).isEqualTo(10);
  }

  @Test
  void anIdleServerWithTimersShouldTickTenTimesASecond() {
    hasTimers = true;

    assertThat(ticksIn(10, 0)).isEqualTo(100);
  }

  @Test
  void aRequestShouldRestoreTheNormalTickRate() {
    ticksIn(10, 0);
    now = ticks.dueNanos() - Ticks.IDLE_PERIOD_NANOS / 2;

    ticks.active(now);

    assertThat(ticks.dueNanos() - now).isEqualTo(Ticks.PERIOD_NANOS);
  }
}
