package dev.millrace.bench.replication;

import dev.millrace.bench.comparison.Figures;
import dev.millrace.bench.load.PacedClients;
import dev.millrace.bench.servers.MeasuredServer;
import dev.millrace.bench.servers.PlainClient;
import java.io.IOException;
import java.util.List;

/**
 * Samples a server's memory usage four times per second and records the peaks.
 *
 * <p>Samples on its own thread; any thread may read the results.
 */
final class MemoryWatch implements AutoCloseable {
  private static final int SAMPLES_PER_SECOND = 4;
  private static final int SAMPLES_PER_PAGE_WALK = 4;

  /**
   * A server's memory usage: either one sample, or the maximum of each value over several samples.
   *
   * @param usedBytes the {@code used_memory} that the server reports
   * @param residentBytes the resident memory of the server process, without its children
   * @param copiedBytes the copy-on-write bytes caused by a forked snapshot, according to INFO
   * @param combinedBytes the memory of the process and its children, counting shared pages once; 0
   *     if not sampled
   */
  record Usage(long usedBytes, long residentBytes, long copiedBytes, long combinedBytes) {
    static final Usage NONE = new Usage(0, 0, 0, 0);

    Usage highest(Usage other) {
      return new Usage(
          Math.max(usedBytes, other.usedBytes),
          Math.max(residentBytes, other.residentBytes),
          Math.max(copiedBytes, other.copiedBytes),
          Math.max(combinedBytes, other.combinedBytes));
    }
  }

  private final MeasuredServer server;
  private final boolean withChildren;
  private final PlainClient client;
  private final PacedClients sampler;
  private Usage first = Usage.NONE;
  private Usage highest = Usage.NONE;
  private int samples;

  /**
   * Starts sampling the server's memory usage.
   *
   * @param withChildren whether to also measure the server together with its child processes, once
   *     per second. If they use gigabytes of memory, each measurement takes tens of milliseconds
   */
  MemoryWatch(MeasuredServer server, boolean withChildren) throws IOException {
    this.server = server;
    this.withChildren = withChildren;
    this.client = new PlainClient(server.port());
    this.sampler = new PacedClients(List.of(() -> sample(false)), SAMPLES_PER_SECOND);
  }

  private synchronized Usage sample(boolean everything) throws IOException {
    boolean pages = withChildren && (everything || samples++ % SAMPLES_PER_PAGE_WALK == 0);
    Usage now =
        new Usage(
            client.info("memory", "used_memory"),
            server.facts().residentBytes(),
            withChildren ? client.info("persistence", "current_cow_peak") : 0,
            pages ? server.facts().bytesWithChildren() : 0);
    highest = highest.highest(now);
    return now;
  }

  /** Forgets the peak memory usage so far. Then takes a new sample and returns it. */
  synchronized Usage restart() throws IOException {
    highest = Usage.NONE;
    first = sample(true);
    return first;
  }

  /** The peaks above the sample of {@link #restart}, including a fresh sample. */
  synchronized Figures growth() throws IOException {
    sampler.requireNoFailure();
    sample(true);
    Figures peaks = new Figures();
    peaks.megabytes("growth of used_memory, MB", highest.usedBytes - first.usedBytes);
    peaks.megabytes("growth of resident memory, MB", highest.residentBytes - first.residentBytes);
    if (withChildren) {
      peaks.megabytes("growth with its child, MB", highest.combinedBytes - first.combinedBytes);
      peaks.megabytes("current_cow_peak, MB", highest.copiedBytes);
    }
    return peaks;
  }

  @Override
  public void close() throws IOException {
    sampler.close();
    client.close();
  }
}
