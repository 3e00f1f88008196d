package dev.millrace.engine.net;

import dev.millrace.backlog.Environment;
import java.util.concurrent.TimeUnit;

/** Waits for the network's threads. */
final class Threads {
  private Threads() {}

  /**
   * Returns whether the thread ended in time. Waits uninterruptibly and restores the interrupt
   * flag, because the caller then frees memory and descriptors that the thread uses.
   */
  static boolean join(Environment environment, Thread thread, long seconds) {
    long deadline = environment.nanoTime() + TimeUnit.SECONDS.toNanos(seconds);
    boolean interrupted = false;
    while (thread.isAlive() && deadline - environment.nanoTime() > 0) {
      try {
        environment.join(thread, deadline - environment.nanoTime());
      } catch (InterruptedException e) {
        interrupted = true;
      }
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
    return !thread.isAlive();
  }
}
