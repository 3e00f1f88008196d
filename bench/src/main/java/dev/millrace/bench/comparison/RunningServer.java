package dev.millrace.bench.comparison;

import dev.millrace.bench.load.LoadGenerator;
import dev.millrace.bench.servers.ClusterNodes;
import dev.millrace.bench.servers.Contender;
import dev.millrace.bench.servers.MeasuredServer;
import dev.millrace.bench.servers.PlainClient;
import dev.millrace.bench.servers.ProcessFacts;
import dev.millrace.bench.servers.Replica;
import dev.millrace.bench.servers.ThreadTimes;
import dev.millrace.bench.servers.Time;
import dev.millrace.bench.servers.TlsServers;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A running server with its dataset and replicas. They all end with the {@link Resources}.
 *
 * <p>Owned by: the benchmark's main thread.
 */
public final class RunningServer {
  private record Dataset(int keys, int valueBytes) {}

  private static final long CATCH_UP_NANOS_MAX = TimeUnit.MINUTES.toNanos(10);

  private final Resources resources;
  private final List<String> prefix;
  private final List<String> directives;
  private final MeasuredServer server;
  private final List<Replica> replicas = new ArrayList<>();
  private final long pid;
  private @Nullable Dataset dataset;
  private @Nullable PlainClient admin;

  /**
   * Starts a server. A cluster node gets all slots.
   *
   * @param prefix a wrapper command, such as taskset; empty for none
   */
  public RunningServer(
      Contender contender, List<String> prefix, List<String> directives, Resources resources)
      throws IOException, InterruptedException {
    this.resources = resources;
    this.prefix = prefix;
    this.directives = directives;
    server = start(contender);
    try (PlainClient client = new PlainClient(server.port())) {
      // Get the PID from INFO, because the process that we started may be a wrapper script.
      pid = client.info("server", "process_id");
      ClusterNodes.assignSlots(server);
    } catch (IOException e) {
      throw explain(e);
    }
  }

  private MeasuredServer start(Contender contender) throws IOException, InterruptedException {
    MeasuredServer started = new MeasuredServer(contender, prefix, directives);
    resources.add(started::close);
    // A clean shutdown would only fsync files that are about to be deleted.
    resources.add(started::kill);
    return started;
  }

  /** Starts an empty server with the same program and settings, which is not a replica yet. */
  public MeasuredServer startEmpty() throws IOException, InterruptedException {
    if (!ClusterNodes.isNode(server)) {
      return start(TlsServers.replicaOf(server.contender()));
    }
    MeasuredServer node = start(ClusterNodes.of(server.contender()));
    ClusterNodes.join(server, node);
    return node;
  }

  /**
   * Makes the other server a replica, which the caller closes, and waits until it has caught up.
   */
  public Replica attach(MeasuredServer other) throws IOException, InterruptedException {
    other.call(
        ClusterNodes.isNode(server)
            ? "CLUSTER REPLICATE " + client().call("CLUSTER MYID")
            : "REPLICAOF 127.0.0.1 " + port(TlsServers.replicatesByTls(server.contender())));
    Replica replica = new Replica(other);
    awaitCaughtUp(replica);
    return replica;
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
    resources.add(replicas.getLast()::close);
  }

  /** Waits for Millrace's rehearsal, whose CPU time would otherwise fall into the turns. */
  public void awaitRehearsal(Progress progress) throws IOException, InterruptedException {
    Time.Condition isOver =
        () -> !client().info("server").getOrDefault("warm_up_state", "").matches("waiting|running");
    if (!isOver.holds()) {
      progress.println(title() + " rehearses for about 3 minutes; --millrace warm-up=no skips it");
      Time.await("the rehearsal, which needs an idle machine", 1000, 900, isOver);
    }
  }

  public MeasuredServer process() {
    return server;
  }

  /** A connection that stays open from its first use. */
  public PlainClient client() throws IOException {
    if (admin == null) {
      admin = resources.add(new PlainClient(server.port()));
    }
    return admin;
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
    server.call(command);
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
        awaitCaughtUp(replica, master);
      }
    }
    return System.nanoTime() - start;
  }

  public void awaitCaughtUp(Replica replica) throws IOException, InterruptedException {
    awaitCaughtUp(replica, client());
  }

  private void awaitCaughtUp(Replica replica, PlainClient master)
      throws IOException, InterruptedException {
    if (replica.awaitCaughtUp(master, CATCH_UP_NANOS_MAX).isEmpty()) {
      throw new IOException("a replica did not catch up with " + title());
    }
  }

  public void requireSameKeyCount(MeasuredServer replica) throws IOException {
    if (!replica.call("DBSIZE").equals(client().call("DBSIZE"))) {
      throw new IOException(title() + " and its replica differ in their number of keys");
    }
  }

  /** Wraps the failure with the server's name and the tail of its server log. */
  public IOException explain(IOException failure) {
    return new IOException(
        title() + ": " + failure.getMessage() + "\nIts log ends with:\n" + server.lastLines(),
        failure);
  }
}
