package dev.millrace.engine.pipeline;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import dev.millrace.engine.pipeline.Slices.Task;
import dev.millrace.engine.pipeline.Slices.Turn;
import java.util.Arrays;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests which part of the executor's time a background task gets, on a simulated clock. */
class SlicesTest {
  private static final long MILLISECOND = 1_000_000;
  private static final long DURATION_NANOS = 20_000 * MILLISECOND;
  private static final Share HALF = Share.of(0.5);
  private static final Share SIXTEENTH = Share.of(1.0 / 16);

  private long now;
  private long begin;
  private long longestDelayNanos;
  private Slice masterStream = _ -> false;

  /** Work that never ends. */
  private final class Work implements Slice {
    final Share share;
    final long stepNanos;
    long nanos;

    Work(Share share) {
      this(share, STEP_NANOS);
    }

    Work(Share share, long stepNanos) {
      this.share = share;
      this.stepNanos = stepNanos;
    }

    @Override
    public boolean run(long nowMillis) {
      now += stepNanos;
      nanos += stepNanos;
      return true;
    }

    double part() {
      return (double) nanos / (double) (now - begin);
    }

    void assertGot(double fraction) {
      assertThat(part()).isCloseTo(fraction, within(fraction / 20));
    }
  }

  /** Runs an executor whose clients always have a round of this length waiting, or none if 0. */
  private void run(long roundNanos, Work... tasks) {
    Slices slices =
        new Slices(
            masterStream,
            Arrays.stream(tasks).map(work -> new Task(work, work.share)).toList(),
            () -> now);
    begin = now;
    long servedAt = now;
    while (now - begin < DURATION_NANOS) {
      boolean servesClients = slices.beginRound(now) == Turn.CLIENTS;
      if (servesClients) {
        longestDelayNanos = Math.max(longestDelayNanos, now - servedAt);
        now += roundNanos;
        servedAt = now;
      }
      slices.run(() -> 0);
      slices.endRound(now, servesClients ? roundNanos : 0);
      now += roundNanos == 0 ? slices.pauseNanos() : 0;
    }
  }

  @ParameterizedTest
  @ValueSource(longs = {10_000, 200_000, 3 * MILLISECOND, 50 * MILLISECOND})
  void eachTaskShouldGetItsShareHoweverLongTheRoundsAre(long roundNanos) {
    Work awaited = new Work(HALF);
    Work routine = new Work(SIXTEENTH);
    run(roundNanos, awaited, routine);
    awaited.assertGot(0.5);
    routine.assertGot(1.0 / 16);
  }

  @Test
  void shortRoundsShouldWaitForOneStepAtMost() {
    run(50_000, new Work(HALF));
    assertThat(longestDelayNanos).isEqualTo(Slice.STEP_NANOS);
  }

  @ParameterizedTest
  @ValueSource(longs = {80 * MILLISECOND, 2000 * MILLISECOND})
  void owedTimeShouldDelayRequestsBy100MillisecondsAtMost(long roundNanos) {
    masterStream = new Work(HALF, 500_000);
    run(roundNanos, new Work(HALF), new Work(Share.firm(0.5)));
    assertThat(longestDelayNanos).isBetween(50 * MILLISECOND, Slices.DELAY_NANOS_MAX);
  }

  @Test
  void tasksWhoseStepsOverrunShouldNotKeepEachOtherOwed() {
    Work expiry = new Work(Share.firm(0.5), 3 * MILLISECOND);
    Work snapshot = new Work(HALF, 3 * MILLISECOND);

    run(300_000, expiry, snapshot);

    // At least one round of 0.3 ms for each pair of steps, not one in 100 ms.
    assertThat(1 - expiry.part() - snapshot.part()).isGreaterThan(0.04);
  }

  @Test
  void sharesShouldShrinkAboveTwoThirdsExceptTheFirmOnes() {
    Work firm = new Work(Share.firm(0.25));
    Work large = new Work(HALF);
    Work small = new Work(Share.of(0.25));
    run(3 * MILLISECOND, firm, large, small);
    firm.assertGot(0.25);
    large.assertGot((2.0 / 3 - 0.25) * 2 / 3);
    small.assertGot((2.0 / 3 - 0.25) / 3);
  }

  @Test
  void firmSharesShouldStarveNeitherClientsNorOtherTasks() {
    Work eviction = new Work(Share.firm(0.5));
    Work defrag = new Work(Share.firm(0.75));
    Work snapshot = new Work(HALF);
    run(3 * MILLISECOND, eviction, defrag, snapshot);
    assertThat(eviction.part() + defrag.part() + snapshot.part()).isCloseTo(0.9, within(0.01));
    assertThat(snapshot.part()).isGreaterThan(0.04);
  }

  @ParameterizedTest
  @ValueSource(longs = {500_000, 20 * MILLISECOND})
  void theMastersStreamShouldCountAsClients(long turnNanos) {
    masterStream = new Work(HALF, turnNanos);
    Work awaited = new Work(HALF);
    Work routine = new Work(SIXTEENTH);
    run(0, awaited, routine);
    awaited.assertGot(0.5);
    routine.assertGot(1.0 / 16);
  }

  @Test
  void theMastersStreamShouldGetAsMuchTimeAsClients() {
    Work stream = new Work(HALF, 500_000);
    masterStream = stream;
    run(10 * MILLISECOND, new Work(HALF));
    stream.assertGot(0.25);
  }

  @Test
  void theMastersStreamAndATaskShouldShareWhatTheLimitLeaves() {
    Work stream = new Work(HALF, 500_000);
    masterStream = stream;
    Work awaited = new Work(HALF);
    run(100 * MILLISECOND, awaited);
    assertThat(stream.part()).isGreaterThan(0.2);
    assertThat(awaited.part()).isGreaterThan(0.2);
  }

  @Test
  void anIdleServerShouldWorkAtFullSpeedWhateverTheShare() {
    Work routine = new Work(SIXTEENTH);
    run(0, routine);
    routine.assertGot(2.0 / 3);
  }

  @Test
  void aShareFromADirectiveShouldAlsoLimitAnIdleServer() {
    Work defrag =
        new Work(
            new Share() {
              @Override
              public double fraction() {
                return 0.01;
              }

              @Override
              public boolean limitsIdleServer() {
                return true;
              }
            });
    run(0, defrag);
    defrag.assertGot(0.01);
  }
}
