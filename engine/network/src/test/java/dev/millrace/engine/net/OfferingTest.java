package dev.millrace.engine.net;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.backlog.SystemEnvironment;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/**
 * Tests how an event loop chooses where to wake the executor: on the loop's own CPU core, or on
 * another core. Uses a fake clock.
 */
class OfferingTest {
  private static final long MICROS = 1000;
  private static final long QUICK_RUN_NANOS = 10 * MICROS;
  private static final long RARELY = 50_000 * MICROS;
  private static final int REQUESTS = 100_000;

  // The clock overflows during the test, as System.nanoTime may.
  private long now = Long.MAX_VALUE - 1_000_000 * MICROS;
  private long sameCoreNanos = QUICK_RUN_NANOS;
  private long pollNanos;
  private boolean mayShareCore = true;
  private int sameCoreRuns;
  private int yields;
  private int wakeUpsElsewhere;

  private final Offering offering =
      new Offering(
          new SystemEnvironment() {
            @Override
            public long nanoTime() {
              return now;
            }

            @Override
            public void yieldCore() {
              yields++;
              now += sameCoreNanos;
            }
          },
          new Sink(),
          () -> pollNanos,
          () -> mayShareCore);

  private final class Sink implements RequestSink {
    @Override
    public void offered() {
      wakeUpsElsewhere++;
    }

    @Override
    public boolean offeredOnThisCore() {
      sameCoreRuns++;
      return true;
    }

    @Override
    public void expectMore(long untilNanos) {
      assertThat(untilNanos - now).isEqualTo(pollNanos);
    }

    @Override
    public boolean offer(RequestBatch batch) {
      throw new AssertionError("batches are only counted here");
    }

    @Override
    public boolean connected(Connection connection) {
      throw new AssertionError("there are no connections");
    }

    @Override
    public boolean disconnected(Connection connection) {
      throw new AssertionError("there are no connections");
    }
  }

  /**
   * Simulates unpipelined requests that arrive 100 µs apart.
   *
   * @param clientIntervalNanos the time between two requests from the same client
   */
  private void serve(int requests, long clientIntervalNanos) {
    for (int i = 0; i < requests; i++) {
      now += 100 * MICROS;
      offering.offered(1, 100, clientIntervalNanos, now);
      offering.wakeExecutor();
      offering.replied();
    }
  }

  @Test
  void underLightLoadTheExecutorShouldRunOnTheSameCoreAsTheEventLoop() {
    serve(REQUESTS, RARELY);

    assertThat(sameCoreRuns).isEqualTo(REQUESTS);
    assertThat(wakeUpsElsewhere).isZero();
    assertThat(offering.staysAwake()).isFalse();
  }

  @Test
  void shouldWakeTheExecutorOnceForSimultaneousRequests() {
    for (int client = 0; client < 20; client++) {
      offering.offered(1, 100, RARELY, now);
    }
    assertThat(offering.staysAwake()).isTrue();
    offering.wakeExecutor();
    offering.wakeExecutor();

    assertThat(sameCoreRuns + wakeUpsElsewhere).isOne();
  }

  @Test
  void largeBatchesShouldTemporarilyMoveExecutionToAnotherCore() {
    offering.offered(Offering.COMMANDS_ON_THIS_CORE + 1, 100, RARELY, now);
    offering.wakeExecutor();
    serve(1, RARELY);
    now += Offering.AFTER_LARGE_POLL_NANOS;
    offering.offered(1, 1 << 20, RARELY, now);
    offering.offered(1, 100, RARELY, now);
    offering.wakeExecutor();
    serve(1, RARELY);
    assertThat(sameCoreRuns).isZero();

    now += Offering.AFTER_LARGE_POLL_NANOS;
    serve(1, RARELY);
    assertThat(sameCoreRuns).isOne();
  }

  @Test
  void shouldUseAnotherCoreWhenCoreSharingIsDisabled() {
    mayShareCore = false;
    serve(10, RARELY);

    assertThat(sameCoreRuns).isZero();
    assertThat(wakeUpsElsewhere).isEqualTo(10);
  }

  @Test
  void underCpuContentionTheEventLoopShouldTemporarilyStopYielding() {
    long start = now;
    sameCoreNanos = 3000 * MICROS;
    serve(REQUESTS, RARELY);
    assertThat(sameCoreRuns).isEqualTo(REQUESTS);
    assertThat(yields * sameCoreNanos).isLessThan((now - start) / 100);

    sameCoreNanos = QUICK_RUN_NANOS;
    now += TimeUnit.SECONDS.toNanos(1);
    yields = 0;
    serve(100, RARELY);
    assertThat(yields).isEqualTo(100);
  }

  @Test
  void oneSlowCommandShouldNotStopTheEventLoopFromYielding() {
    sameCoreNanos = TimeUnit.SECONDS.toNanos(5);
    serve(1, RARELY);
    sameCoreNanos = QUICK_RUN_NANOS;
    serve(1, RARELY);

    assertThat(yields).isEqualTo(2);
  }

  @Test
  void shouldRarelyBusyPollForAClientThatGainsLittle() {
    pollNanos = 200 * MICROS;
    serve(REQUESTS, 100 * MICROS);

    assertThat(sameCoreRuns).isGreaterThan(REQUESTS * 95 / 100);
  }

  @Test
  void busyPollingShouldFollowAChangeOfItsGain() {
    pollNanos = 200 * MICROS;
    for (long gainMicros : new long[] {5, 50, 5}) {
      sameCoreNanos = gainMicros * MICROS;
      serve(REQUESTS, 100 * MICROS);
      sameCoreRuns = 0;
      serve(10_000, 100 * MICROS);

      assertThat(sameCoreRuns < 500)
          .as("polls for a gain of %d µs", gainMicros)
          .isEqualTo(gainMicros == 50);
    }
  }

  @Test
  void theExecutorShouldBusyPollForASingleFastClient() {
    sameCoreNanos = 50 * MICROS;
    pollNanos = 200 * MICROS;
    serve(REQUESTS, 100 * MICROS);
    sameCoreRuns = 0;
    serve(100, 100 * MICROS);

    assertThat(sameCoreRuns).isZero();
    assertThat(offering.staysAwake()).isTrue();
  }

  @Test
  void shouldNotBusyPollForADeepPipelineOrALargeValue() {
    sameCoreNanos = 50 * MICROS;
    pollNanos = 200 * MICROS;
    serve(REQUESTS, 100 * MICROS);

    for (long[] commandsAndBytes : new long[][] {{128, 4000}, {1, 200_000}}) {
      now += 250 * MICROS;
      offering.offered((int) commandsAndBytes[0], commandsAndBytes[1], 100 * MICROS, now);
      offering.wakeExecutor();

      assertThat(offering.staysAwake()).isFalse();
    }
  }
}
