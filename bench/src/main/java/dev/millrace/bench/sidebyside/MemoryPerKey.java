package dev.millrace.bench.sidebyside;

import dev.millrace.bench.servers.Contender;
import dev.millrace.bench.servers.Durability;
import dev.millrace.bench.servers.MeasuredServer;
import dev.millrace.bench.servers.PlainClient;
import java.io.IOException;
import java.util.List;

/**
 * Memory usage per key, as reported by the server and by the OS.
 *
 * @param keys the number of keys stored, or of elements if memory is measured per element
 * @param usedBytes growth of INFO's {@code used_memory} per key
 * @param allocatedBytes growth of INFO's {@code allocator_allocated} per key. This excludes
 *     Millrace's Java heap, which is not part of the dataset and fluctuates with garbage collection
 * @param residentBytes growth of the process's resident memory per key
 */
record MemoryPerKey(long keys, double usedBytes, double allocatedBytes, double residentBytes) {
  private static final long SETTLE_MILLIS = 2000;

  /** Populates a server. */
  @FunctionalInterface
  interface Filler {
    void fill(PlainClient client) throws IOException;
  }

  /**
   * Fills a fresh server, and measures its memory usage per key or per element.
   *
   * @param keys the number of keys that the filled server must have
   * @param parts the number of keys or elements stored; the memory growth is divided by this
   */
  static MemoryPerKey measure(
      Contender contender, List<String> prefix, long keys, long parts, Filler filler)
      throws IOException, InterruptedException {
    try (MeasuredServer server =
            new MeasuredServer(contender, prefix, Durability.EVERYSEC.directives());
        PlainClient client = new PlainClient(server.port())) {
      long used = client.info("memory", "used_memory");
      long allocated = client.info("memory", "allocator_allocated");
      long resident = server.facts().residentBytes();
      filler.fill(client);
      // Let incremental rehashing finish and buffers be released.
      Thread.sleep(SETTLE_MILLIS);
      client.requireKeyCount(keys);
      return new MemoryPerKey(
          parts,
          (double) (client.info("memory", "used_memory") - used) / parts,
          (double) (client.info("memory", "allocator_allocated") - allocated) / parts,
          (double) (server.facts().residentBytes() - resident) / parts);
    }
  }
}
