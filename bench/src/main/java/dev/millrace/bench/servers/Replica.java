package dev.millrace.bench.servers;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;

/**
 * A running replica whose replication progress can be queried. Its master may be Millrace or a
 * stock server.
 *
 * <p>Owned by: the benchmark's main thread.
 */
public final class Replica implements AutoCloseable {
  private static final long POLL_MILLIS = 10;

  private final MeasuredServer server;
  private final PlainClient client;

  /** Wraps a server that the caller has configured as a replica. */
  public Replica(MeasuredServer server) throws IOException {
    this.server = server;
    this.client = new PlainClient(server.port());
  }

  /**
   * Starts a stock redis-server with persistence disabled.
   *
   * @param prefix the command prefix
   * @param masterPort the port to replicate from
   */
  public static Replica stock(String program, List<String> prefix, int masterPort)
      throws IOException, InterruptedException {
    List<String> settings =
        List.of("--save", "", "--appendonly", "no", "--replicaof", "127.0.0.1", "" + masterPort);
    return new Replica(
        new MeasuredServer(Contender.redis("the replica", program), prefix, settings));
  }

  /** The statistics of the process that INFO names, which a wrapper script may have started. */
  public ProcessFacts facts() throws IOException {
    return new ProcessFacts(client.info("server", "process_id"));
  }

  public long uptimeSeconds() throws IOException {
    return client.info("server", "uptime_in_seconds");
  }

  /** Total RDB and replication stream bytes received since startup. */
  public long receivedBytes() throws IOException {
    return client.info("stats", "total_net_repl_input_bytes");
  }

  /** The applied replication offset. */
  public long offset() throws IOException {
    return offset(client.info("replication"));
  }

  /**
   * Waits until the replica is connected and has caught up. The master may still be taking writes,
   * so the replica only has to reach the offset that the master had 10 ms earlier.
   *
   * @return the time taken in nanoseconds, or empty if the wait timed out
   */
  @SuppressWarnings("BusyWait") // INFO can only be polled
  public OptionalLong awaitCaughtUp(PlainClient master, long nanosMax)
      throws IOException, InterruptedException {
    long start = System.nanoTime();
    while (System.nanoTime() - start < nanosMax) {
      long wanted = masterOffset(master);
      Thread.sleep(POLL_MILLIS);
      Map<String, String> seen = client.info("replication");
      if (isLinked(seen) && offset(seen) >= wanted) {
        return OptionalLong.of(System.nanoTime() - start);
      }
    }
    return OptionalLong.empty();
  }

  /** Suspends the process, leaving its replication link open. */
  public void pause() throws IOException, InterruptedException {
    server.pause();
  }

  /** Simulates a hung host: suspends the replica and closes its link on the master. */
  public void pauseAndDisconnect(PlainClient master) throws IOException, InterruptedException {
    pause();
    if (Integer.parseInt(master.call("CLIENT KILL TYPE replica")) != 1) {
      throw new IOException("the master did not have exactly one replica");
    }
  }

  /** Resumes the suspended process. */
  public void resume() throws IOException, InterruptedException {
    server.resume();
  }

  private static boolean isLinked(Map<String, String> replication) {
    return "up".equals(replication.get("master_link_status"));
  }

  private static long offset(Map<String, String> replication) throws IOException {
    return PlainClient.number(replication, "slave_repl_offset");
  }

  /** The offset that a replica of this master has to reach. */
  public static long masterOffset(PlainClient master) throws IOException {
    return master.info("replication", "master_repl_offset");
  }

  @Override
  public void close() throws IOException {
    try (server;
        client) {
      // SIGTERM would end neither a suspended process nor a Redis that writes its first AOF.
      server.kill();
    }
  }
}
