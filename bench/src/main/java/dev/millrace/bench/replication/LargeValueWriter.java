package dev.millrace.bench.replication;

import dev.millrace.bench.servers.PlainClient;
import java.io.IOException;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * A client that writes to a {@link LargeValue} at a constant rate, one command at a time, and
 * records the maximum latency.
 *
 * <p>Writes on its own thread; any thread may read the result.
 */
final class LargeValueWriter implements AutoCloseable {
  private static final long SEED = 20_26;

  private final PlainClient client;
  private final Thread thread;
  private final AtomicLong longestNanos = new AtomicLong();
  private volatile @Nullable IOException failure;
  private volatile boolean ended;

  LargeValueWriter(int port, LargeValue value, long elements, double rate) throws IOException {
    client = new PlainClient(port);
    thread =
        Thread.ofPlatform()
            .daemon()
            .name("large-value-writer")
            .start(() -> write(value, elements, Contest.nanos(1 / rate)));
  }

  private void write(LargeValue value, long elements, long pauseNanos) {
    SplittableRandom random = new SplittableRandom(SEED);
    long first = System.nanoTime();
    try {
      for (long number = 0; !ended; number++) {
        LockSupport.parkNanos(first + number * pauseNanos - System.nanoTime());
        String command = value.write(number, elements, random);
        long sent = System.nanoTime();
        client.fill(1, _ -> command);
        longestNanos.accumulateAndGet(System.nanoTime() - sent, Math::max);
      }
    } catch (IOException e) {
      failure = e;
    }
  }

  /** Returns the maximum write latency since the last call, in milliseconds. */
  double takeLongestMillis() throws IOException {
    if (failure != null) {
      throw new IOException("a write failed", failure);
    }
    return longestNanos.getAndSet(0) / 1e6;
  }

  @Override
  public void close() throws IOException {
    ended = true;
    try {
      thread.join();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    client.close();
  }
}
