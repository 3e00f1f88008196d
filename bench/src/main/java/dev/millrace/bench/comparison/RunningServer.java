package dev.millrace.bench.comparison;

import dev.millrace.bench.load.LoadGenerator;
import dev.millrace.bench.servers.ClusterNodes;
import dev.millrace.bench.servers.MeasuredServer;
import dev.millrace.bench.servers.PlainClient;
import dev.millrace.bench.servers.ProcessFacts;
import dev.millrace.bench.servers.Replica;
import dev.millrace.bench.servers.ThreadTimes;
import dev.millrace.bench.servers.TlsServers;
import java.io.Closeable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A running server with its dataset and replicas.
 *
 * <p>Owned by: the benchmark's main thread.
 */
public final class RunningServer implements Closeable {
  private record Dataset(int keys, int valueBytes) {}

  private static final long CATCH_UP_NANOS_MAX = TimeUnit.SECONDS.toNanos(120);

  private final MeasuredServer server;
  private final List<Replica> replicas = new ArrayList<>();
  private long pid;
  private @Nullable Dataset dataset;

  public RunningServer(MeasuredServer server) {
    this.server = server;
  }

  /** Assigns slots if the server is a cluster node, and reads its process ID. */
  public void prepare() throws IOException, InterruptedException {
    ClusterNodes.assignSlots(server);
    try (PlainClient client = new PlainClient(server.port())) {
      // Get the PID from INFO, because the process that we started may be a wrapper script.
      pid = client.info("server", "process_id");
    }
  }

  /**
   * Starts a stock replica of this server.
   *
   * @param program the replica's executable
   * @param prefix a wrapper command, such as taskset; empty for none
   */
  public void attachReplica(String program, List<String> prefix)
      throws IOException, InterruptedException {
    replicas.add(Replica.stock(program, prefix, server.port()));
  }

  public String title() {
    return server.name();
  }

  public int plainPort() {
    return server.port();
  }

  public int port(boolean tls) {
    return tls ? TlsServers.port(server.contender()) : server.port();
  }

  public ProcessFacts facts() throws IOException {
    return new ProcessFacts(pid);
  }

  public ThreadTimes threadTimes() throws IOException {
    return new ThreadTimes(pid);
  }

  /**
   * Replaces the server's dataset with new keys. Does nothing if the dataset already has the
   * requested key count and value size.
   */
  public void fill(LoadGenerator generator, int keys, int valueBytes)
      throws IOException, InterruptedException {
    Dataset wanted = new Dataset(keys, valueBytes);
    if (!wanted.equals(dataset)) {
      call("FLUSHALL SYNC");
      generator.fill(server.port(), keys, valueBytes);
      dataset = wanted;
    }
  }

  /** Makes the next {@link #fill} start from scratch. */
  public void invalidateDataset() {
    dataset = null;
  }

  public void call(String command) throws IOException {
    try (PlainClient client = new PlainClient(server.port())) {
      client.call(command);
    }
  }

  public boolean hasReplicas() {
    return !replicas.isEmpty();
  }

  /**
   * Waits until this server's replicas have caught up, and returns how many nanoseconds that took.
   */
  public long awaitReplicas() throws IOException, InterruptedException {
    long start = System.nanoTime();
    for (Replica replica : replicas) {
      try (PlainClient master = new PlainClient(server.port())) {
        replica
            .awaitCaughtUp(master, CATCH_UP_NANOS_MAX)
            .orElseThrow(() -> new IOException("a replica did not catch up with " + title()));
      }
    }
    return System.nanoTime() - start;
  }

  /** Wraps the failure with the server's name and the tail of its server log. */
  public IOException explain(IOException failure) {
    return new IOException(
        title() + ": " + failure.getMessage() + "\nIts log ends with:\n" + server.lastLines(),
        failure);
  }

  @Override
  public void close() throws IOException {
    try (server) {
      for (Replica replica : replicas) {
        replica.close();
      }
      // Kill the server, because a clean shutdown would only fsync data that is about to be
      // deleted.
      server.kill();
    }
  }
}
