package dev.millrace.backlog;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.lmax.disruptor.AlertException;
import com.lmax.disruptor.BusySpinWaitStrategy;
import com.lmax.disruptor.RingBuffer;
import com.lmax.disruptor.TimeoutException;
import java.time.Duration;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class PaceTest {
  private static final long SECOND = 1_000_000_000L;

  private final RingBuffer<AtomicLong> ring =
      RingBuffer.createSingleProducer(AtomicLong::new, 16, new BusySpinWaitStrategy());
  private final Pace pace = new Pace(Environment.SYSTEM, ring.newBarrier());

  private void publish() {
    ring.publish(ring.next());
    pace.published();
  }

  /** Returns once a consumer sleeps in its wait for the first event. */
  private FutureTask<Long> sleepingConsumer() {
    FutureTask<Long> reached = new FutureTask<>(() -> pace.waitFor(0));
    Thread.ofPlatform().daemon().start(reached);
    await().pollInterval(Duration.ofMillis(1)).until(pace::isAsleep);
    return reached;
  }

  @Test
  void anEventShouldWakeAConsumerThatHasNoBatchingDelay() throws Exception {
    FutureTask<Long> reached = sleepingConsumer();
    publish();
    assertThat(reached.get()).isZero();
  }

  @Test
  void onlyARequestShouldEndTheBatchingDelayEarly() throws Exception {
    pace.napNanos(600 * SECOND);
    FutureTask<Long> reached = sleepingConsumer();

    publish();
    publish();
    assertThat(pace.isAsleep()).isTrue();

    pace.wakeUp();
    assertThat(reached.get()).isOne();
  }

  @Test
  void noWakeUpShouldBeLostAtTheEndOfABatchingDelay() throws Exception {
    pace.napNanos(20_000);
    int events = 2_000;
    Semaphore taken = new Semaphore(0);
    Thread.ofPlatform()
        .daemon()
        .start(
            new FutureTask<>(() -> {
              for (int i = 0; i < events; i++) {
                pace.waitFor(i);
                taken.release();
              }
              return events;
            }));
    for (int i = 0; i < events; i++) {
      publish();
      assertThat(taken.tryAcquire(30, TimeUnit.SECONDS)).isTrue();
    }
  }

  @Test
  void shouldNotSleepWhileEventsAreAvailable() throws Exception {
    pace.napNanos(60 * SECOND);
    ring.publish(ring.next());
    assertThat(pace.waitFor(0)).isZero();
  }

  @Test
  void shouldThrowImmediatelyWhenAlerted() throws Exception {
    pace.napNanos(60 * SECOND);
    pace.alert();
    assertThat(pace.isAlerted()).isTrue();
    assertThatThrownBy(() -> pace.waitFor(0)).isInstanceOf(AlertException.class);
    pace.clearAlert();
    FutureTask<Long> reached = sleepingConsumer();
    pace.alert();
    assertThatThrownBy(reached::get).hasCauseInstanceOf(AlertException.class);
  }

  @Test
  void aWaitShouldClearAnInterruptThatWouldCloseTheConsumersFiles() {
    pace.timeOutAfter(() -> 1000);
    Thread.currentThread().interrupt();
    assertThatThrownBy(() -> pace.waitFor(0)).isInstanceOf(TimeoutException.class);
    assertThat(Thread.interrupted()).isFalse();
  }

  @Test
  void shouldSkipTheBatchingDelayAfterAnIdleTimeout() throws Exception {
    pace.timeOutAfter(() -> 1000);
    assertThatThrownBy(() -> pace.waitFor(0)).isInstanceOf(TimeoutException.class);
    pace.napNanos(600 * SECOND);
    assertThatThrownBy(() -> pace.waitFor(0)).isInstanceOf(TimeoutException.class);

    ring.publish(ring.next());
    assertThat(pace.waitFor(0)).isZero();
  }

  @Test
  void shouldRefuseANegativeDelay() {
    assertThatThrownBy(() -> pace.napNanos(-1)).hasMessageContaining("cannot nap -1");
  }
}
