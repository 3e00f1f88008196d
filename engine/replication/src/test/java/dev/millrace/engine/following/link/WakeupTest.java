package dev.millrace.engine.following.link;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.backlog.Environment;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests that {@link Wakeup} loses no signal. A lost signal shows up as a test timeout. */
@Timeout(30)
class WakeupTest {
  private static final long FOR_EVER_MILLIS = 3_600_000;

  private final Wakeup wakeup = new Wakeup(Environment.SYSTEM);

  @Test
  void shouldKeepASignalSentWhileTheThreadIsNotWaiting() throws InterruptedException {
    assertThat(wakeup.await(0)).isFalse();
    wakeup.signal();
    wakeup.signal();
    // Consume the thread's park permit, as a contended lock might. The signal must still be
    // delivered.
    LockSupport.parkNanos(1);

    assertThat(wakeup.await(FOR_EVER_MILLIS)).isTrue();
    assertThat(wakeup.await(1)).as("two signals count as one").isFalse();
  }

  @Test
  void shouldLoseNoSignalBetweenTwoThreads() throws InterruptedException {
    int rounds = 2000;
    Wakeup back = new Wakeup(Environment.SYSTEM);
    AtomicInteger answered = new AtomicInteger();
    Thread.ofPlatform()
        .daemon()
        .start(() -> {
          try {
            while (answered.get() < rounds && wakeup.await(FOR_EVER_MILLIS)) {
              answered.incrementAndGet();
              back.signal();
            }
          } catch (InterruptedException e) {
            throw new AssertionError(e);
          }
        });

    for (int round = 1; round <= rounds; round++) {
      wakeup.signal();
      assertThat(back.await(FOR_EVER_MILLIS)).isTrue();
      assertThat(answered).hasValue(round);
    }
  }

  @Test
  void getackShouldBeAnsweredAfterEarlierWritesAreApplied() {
    ReplicaProgress progress = new ReplicaProgress(() -> false);
    assertThat(progress.applied(10)).isFalse();

    progress.requestAck();

    assertThat(progress.applied(20)).isTrue();
    assertThat(progress.applied(30)).isFalse();
  }
}
