package dev.millrace.bench.replication;

import dev.millrace.bench.servers.MeasuredServer;
import dev.millrace.bench.servers.PlainClient;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Samples a server's memory usage four times per second and records the peaks.
 *
 * <p>Samples on its own thread; any thread may read the results.
 */
final class MemoryWatch implements AutoCloseable {
  private static final long SAMPLE_MILLIS = 250;
  private static final int SAMPLES_PER_PAGE_WALK = 4;
  private static final long END_MILLIS_MAX = 5_000;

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
  private final Thread thread;
  private Usage highest = Usage.NONE;
  private int samples;
  private @Nullable IOException failure;
  private volatile boolean ended;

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
    this.thread = Thread.ofPlatform().daemon().name("memory-watch").start(this::watch);
  }

  private void watch() {
    try {
      while (!ended) {
        sample(false);
        TimeUnit.MILLISECONDS.sleep(SAMPLE_MILLIS);
      }
    } catch (IOException e) {
      failed(e);
    } catch (InterruptedException e) {
      // Interrupted by close().
    }
  }

  private synchronized void failed(IOException e) {
    failure = e;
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
    return sample(true);
  }

  /** The peaks since {@link #restart}, including a fresh sample. */
  synchronized Usage highest() throws IOException {
    if (failure != null) {
      throw new IOException("cannot read the memory usage", failure);
    }
    sample(true);
    return highest;
  }

  @Override
  public void close() throws IOException {
    ended = true;
    thread.interrupt();
    try {
      thread.join(END_MILLIS_MAX);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    client.close();
  }
}
