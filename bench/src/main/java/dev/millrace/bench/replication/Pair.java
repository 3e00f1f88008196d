package dev.millrace.bench.replication;

import dev.millrace.bench.comparison.Resources;
import dev.millrace.bench.load.ClosedLoop;
import dev.millrace.bench.load.Form;
import dev.millrace.bench.load.KeyDraw;
import dev.millrace.bench.servers.ClusterNodes;
import dev.millrace.bench.servers.Contender;
import dev.millrace.bench.servers.MeasuredServer;
import dev.millrace.bench.servers.PlainClient;
import dev.millrace.bench.servers.Replica;
import java.io.Closeable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;

/**
 * A master, and the servers of the same program that become its replica. All have an AOF.
 *
 * <p>Owned by: the benchmark's main thread.
 */
final class Pair implements Closeable {
  private static final long CATCH_UP_NANOS_MAX = TimeUnit.MINUTES.toNanos(10);
  private static final int FILL_CLIENTS = 4;
  private static final int FILL_PIPELINE = 256;

  private final Resources resources = new Resources();
  private final List<String> directives = new ArrayList<>();
  private final MeasuredServer master;
  private final PlainClient client;

  Pair(Contender contender, List<String> settings) throws IOException, InterruptedException {
    directives.addAll(Contest.directive("repl-diskless-sync-delay", "0"));
    directives.addAll(settings);
    master = start(contender);
    ClusterNodes.assignSlots(master);
    client = new PlainClient(master.port());
    resources.add(client::close);
  }

  private MeasuredServer start(Contender contender) throws IOException, InterruptedException {
    MeasuredServer server = new MeasuredServer(contender, List.of(), directives);
    resources.add(server::close);
    // A clean shutdown would only fsync files that are about to be deleted.
    resources.add(server::kill);
    return server;
  }

  MeasuredServer master() {
    return master;
  }

  /** A connection to the master. */
  PlainClient client() {
    return client;
  }

  /** Sets every key once, to an incompressible value. */
  void fill(int keys, int valueBytes) throws IOException {
    KeyDraw inOrder = LongStream.iterate(0, key -> (key + 1) % keys).iterator()::nextLong;
    String value = Contest.value(valueBytes);
    new ClosedLoop(master.port(), FILL_CLIENTS, FILL_PIPELINE, Form.SET, value, inOrder).run(keys);
    if (Long.parseLong(client.call("DBSIZE")) != keys) {
      throw new IOException(master.name() + " does not have the keys that were written");
    }
  }

  /** Starts an empty server that is not a replica yet. */
  MeasuredServer startEmpty() throws IOException, InterruptedException {
    if (!ClusterNodes.isNode(master)) {
      return start(master.contender());
    }
    MeasuredServer node = start(ClusterNodes.of(master.contender()));
    ClusterNodes.join(master, node);
    return node;
  }

  /** Makes the server a replica, and waits until it has caught up. */
  Replica attach(MeasuredServer server) throws IOException, InterruptedException {
    try (PlainClient own = new PlainClient(server.port())) {
      own.call(
          ClusterNodes.isNode(master)
              ? "CLUSTER REPLICATE " + client.call("CLUSTER MYID")
              : "REPLICAOF 127.0.0.1 " + master.port());
    }
    Replica replica = new Replica(server);
    awaitCaughtUp(replica);
    return replica;
  }

  void awaitCaughtUp(Replica replica) throws IOException, InterruptedException {
    if (replica.awaitCaughtUp(client, CATCH_UP_NANOS_MAX).isEmpty()) {
      throw new IOException("the replica of " + master.name() + " did not catch up");
    }
  }

  void requireSameKeyCount(MeasuredServer replica) throws IOException {
    try (PlainClient own = new PlainClient(replica.port())) {
      if (!own.call("DBSIZE").equals(client.call("DBSIZE"))) {
        throw new IOException(master.name() + " and its replica differ in their number of keys");
      }
    }
  }

  @Override
  public void close() throws IOException {
    resources.close();
  }
}
