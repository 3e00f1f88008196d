package dev.millrace.bench.servers;

import java.io.IOException;
import java.util.concurrent.TimeUnit;

/** Converts the seconds that options give, and waits. */
public final class Time {
  /** A state that only polling shows. */
  public interface Condition {
    boolean holds() throws IOException;
  }

  private static final int SETTLE_MILLIS = 250;

  private Time() {}

  public static long nanos(double seconds) {
    return (long) (seconds * 1e9);
  }

  public static void sleep(double seconds) throws InterruptedException {
    TimeUnit.NANOSECONDS.sleep(nanos(seconds));
  }

  /** Lets a server recover from an operation that may have stalled it. */
  public static void settle() throws InterruptedException {
    Thread.sleep(SETTLE_MILLIS);
  }

  /** Polls until the condition holds, and returns the seconds that this took. */
  public static double await(String what, int pollMillis, double secondsMax, Condition condition)
      throws IOException, InterruptedException {
    long start = System.nanoTime();
    while (!condition.holds()) {
      if (System.nanoTime() - start > nanos(secondsMax)) {
        throw new IOException("timed out after " + secondsMax + " s while waiting for " + what);
      }
      Thread.sleep(pollMillis);
    }
    return (System.nanoTime() - start) / 1e9;
  }
}
