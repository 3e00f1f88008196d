package dev.millrace.bench.replication;

import dev.millrace.bench.comparison.Figures;
import dev.millrace.bench.comparison.Percentile;
import dev.millrace.bench.comparison.Resources;
import dev.millrace.bench.load.PacedClients;
import dev.millrace.bench.servers.PlainClient;
import dev.millrace.bench.servers.Time;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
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

  private static final int DISTINCT_WRITES = 100_000;
  private static final int SESSION_BYTES = 620;
  private static final long SEED = 1;

  private final int sessions;
  private final List<String> writes;
  private final AtomicLong sent = new AtomicLong();

  ShopLoad(double datasetMegabytes) {
    sessions = (int) Math.ceil(datasetMegabytes * 1e6 / SESSION_BYTES);
    writes = Stream.generate(new ShopWrites(sessions, SEED)::next).limit(DISTINCT_WRITES).toList();
  }

  /** Fills the server with one key for each user session of the simulated web shop. */
  void fill(PlainClient client) throws IOException {
    ShopWrites shop = new ShopWrites(sessions, SEED);
    client.fill(sessions, shop::session);
  }

  /** A pipeline's latency is measured from its scheduled time. */
  Figures run(int port, double writesPerSecond, double seconds)
      throws IOException, InterruptedException {
    try (Resources resources = new Resources()) {
      List<PacedClients.Exchange> senders = new ArrayList<>();
      for (int i = 0; i < CLIENTS; i++) {
        PlainClient client = resources.add(new PlainClient(port));
        senders.add(() -> send(client));
      }
      long start = System.nanoTime();
      PacedClients clients = resources.add(new PacedClients(senders, writesPerSecond / PIPELINE));
      Time.sleep(seconds);
      clients.stop();
      Histogram micros = clients.latencies();
      return new Figures()
          .put("writes/s", micros.getTotalCount() * PIPELINE * 1e9 / (System.nanoTime() - start), 0)
          .put("p50, ms", Percentile.P50.of(micros) / 1e3, 2)
          .put("p99, ms", Percentile.P99.of(micros) / 1e3, 2);
    }
  }

  private void send(PlainClient client) throws IOException {
    long from = sent.getAndAdd(PIPELINE);
    client.fill(PIPELINE, i -> writes.get((int) ((from + i) % writes.size())));
  }
}
