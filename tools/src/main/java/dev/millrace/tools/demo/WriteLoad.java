package dev.millrace.tools.demo;

import dev.millrace.tools.resp.RespConnection;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.HdrHistogram.Histogram;
import org.jspecify.annotations.Nullable;

/**
 * Sends one write at a time at a steady rate, and measures the latency. If a slow reply delays the
 * next write, that write is timed from its scheduled start. This avoids coordinated omission.
 *
 * <p>Owned by: its own thread; the creating thread calls {@link #recordInto} and {@link #close}.
 */
final class WriteLoad implements AutoCloseable {
  private static final long LATENCY_NANOS_MAX = TimeUnit.SECONDS.toNanos(60);

  private final RespConnection server;
  private final Writes writes;
  private final long keys;
  private final long periodNanos;
  private final Thread thread;
  private volatile Histogram latencies;
  private volatile boolean stopping;
  private volatile @Nullable IOException failure;

  /** Creates the load, which initially records latencies in {@code first}. */
  WriteLoad(RespConnection server, Writes writes, long keys, int perSecond, Histogram first) {
    this.server = server;
    this.writes = writes;
    this.keys = keys;
    this.periodNanos = TimeUnit.SECONDS.toNanos(1) / perSecond;
    this.latencies = first;
    this.thread = Thread.ofPlatform().name("demo-writer").daemon(true).unstarted(this::run);
  }

  /** An empty histogram of nanoseconds. */
  static Histogram histogram() {
    return new Histogram(LATENCY_NANOS_MAX, 3);
  }

  void start() {
    thread.start();
  }

  /** Switches to another latency histogram. The old one may be read after {@link #close}. */
  void recordInto(Histogram next) {
    latencies = next;
  }

  private void run() {
    try {
      long due = System.nanoTime();
      while (!stopping) {
        long began = System.nanoTime();
        if (began < due) {
          LockSupport.parkNanos(due - began);
          // Start timing when this thread wakes up, so that oversleeping does not count as server
          // latency.
          began = System.nanoTime();
          if (began < due) {
            continue;
          }
        } else {
          began = due;
        }
        writes.set(server, writes.randomBelow(keys));
        server.flush();
        server.expectOk();
        latencies.recordValue(Math.min(System.nanoTime() - began, LATENCY_NANOS_MAX));
        due += periodNanos;
      }
    } catch (IOException e) {
      failure = e;
    }
  }

  /** Stops the load after the current write. */
  @Override
  public void close() throws IOException {
    stopping = true;
    LockSupport.unpark(thread);
    try {
      thread.join();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted while waiting for the last write");
    } finally {
      server.close();
    }
    IOException failed = failure;
    if (failed != null) {
      throw new IOException("the write load failed: " + failed.getMessage(), failed);
    }
  }
}
