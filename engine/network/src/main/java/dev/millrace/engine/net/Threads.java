package dev.millrace.engine.net;

import dev.millrace.backlog.Environment;
import java.util.concurrent.TimeUnit;

/** Helper for joining the network threads at shutdown. */
final class Threads {
  private Threads() {}

  /**
   * Joins a thread and returns whether it ended in time. The wait is uninterruptible, because the
   * caller then frees memory and descriptors that the thread uses. The interrupt flag is preserved.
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
