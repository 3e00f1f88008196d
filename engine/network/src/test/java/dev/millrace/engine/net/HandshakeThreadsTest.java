package dev.millrace.engine.net;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.net.HandshakeThreads.Progress;
import dev.millrace.engine.net.TlsEngines.Load;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests the scheduling of TLS handshakes under overload. */
@Timeout(60)
class HandshakeThreadsTest {
  @Test
  void shouldPrioritizeHandshakesInProgressAndThenTheNewestClients() {
    HandshakeThreads threads = new HandshakeThreads(1);
    Semaphore busy = new Semaphore(0);
    List<String> done = new CopyOnWriteArrayList<>();
    HandshakeThreads.Step running =
        threads.submit(Progress.UNANSWERED, _ -> busy.acquireUninterruptibly());
    threads.submit(Progress.UNANSWERED, _ -> done.add("old"));
    threads.submit(Progress.ANSWERED, _ -> done.add("begun"));
    HandshakeThreads.Step gone = threads.submit(Progress.UNANSWERED, _ -> done.add("gone"));
    threads.submit(Progress.UNANSWERED, _ -> done.add("new"));

    assertThat(gone.cancel()).isTrue();
    assertThat(running.cancel()).isFalse();
    busy.release();
    threads.stop();

    assertThat(done).containsExactly("begun", "new", "old");
  }

  @Test
  void shouldReportOverloadUntilALongQueueDrains() {
    HandshakeThreads threads = new HandshakeThreads(1);
    Semaphore busy = new Semaphore(0);
    List<Load> seen = new CopyOnWriteArrayList<>();
    threads.submit(Progress.UNANSWERED, _ -> busy.acquireUninterruptibly());
    for (int i = 0; i <= HandshakeThreads.STORM_STEPS; i++) {
      threads.submit(Progress.UNANSWERED, _ -> seen.add(threads.load()));
    }
    busy.release();
    threads.stop();

    assertThat(seen.removeLast()).isEqualTo(Load.NORMAL);
    assertThat(seen).hasSize(HandshakeThreads.STORM_STEPS).containsOnly(Load.STORM);
  }

  @Test
  void aSlowClientResponseShouldTemporarilyExtendTheHandshakeTimeout() {
    long second = TimeUnit.SECONDS.toNanos(1);
    PeerTimeLimit limit = new PeerTimeLimit(0);
    limit.progressed(second, 4 * second);
    assertThat(limit.nanos(5 * second)).isEqualTo(10 * second);
    limit.progressed(3 * second, 6 * second);
    assertThat(limit.nanos(15 * second)).isEqualTo(120 * second);
    assertThat(limit.nanos(16 * second)).isEqualTo(10 * second);
  }

  @Test
  void onlyTimeSpentWaitingForThePeerShouldCountTowardsTheTimeout() {
    PeerClock clock = new PeerClock(-10);
    clock.stop(-7);
    assertThat(clock.waitedNanos(1000)).isEqualTo(3);
    clock.start(2000);
    assertThat(clock.waitedNanos(2004)).isEqualTo(7);
  }
}
