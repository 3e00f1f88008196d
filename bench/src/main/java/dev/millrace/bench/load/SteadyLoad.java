package dev.millrace.bench.load;

import java.io.IOException;
import java.util.concurrent.CancellationException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.LongConsumer;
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

  /** Starts the load. */
  public SteadyLoad(ConstantRate load, double perSecond) {
    // Clamp to the histogram's maximum.
    LongConsumer record = micros -> recorder.recordValue(Math.min(micros, MICROS_MAX));
    running = thread.submit(() -> load.run(Long.MAX_VALUE, perSecond, () -> ended, record));
  }

  /**
   * Returns the latencies in microseconds since the previous call, or since the start.
   *
   * @throws IOException if the load has failed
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
