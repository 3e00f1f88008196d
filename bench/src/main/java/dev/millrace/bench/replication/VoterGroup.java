package dev.millrace.bench.replication;

import dev.millrace.bench.comparison.Resources;
import dev.millrace.bench.servers.Contender;
import dev.millrace.bench.servers.MeasuredServer;
import dev.millrace.bench.servers.PlainClient;
import dev.millrace.bench.servers.Time;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * A voter and its data nodes. They all end with the {@link Resources}.
 *
 * <p>Owned by: the benchmark's main thread.
 */
final class VoterGroup {
  private static final int POLL_MILLIS = 5;
  private static final int READY_SECONDS_MAX = 60;

  private final Contender member;

  /** The leader is the first. */
  private final List<MeasuredServer> nodes = new ArrayList<>();

  /** Starts the voter. */
  VoterGroup(Contender millrace, Resources resources) throws IOException, InterruptedException {
    // The voter's configuration includes its own address.
    int port = MeasuredServer.freePort();
    member = millrace.with(List.of("--consensus-voters", "127.0.0.1:" + port));
    resources.add(
        new MeasuredServer(member.with("the voter", List.of("--voter")), List.of(), port)::close);
    resources.add(() -> nodes.reversed().forEach(MeasuredServer::close));
  }

  /** Starts a node, and waits until it is in sync. The first one becomes the leader. */
  MeasuredServer add(List<String> prefix, List<String> settings)
      throws IOException, InterruptedException {
    nodes.add(new MeasuredServer(member.with("a node", List.of()), prefix, settings));
    awaitInSync(nodes.getLast());
    return nodes.getLast();
  }

  MeasuredServer leader() {
    return nodes.getFirst();
  }

  /**
   * Kills the leader of two nodes, and restarts it as the follower.
   *
   * @return the seconds until the other node has accepted a write
   */
  double failOver() throws IOException, InterruptedException {
    long start = System.nanoTime();
    leader().process().destroyForcibly();
    Time.await("a new leader", POLL_MILLIS, READY_SECONDS_MAX, () -> acceptsWrite(nodes.getLast()));
    double seconds = (System.nanoTime() - start) / 1e9;
    nodes.add(leader().killAndStart());
    nodes.removeFirst();
    awaitInSync(nodes.getLast());
    return seconds;
  }

  private static boolean acceptsWrite(MeasuredServer node) throws IOException {
    try (PlainClient client = new PlainClient(node.port())) {
      return client.pipeline(List.of(PlainClient.command("SET", "k", "v"))).contains("OK");
    }
  }

  private void awaitInSync(MeasuredServer node) throws IOException, InterruptedException {
    String members = "consensus_members:" + nodes.size();
    Time.await(
        "an in-sync replica",
        POLL_MILLIS,
        READY_SECONDS_MAX,
        () ->
            node.call("INFO consensus").contains("consensus_in_sync:1")
                && leader().call("INFO consensus").contains(members));
  }
}
