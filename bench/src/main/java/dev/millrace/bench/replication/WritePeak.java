package dev.millrace.bench.replication;

import dev.millrace.bench.servers.PlainClient;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.HdrHistogram.ConcurrentHistogram;
import org.HdrHistogram.Histogram;

/**
 * Writers and one reader that send at a fixed rate until the server is killed. Latency is measured
 * from each request's scheduled time. Requests still unanswered at the kill are recorded with their
 * wait so far; otherwise a server that stalls until the end would look fast.
 *
 * <p>Owned by: the benchmark's main thread. Each client has its own thread.
 */
final class WritePeak implements AutoCloseable {
  static final int READS_PER_SECOND = 500;

  private static final String READ = PlainClient.command("GET", "read");
  private static final int READ_PIPELINE_MAX = 256;
  private static final int HISTOGRAM_DIGITS = 3;

  /**
   * When the server is killed, each client records the latency of its unanswered requests. At very
   * high rates that would take too long, so it records at most one request per interval of this
   * length.
   */
  private static final long UNANSWERED_INTERVAL_NANOS_MIN = 1_000_000;

  private static final long NOT_YET = Long.MAX_VALUE;

  /**
   * The load parameters.
   *
   * @param rate total writes per second across all writers
   * @param keys total number of keys across all writers
   */
  record Load(int writers, double rate, int keys, int valueBytes) {}

  /**
   * The clients' results from {@link #beginMeasuring} until the server was killed.
   *
   * @param lostNanos the time from the first lost write to the last, measured by when they were
   *     acknowledged
   */
  record Outcome(
      long nanos,
      long acknowledged,
      long lost,
      long lostNanos,
      Histogram readMicros,
      long writeMicrosMax) {}

  private interface Request {
    /**
     * Sends one or more requests, waits for the replies, and returns the number of replies.
     *
     * @param due how many requests are waiting to be sent, according to the fixed-rate schedule
     */
    long send(PlainClient client, long due) throws IOException;
  }

  private final int port;
  private final long origin = System.nanoTime();
  private final List<NumberedWrites> writers = new ArrayList<>();
  private final List<Future<?>> clients = new ArrayList<>();
  private final Histogram readMicros = new ConcurrentHistogram(HISTOGRAM_DIGITS);
  private final Histogram writeMicros = new ConcurrentHistogram(HISTOGRAM_DIGITS);
  private final ExecutorService threads =
      Executors.newCachedThreadPool(Thread.ofPlatform().daemon().factory());

  // When measuring began, and when the server was killed, in nanoseconds since this object was
  // created. The main thread writes them, and the client threads read them.
  private volatile long measuredFrom = NOT_YET;
  private volatile long killedAt = NOT_YET;

  /** Starts the clients. */
  WritePeak(int port, Load load) throws IOException {
    this.port = port;
    try (PlainClient client = new PlainClient(port)) {
      client.call("SET read " + ValueDraw.incompressible(NumberedWrites.DIGITS));
    }
    double interval = 1e9 * load.writers() * NumberedWrites.PIPELINE / load.rate();
    for (int i = 0; i < load.writers(); i++) {
      NumberedWrites writes =
          new NumberedWrites(i, Math.ceilDiv(load.keys(), load.writers()), load.valueBytes());
      writers.add(writes);
      Request onePipeline =
          (client, _) -> {
            writes.send(client);
            return 1;
          };
      start(onePipeline, interval * i / load.writers(), interval, writeMicros);
    }
    start(WritePeak::read, 0, 1e9 / READS_PER_SECOND, readMicros);
  }

  /**
   * Sends the reads whose scheduled time has passed, in one pipeline. If they were sent one by one,
   * the client would fall behind whenever a round trip takes longer than the request interval. That
   * delay would look like a server stall.
   */
  private static long read(PlainClient client, long due) throws IOException {
    long reads = Math.min(due, READ_PIPELINE_MAX);
    client.fill(reads, _ -> READ);
    return reads;
  }

  private void start(Request request, double offset, double interval, Histogram micros) {
    clients.add(
        threads.submit(() -> {
          sendUntilKilled(request, offset, interval, micros);
          return null;
        }));
  }

  private void sendUntilKilled(Request request, double offset, double interval, Histogram micros)
      throws IOException {
    double due = elapsed() + offset;
    try (PlainClient client = new PlainClient(port)) {
      while (!threads.isShutdown()) {
        while (elapsed() < due && !threads.isShutdown()) {
          LockSupport.parkNanos((long) due - elapsed());
        }
        long answered = request.send(client, 1 + (long) ((elapsed() - due) / interval));
        long replied = elapsed();
        for (long i = 0; i < answered; i++) {
          record(micros, due, replied);
          due += interval;
        }
      }
    } catch (IOException e) {
      if (killedAt == NOT_YET) {
        throw e;
      }
      for (; due < killedAt; due += Math.max(interval, UNANSWERED_INTERVAL_NANOS_MIN)) {
        record(micros, due, killedAt);
      }
    }
  }

  private void record(Histogram micros, double due, long replied) {
    if (replied >= measuredFrom) {
      long waited = replied - Math.max((long) due, measuredFrom);
      micros.recordValue(TimeUnit.NANOSECONDS.toMicros(Math.max(0, waited)));
    }
  }

  private long elapsed() {
    return System.nanoTime() - origin;
  }

  /** Ends the warm-up. */
  void beginMeasuring() {
    measuredFrom = elapsed();
  }

  /**
   * Must be called just before the server is killed. Afterwards, a broken connection is not a
   * failure.
   */
  void expectKill() {
    killedAt = elapsed();
  }

  /**
   * Returns the results. Finds the lost writes by comparing the acknowledged writes with the keys
   * on the restarted server.
   */
  Outcome outcome(PlainClient restarted) throws IOException, InterruptedException {
    for (Future<?> client : clients) {
      try {
        client.get();
      } catch (ExecutionException e) {
        throw new IOException("a client failed before the kill", e.getCause());
      }
    }
    long acknowledged = 0;
    LongSummaryStatistics lost = new LongSummaryStatistics();
    for (NumberedWrites writes : writers) {
      acknowledged += writes.acknowledgedSince(origin + measuredFrom);
      lost.combine(writes.lost(writes.stored(restarted)));
    }
    return new Outcome(
        killedAt - measuredFrom,
        acknowledged,
        lost.getCount(),
        lost.getCount() == 0 ? 0 : lost.getMax() - lost.getMin(),
        readMicros,
        writeMicros.getMaxValue());
  }

  @Override
  public void close() {
    threads.shutdownNow();
  }
}
