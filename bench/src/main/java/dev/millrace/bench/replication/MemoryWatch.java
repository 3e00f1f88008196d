package dev.millrace.bench.replication;

import dev.millrace.bench.comparison.Figures;
import dev.millrace.bench.load.PacedClients;
import dev.millrace.bench.servers.MeasuredServer;
import dev.millrace.bench.servers.PlainClient;
import dev.millrace.bench.servers.ProcessFacts;
import java.io.IOException;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Samples a server's memory usage four times per second and records the peaks.
 *
 * <p>Samples on its own thread; any thread may read the results.
 */
final class MemoryWatch implements AutoCloseable {
  private static final int SAMPLES_PER_SECOND = 4;

  private final ProcessFacts process;
  private final boolean withChildren;
  private final PlainClient client;
  private final Map<String, Long> peaks = new LinkedHashMap<>();
  private final Map<String, Long> first = new HashMap<>();
  private final PacedClients sampler;
  private int samples;

  /**
   * Starts sampling the server's memory usage.
   *
   * @param withChildren whether to also measure the server together with its child processes, once
   *     per second. If they use gigabytes of memory, each measurement takes tens of milliseconds
   */
  MemoryWatch(MeasuredServer server, boolean withChildren) throws IOException {
    this.process = server.facts();
    this.withChildren = withChildren;
    this.client = new PlainClient(server.port());
    this.sampler = new PacedClients(List.of(this::sample), SAMPLES_PER_SECOND);
  }

  private synchronized void sample() throws IOException {
    record("growth of used_memory, MB", client.info("memory", "used_memory"));
    record("growth of resident memory, MB", process.residentBytes());
    if (withChildren) {
      record("growth of current_cow_peak, MB", client.info("persistence", "current_cow_peak"));
      if (samples++ % SAMPLES_PER_SECOND == 0) {
        record("growth with its child, MB", process.bytesWithChildren());
      }
    }
  }

  private void record(String title, long bytes) {
    peaks.merge(title, bytes - first.computeIfAbsent(title, _ -> bytes), Math::max);
  }

  /** Forgets the peaks so far, and takes the sample that later ones are compared with. */
  synchronized void restart() throws IOException {
    first.clear();
    peaks.clear();
    samples = 0;
    sample();
  }

  /** The peaks above the sample of {@link #restart}, including a fresh sample. */
  synchronized Figures growth() throws IOException {
    sampler.requireNoFailure();
    samples = 0;
    sample();
    Figures figures = new Figures();
    peaks.forEach(figures::megabytes);
    return figures;
  }

  @Override
  public void close() throws IOException {
    sampler.close();
    client.close();
  }
}
