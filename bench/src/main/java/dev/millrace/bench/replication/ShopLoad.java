package dev.millrace.bench.replication;

import dev.millrace.bench.servers.PlainClient;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.HdrHistogram.ConcurrentHistogram;
import org.HdrHistogram.Histogram;

/**
 * Sends {@link ShopWrites} in pipelines, at a fixed rate or at full speed. To save CPU time, the
 * clients loop over a list of writes that is generated in advance. The list is long, so repeating
 * it does not make the data easier to compress.
 *
 * <p>Owned by: the benchmark's main thread. Each client has its own thread.
 */
final class ShopLoad {
  static final int CLIENTS = 4;
  static final int PIPELINE = 32;
  static final double UNLIMITED = Double.POSITIVE_INFINITY;

  private static final int DISTINCT_WRITES = 100_000;
  private static final int SESSION_BYTES = 620;
  private static final long SEED = 1;

  /**
   * The throughput and latencies of a run. A pipeline's latency is measured from its scheduled
   * time.
   */
  record Outcome(double writesPerSecond, Histogram micros) {}

  private final int sessions;
  private final List<String> writes;
  private final AtomicLong sent = new AtomicLong();

  ShopLoad(double datasetMegabytes) {
    sessions = (int) Math.ceil(datasetMegabytes * Contest.MEGABYTE / SESSION_BYTES);
    writes = Stream.generate(new ShopWrites(sessions, SEED)::next).limit(DISTINCT_WRITES).toList();
  }

  /** Fills the server with one key for each user session of the simulated web shop. */
  void fill(PlainClient client) throws IOException {
    ShopWrites shop = new ShopWrites(sessions, SEED);
    client.fill(sessions, shop::session);
  }

  Outcome run(int port, double writesPerSecond, double seconds)
      throws IOException, InterruptedException {
    Histogram micros = new ConcurrentHistogram(3);
    long interval = (long) (1e9 * CLIENTS * PIPELINE / writesPerSecond);
    long start = System.nanoTime();
    long end = start + Contest.nanos(seconds);
    List<Callable<Long>> clients = new ArrayList<>();
    for (int i = 0; i < CLIENTS; i++) {
      long first = start + interval * i / CLIENTS;
      clients.add(() -> send(port, first, interval, end, micros));
    }
    long done = 0;
    try (ExecutorService threads = Executors.newFixedThreadPool(CLIENTS)) {
      for (Future<Long> client : threads.invokeAll(clients)) {
        done += client.get();
      }
    } catch (ExecutionException e) {
      throw new IOException("a client failed", e.getCause());
    }
    return new Outcome(done * 1e9 / (System.nanoTime() - start), micros);
  }

  private long send(int port, long first, long interval, long end, Histogram micros)
      throws IOException {
    long done = 0;
    try (PlainClient client = new PlainClient(port)) {
      for (long due = first;
          due - end < 0;
          due = interval == 0 ? System.nanoTime() : due + interval) {
        while (System.nanoTime() - due < 0) {
          LockSupport.parkNanos(due - System.nanoTime());
        }
        long from = sent.getAndAdd(PIPELINE);
        client.fill(PIPELINE, i -> writes.get((int) ((from + i) % writes.size())));
        micros.recordValue(TimeUnit.NANOSECONDS.toMicros(System.nanoTime() - due));
        done += PIPELINE;
      }
    }
    return done;
  }
}
