package dev.millrace.bench.load;

import java.io.Closeable;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.locks.LockSupport;
import org.HdrHistogram.Histogram;
import org.HdrHistogram.Recorder;
import org.jspecify.annotations.Nullable;

/**
 * Clients that each repeat a blocking exchange on their own thread, at a constant rate.
 *
 * <p>Owned by: the thread that started them.
 */
public final class PacedClients implements Closeable {
  /** The rate of clients that begin each exchange when the last one has ended. */
  public static final double UNLIMITED = Double.POSITIVE_INFINITY;

  /** One client's work. */
  public interface Exchange {
    void run() throws IOException;
  }

  private final Recorder micros = new Recorder(3);
  private final ExecutorService threads =
      Executors.newCachedThreadPool(Thread.ofPlatform().daemon().factory());
  private volatile @Nullable Exception failure;

  /** Starts the clients. Together they make {@code perSecond} exchanges. */
  public PacedClients(List<? extends Exchange> clients, double perSecond) {
    long start = System.nanoTime();
    for (int i = 0; i < clients.size(); i++) {
      Exchange client = clients.get(i);
      long first = start + (long) (i * 1e9 / perSecond);
      threads.execute(() -> repeat(client, first, (long) (clients.size() * 1e9 / perSecond)));
    }
  }

  private void repeat(Exchange client, long first, long intervalNanos) {
    try {
      for (long due = first; !threads.isShutdown(); ) {
        if (System.nanoTime() - due < 0) {
          LockSupport.parkNanos(due - System.nanoTime());
          continue;
        }
        client.run();
        micros.recordValue((System.nanoTime() - due) / 1000);
        due = intervalNanos == 0 ? System.nanoTime() : due + intervalNanos;
      }
    } catch (IOException | RuntimeException e) {
      failure = e;
    }
  }

  /** The microseconds from each exchange's scheduled time to its end, since the previous call. */
  public Histogram latencies() throws IOException {
    requireNoFailure();
    return micros.getIntervalHistogram();
  }

  public void requireNoFailure() throws IOException {
    if (failure != null) {
      throw new IOException("a client failed", failure);
    }
  }

  /** Waits for the exchanges that are running, and starts no more. */
  public void stop() {
    threads.close();
  }

  @Override
  public void close() {
    stop();
  }
}
