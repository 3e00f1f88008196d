package dev.millrace.backlog;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.lmax.disruptor.AlertException;
import com.lmax.disruptor.RingBuffer;
import com.lmax.disruptor.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class PaceTest {
  private static final long SECOND = 1_000_000_000L;

  private final AdaptiveWaitStrategy waiting = new AdaptiveWaitStrategy(Environment.SYSTEM);
  private final RingBuffer<AtomicLong> ring =
      RingBuffer.createSingleProducer(AtomicLong::new, 16, waiting);
  private final Pace pace = new Pace(Environment.SYSTEM, ring.newBarrier(), waiting);

  @Test
  @Tag("long")
  void newEventsShouldNotEndTheBatchingDelayEarly() throws Exception {
    pace.napNanos(SECOND / 5);
    AtomicLong tookNanos = new AtomicLong();
    AtomicLong reached = new AtomicLong(-1);
    Thread waiter =
        new Thread(() -> {
          try {
            long start = System.nanoTime();
            reached.set(pace.waitFor(0));
            tookNanos.set(System.nanoTime() - start);
            reached.set(pace.waitFor(2));
          } catch (AlertException | InterruptedException | TimeoutException e) {
            throw new IllegalStateException(e);
          }
        });
    waiter.start();
    await().until(() -> waiter.getState() == Thread.State.TIMED_WAITING);
    assertThat(waiting.sleepers()).isZero();
    ring.publish(0, ring.next(2));
    // Wait until the consumer thread blocks. Before that, it sleeps for the batching delay, takes
    // both events, and sleeps once more without finding a new event.
    await().until(() -> waiting.sleepers() == 1);
    assertThat(reached).hasValue(1);
    assertThat(tookNanos.get()).isGreaterThan(SECOND / 20);
    ring.publish(ring.next());
    waiter.join();
    assertThat(reached).hasValue(2);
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
    AtomicReference<Throwable> thrown = new AtomicReference<>();
    pace.napNanos(SECOND / 100);
    Thread waiter =
        new Thread(() -> {
          try {
            pace.waitFor(0);
          } catch (AlertException | InterruptedException | TimeoutException e) {
            thrown.set(e);
          }
        });
    waiter.start();
    await().until(() -> waiting.sleepers() == 1);
    pace.alert();
    waiter.join();
    assertThat(thrown.get()).isInstanceOf(AlertException.class);
  }

  @Test
  void shouldEndTheBatchingDelayOnRequest() throws Exception {
    pace.napNanos(60 * SECOND);
    AtomicLong reached = new AtomicLong(-1);
    Thread waiter =
        new Thread(() -> {
          try {
            reached.set(pace.waitFor(0));
          } catch (AlertException | InterruptedException | TimeoutException e) {
            throw new IllegalStateException(e);
          }
        });
    pace.wakeUp(); // no waiter yet
    waiter.start();
    await().until(() -> waiter.getState() == Thread.State.TIMED_WAITING);
    pace.wakeUp();
    // wakeUp() ends the consumer's batching delay. There is no event yet, so the consumer then
    // blocks.
    await().until(() -> waiting.sleepers() == 1);
    ring.publish(ring.next());
    waiter.join();
    assertThat(reached).hasValue(0);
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
