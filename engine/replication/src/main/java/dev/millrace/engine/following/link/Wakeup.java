package dev.millrace.engine.following.link;

import dev.millrace.backlog.Environment;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * A lock-free wake-up for one thread that loses no signal: a signal sent while the thread is busy
 * ends its next wait. Multiple signals coalesce.
 *
 * <p>Threads: {@link #signal} any thread; {@link #await} always the same thread.
 */
final class Wakeup {
  private final Environment environment;
  // Remembers a signal until the next await(). LockSupport.unpark is not enough: the thread might
  // first block on an unrelated lock, which would consume the unpark permit.
  private final AtomicBoolean signalled = new AtomicBoolean();
  private volatile @Nullable Thread waiter;

  Wakeup(Environment environment) {
    this.environment = environment;
  }

  /** Ends the current wait, or the next one. */
  void signal() {
    if (!signalled.getAndSet(true)) {
      LockSupport.unpark(waiter);
    }
  }

  /** Waits for a signal; false when the time ran out first. */
  boolean await(long millis) throws InterruptedException {
    waiter = Thread.currentThread();
    long deadline = environment.nanoTime() + TimeUnit.MILLISECONDS.toNanos(millis);
    while (!signalled.getAndSet(false)) {
      long left = deadline - environment.nanoTime();
      if (left <= 0) {
        return false;
      }
      environment.parkNanos(left);
      if (Thread.interrupted()) {
        throw new InterruptedException();
      }
    }
    return true;
  }
}
