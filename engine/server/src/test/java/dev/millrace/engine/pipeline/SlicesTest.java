package dev.millrace.engine.pipeline;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.pipeline.Slice.Share;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests which part of the executor's time a background task gets, on a simulated clock. */
class SlicesTest {

  private static final long STEP_NANOS = 200_000;

  private long now;

  private final class Task implements Slice {
    final Share share;
    long nanos;

    Task(Share share) {
      this.share = share;
    }

    @Override
    public boolean run(long nowMillis) {
      now += STEP_NANOS;
      nanos += STEP_NANOS;
      return true;
    }

    @Override
    public Share share() {
      return share;
    }
  }

  private double partOfLast(long clientNanos, Task... tasks) {
    Slices slices = new Slices(List.of(tasks), () -> now);
    long begin = now;
    for (int round = 0; round < 1000; round++) {
      long start = now;
      now += clientNanos;
      long pause = slices.run(() -> 0);
      assertThat(pause).isPositive();
      slices.roundEnded(now - start, clientNanos);
      now += clientNanos == 0 ? pause : 0;
    }
    return (double) tasks[tasks.length - 1].nanos / (now - begin);
  }

  @Test
  void spareWorkShouldGetASmallButCertainPartBesideBusyClients() {
    assertThat(partOfLast(STEP_NANOS, new Task(Share.SPARE))).isBetween(0.05, 0.08);
    assertThat(partOfLast(STEP_NANOS, new Task(Share.STEP))).isEqualTo(0.5);
  }

  @Test
  void spareWorkShouldGiveWayToTheMastersStream() {
    assertThat(partOfLast(0, new Task(Share.EQUAL), new Task(Share.SPARE))).isBetween(0.05, 0.08);
  }

  @Test
  void spareWorkShouldRunAtFullSpeedOnAnIdleServer() {
    assertThat(partOfLast(0, new Task(Share.SPARE))).isEqualTo(partOfLast(0, new Task(Share.STEP)));
  }
}
