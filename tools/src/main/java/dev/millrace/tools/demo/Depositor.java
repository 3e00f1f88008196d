package dev.millrace.tools.demo;

import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import org.HdrHistogram.Histogram;

/**
 * A client that makes sequential deposits into its own accounts and records the acknowledged ones.
 *
 * <p>Owned by: its own thread. The creating thread calls {@link #newHistogram} and {@link #stop},
 * and then reads the results.
 */
final class Depositor {
  private static final long LATENCY_NANOS_MAX = TimeUnit.SECONDS.toNanos(120);

  private final Accounts accounts;
  private final SplittableRandom random;
  private final int first;
  private final long[] acknowledged;
  private final Thread thread;
  private volatile Histogram latencies = new Histogram(LATENCY_NANOS_MAX, 3);
  private volatile boolean stopping;
  private long deposits;

  /**
   * Starts a client that deposits into a range of accounts.
   *
   * @param first the first account in the range
   * @param count the number of accounts in the range
   */
  Depositor(Accounts accounts, int first, int count, SplittableRandom random) {
    this.accounts = accounts;
    this.first = first;
    this.acknowledged = new long[count];
    this.random = random;
    this.thread = Thread.ofPlatform().name("depositor").daemon(true).start(this::run);
  }

  /** Switches to a new latency histogram and returns it. */
  Histogram newHistogram() {
    Histogram next = new Histogram(LATENCY_NANOS_MAX, 3);
    latencies = next;
    return next;
  }

  private void run() {
    try {
      while (!stopping) {
        Histogram into = latencies;
        int chosen = random.nextInt(acknowledged.length);
        long began = System.nanoTime();
        long balance = accounts.deposit(first + chosen);
        into.recordValue(Math.min(System.nanoTime() - began, LATENCY_NANOS_MAX));
        if (accounts.isAcknowledged(first + chosen)) {
          acknowledged[chosen] = balance;
          deposits++;
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** The number of deposits that a replica acknowledged. */
  long deposits() {
    return deposits;
  }

  /** The number of acknowledged deposits that are missing. */
  long lost() throws InterruptedException {
    long lost = 0;
    for (int i = 0; i < acknowledged.length; i++) {
      lost += Math.max(0, acknowledged[i] - accounts.balanceOf(first + i));
    }
    return lost;
  }

  /** Stops the client after its current deposit. */
  void stop() throws InterruptedException {
    stopping = true;
    // Interrupt the thread too, because it may be waiting for a node that never recovers.
    thread.interrupt();
    thread.join();
  }
}
