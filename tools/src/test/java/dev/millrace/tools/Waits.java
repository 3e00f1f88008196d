package dev.millrace.tools;

import java.util.concurrent.TimeUnit;
import org.awaitility.core.ThrowingRunnable;

/** Helpers that wait for a condition, with a timeout long enough for a busy machine. */
public final class Waits {
  private Waits() {}

  /** Repeats the assertion until it holds. Any exception counts as "not yet". */
  public static void until(String what, ThrowingRunnable assertion) {
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(120);
    while (true) {
      try {
        assertion.run();
        return;
      } catch (Throwable notYet) {
        if (System.nanoTime() > deadline) {
          throw new AssertionError("Timed out waiting until " + what + ": " + notYet, notYet);
        }
        pause(400);
      }
    }
  }

  public static void pause(long millis) {
    try {
      Thread.sleep(millis);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted", e);
    }
  }
}
