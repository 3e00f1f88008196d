package dev.millrace.engine.testing;

import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A client that sends INCR at a fixed rate, one at a time. Latency is measured from each write's
 * scheduled time to avoid coordinated omission, so a stall counts against every write that it
 * delays.
 *
 * <p>Owned by: its own thread; results are handed to the test by {@link #window} and {@link #stop}.
 */
public final class SteadyWriter implements AutoCloseable {
  private final RespClient client;
  private final String key;
  private final long periodNanos;
  private final Thread thread;
  private long[] latencies = new long[1024];
  private int measured;
  private volatile boolean stopping;
  private volatile long acknowledged;
  private volatile @Nullable RuntimeException failure;

  private SteadyWriter(int port, String key, int perSecond) {
    this.client = RespClient.connect(port);
    this.key = key;
    this.periodNanos = TimeUnit.SECONDS.toNanos(1) / perSecond;
    this.thread = Thread.ofPlatform().name("steady-writer").unstarted(this::run);
  }

  /** Begins to increment {@code key} this many times a second. */
  public static SteadyWriter start(int port, String key, int perSecond) {
    SteadyWriter writer = new SteadyWriter(port, key, perSecond);
    writer.thread.start();
    return writer;
  }

  private void run() {
    long due = System.nanoTime();
    try {
      while (!stopping) {
        Object reply = client.call("INCR", key);
        if (!(reply instanceof Long value) || value != acknowledged + 1) {
          throw new IllegalStateException(
              "INCR was answered with " + RespClient.render(reply) + " after " + acknowledged);
        }
        acknowledged = value;
        record(System.nanoTime() - due);
        due += periodNanos;
        long early = due - System.nanoTime();
        if (early > 0) {
          LockSupport.parkNanos(early);
        }
      }
    } catch (UncheckedIOException | IllegalStateException e) {
      failure = e;
    }
  }

  private synchronized void record(long nanos) {
    if (measured == latencies.length) {
      latencies = Arrays.copyOf(latencies, 2 * measured);
    }
    latencies[measured++] = nanos;
  }

  /** Returns the sorted latencies recorded since the previous call, and clears them. */
  public synchronized long[] window() {
    long[] sorted = Arrays.copyOf(latencies, measured);
    Arrays.sort(sorted);
    measured = 0;
    return sorted;
  }

  /**
   * Measures latency in consecutive time windows, and returns the p99 of each window. Measures at
   * least {@code windowsMin} windows, and then continues until {@code enough} returns true.
   */
  public List<Long> percentiles(long windowMillis, int windowsMin, BooleanSupplier enough)
      throws InterruptedException {
    List<Long> percentiles = new ArrayList<>();
    window();
    do {
      TimeUnit.MILLISECONDS.sleep(windowMillis);
      long[] sorted = window();
      if (sorted.length > 0) {
        percentiles.add(sorted[(int) (sorted.length * 0.99)]);
      }
    } while (percentiles.size() < windowsMin || !enough.getAsBoolean());
    return percentiles;
  }

  /** How many writes were acknowledged so far. */
  public long acknowledged() {
    rethrow();
    return acknowledged;
  }

  /** Stops the writer, and throws if any write failed. */
  @Override
  public void close() {
    stop();
  }

  /**
   * Same as {@link #close}. Use this method to stop the writer early, inside a try-with-resources
   * block.
   */
  public void stop() {
    stopping = true;
    try {
      thread.join();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    client.close();
    rethrow();
  }

  private void rethrow() {
    RuntimeException cause = failure;
    if (cause != null) {
      throw new IllegalStateException("the writer was stopped", cause);
    }
  }
}
