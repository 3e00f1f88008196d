package dev.millrace.bench.load;

import java.io.IOException;
import java.util.concurrent.CancellationException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.HdrHistogram.Histogram;
import org.HdrHistogram.SingleWriterRecorder;

/**
 * A constant-rate background load whose latencies can be read interval by interval.
 *
 * <p>Owned by: the thread that started it; the load's own threads end at {@link #close}.
 */
public final class SteadyLoad implements AutoCloseable {
  private static final long MICROS_MAX = 60_000_000;
  private static final int DIGITS = 3;

  private final SingleWriterRecorder recorder = new SingleWriterRecorder(MICROS_MAX, DIGITS);
  private final ExecutorService thread =
      Executors.newSingleThreadExecutor(Thread.ofPlatform().daemon().factory());
  private final Future<Long> running;
  private volatile boolean ended;

  /**
   * Starts the load.
   *
   * @param requestsMax the maximum number of requests, so that it cannot run forever
   */
  public SteadyLoad(ConstantRate load, double perSecond, long requestsMax) {
    // Clamp to the histogram's maximum.
    running =
        thread.submit(() ->
            load.run(
                requestsMax,
                perSecond,
                () -> ended,
                micros -> recorder.recordValue(Math.min(micros, MICROS_MAX))));
  }

  /**
   * Returns the latencies in microseconds since the previous call, or since the start.
   *
   * @throws IOException if the load stopped before {@link #close}, because it failed or reached its
   *     request limit
   */
  public Histogram latencies() throws IOException, InterruptedException {
    if (running.isDone()) {
      try {
        throw new IOException("the load ended early, after " + running.get() + " requests");
      } catch (ExecutionException | CancellationException e) {
        throw new IOException("the load failed", e);
      }
    }
    return recorder.getIntervalHistogram();
  }

  /** Stops the load and waits for outstanding replies. */
  @Override
  public void close() {
    ended = true;
    thread.close();
  }
}
