package dev.millrace.engine.pipeline;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.backlog.Environment;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Test;

class RequestRingTest {
  private final RequestRing ring = new RequestRing(Environment.SYSTEM, 8);
  private final List<String> ran = new ArrayList<>();

  @Test
  void shouldDeferNestedTasksToTheNextLoopIteration() {
    ring.submit(() -> {
      ran.add("first piece");
      ring.submit(() -> ran.add("second piece"));
    });
    ring.submit(() -> ran.add("another task"));

    ring.runControl();
    assertThat(ran).containsExactly("first piece", "another task");

    ring.runControl();
    assertThat(ran).endsWith("second piece");
  }

  @Test
  void noConnectShouldWaitForTheExecutorsOwnDeadline() throws InterruptedException {
    int connects = 60;
    Semaphore handled = new Semaphore(0);
    Thread executor =
        Thread.ofPlatform()
            .daemon()
            .start(() -> {
              while (ran.size() < connects) {
                ring.await(System.nanoTime() + TimeUnit.HOURS.toNanos(1), true);
                ring.runControl();
              }
            });
    SplittableRandom random = new SplittableRandom(1);

    for (int i = 0; i < connects; i++) {
      LockSupport.parkNanos(random.nextLong(3 * RequestRing.CONNECTION_POLL_NANOS / 2));
      ring.submitConnection(() -> {
        ran.add("connect");
        handled.release();
      });
      assertThat(handled.tryAcquire(1, TimeUnit.MINUTES)).isTrue();
    }
    executor.join();
  }
}
