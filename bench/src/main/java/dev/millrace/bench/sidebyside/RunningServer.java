package dev.millrace.bench.sidebyside;

import dev.millrace.bench.load.LoadGenerator;
import dev.millrace.bench.servers.ClusterNodes;
import dev.millrace.bench.servers.MeasuredServer;
import dev.millrace.bench.servers.PlainClient;
import dev.millrace.bench.servers.Replica;
import dev.millrace.bench.servers.ThreadTimes;
import dev.millrace.bench.servers.TlsServers;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A contender that is up, with its dataset and its replicas.
 *
 * <p>Owned by: the thread of the run.
 */
final class RunningServer implements AutoCloseable {
  private record Dataset(int keys, int valueBytes) {}

  private static final long CATCH_UP_NANOS_MAX = TimeUnit.SECONDS.toNanos(120);

  private final MeasuredServer server;
  private final List<Replica> replicas = new ArrayList<>();
  private long pid;
  private @Nullable Dataset dataset;

  RunningServer(MeasuredServer server) {
    this.server = server;
  }

  /** Gives it its slots and its stock replicas, if any. */
  void prepare(int replicaCount, String redisServer, List<String> prefix)
      throws IOException, InterruptedException {
    ClusterNodes.begin(server);
    try (PlainClient client = new PlainClient(server.port())) {
      // A script that starts the server without exec has another process ID.
      pid = client.info("server", "process_id");
    }
    for (int i = 0; i < replicaCount; i++) {
      replicas.add(Replica.stock(redisServer, prefix, server.port()));
    }
  }

  String title() {
    return server.name();
  }

  int plainPort() {
    return server.port();
  }

  int port(Workload workload) {
    return workload.usesTls() ? TlsServers.port(server.contender()) : server.port();
  }

  ThreadTimes threadTimes() throws IOException {
    return new ThreadTimes(pid);
  }

  /** Makes it hold exactly these keys. */
  void fill(LoadGenerator generator, int keys, int valueBytes)
      throws IOException, InterruptedException {
    Dataset wanted = new Dataset(keys, valueBytes);
    if (!wanted.equals(dataset)) {
      call("FLUSHALL SYNC");
      generator.fill(server.port(), keys, valueBytes);
      dataset = wanted;
    }
  }

  /** Makes the next {@link #fill} start from scratch. */
  void invalidateDataset() {
    dataset = null;
  }

  void call(String command) throws IOException {
    try (PlainClient client = new PlainClient(server.port())) {
      client.call(command);
    }
  }

  boolean hasReplicas() {
    return !replicas.isEmpty();
  }

  /** Waits until its replicas have caught up, and returns how many nanoseconds that took. */
  long awaitReplicas() throws IOException, InterruptedException {
    long start = System.nanoTime();
    for (Replica replica : replicas) {
      try (PlainClient master = new PlainClient(server.port())) {
        replica
            .awaitLevel(master, CATCH_UP_NANOS_MAX)
            .orElseThrow(() -> new IOException("a replica did not catch up with " + title()));
      }
    }
    return System.nanoTime() - start;
  }

  /** The failure, with the name of this server and the end of its log. */
  IOException explain(IOException failure) {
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
      // A shutdown would only fsync data that is about to be deleted.
      server.kill();
    }
  }
}
