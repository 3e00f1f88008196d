package dev.millrace.engine.integration.resync;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.integration.Followers;
import dev.millrace.engine.integration.Segments;
import dev.millrace.engine.testing.LiveServer;
import dev.millrace.engine.testing.Peer;
import dev.millrace.engine.testing.RealRedis;
import dev.millrace.process.SlowLink;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * A replication chain of Millrace ({@code M}) and stock Redis ({@code R}) servers. Each replicates
 * from its predecessor over a separate link that tests can break.
 */
final class ReplicationChain implements AutoCloseable {
  private static final long FAST = 1L << 32;
  private static final int COMPARED_BYTES = 1 << 20;

  /** A server and the link through which its replicas connect. */
  static final class Node implements AutoCloseable {
    final Peer server;
    final SlowLink link;
    private long fullSyncsBeforeRestart;

    private Node(Peer server) {
      this.server = server;
      this.link = SlowLink.to(server.port(), FAST);
    }

    boolean isMillrace() {
      return server instanceof LiveServer;
    }

    long fullSyncs() {
      return fullSyncsBeforeRestart + server.infoNumber("stats", "sync_full");
    }

    private void restart(boolean graceful, String... more) {
      LiveServer millrace = (LiveServer) server;
      fullSyncsBeforeRestart = fullSyncs();
      if (graceful) {
        millrace.stop();
      } else {
        millrace.kill();
      }
      millrace.restart(more);
    }

    void follow(Node master) {
      server.follow(master.link.port());
    }

    @Override
    public void close() {
      link.close();
      if (server instanceof LiveServer millrace) {
        millrace.close();
      } else {
        ((RealRedis) server).close();
      }
    }
  }

  private final List<Node> nodes = new ArrayList<>();

  /**
   * Starts the servers and waits until all are in sync.
   *
   * @param kinds one letter per server, master first
   * @param stockBacklog {@code repl-backlog-size} for the stock servers, which cannot resync from
   *     disk
   */
  ReplicationChain(String kinds, String stockBacklog) {
    for (char kind : kinds.toCharArray()) {
      nodes.add(new Node(kind == 'M' ? millrace() : stock(stockBacklog)));
    }
    for (int i = 1; i < nodes.size(); i++) {
      nodes.get(i).follow(nodes.get(i - 1));
      awaitEqual(nodes.subList(0, i + 1));
    }
  }

  private static LiveServer millrace() {
    return LiveServer.start(
        "--repl-backlog-size",
        "64kb",
        "--aof-segment-size",
        "1mb",
        "--auto-aof-rewrite-percentage",
        "0",
        "--save",
        "");
  }

  private static RealRedis stock(String backlog) {
    return RealRedis.start("--repl-backlog-size", backlog, "--enable-debug-command", "yes");
  }

  /** Shuts down or kills a Millrace server, then restarts it in the same role. */
  void restart(Node node, boolean graceful) {
    int index = nodes.indexOf(node);
    if (index == 0) {
      node.restart(graceful);
    } else {
      int port = nodes.get(index - 1).link.port();
      node.restart(graceful, "--replicaof", "127.0.0.1", Integer.toString(port));
    }
  }

  Node head() {
    return nodes.getFirst();
  }

  Node last() {
    return nodes.getLast();
  }

  /** The servers, the master first. */
  List<Node> nodes() {
    return nodes;
  }

  /**
   * Promotes the second server. The old master becomes a replica of the new master, and the third
   * server replicates from the old master. Writes are paused first, as in any manual failover.
   * Otherwise even one unreplicated PING, or a DEL for an expired key, would make the servers
   * diverge.
   */
  void promoteSecond() {
    Node old = head();
    old.server.client().text("CONFIG", "SET", "repl-ping-replica-period", "3600");
    old.server.client().text("CLIENT", "PAUSE", "600000", "WRITE");
    awaitEqual();
    nodes.removeFirst();
    head().server.client().text("REPLICAOF", "NO", "ONE");
    old.follow(head());
    old.server.client().text("CLIENT", "UNPAUSE");
    old.server.client().text("CONFIG", "SET", "repl-ping-replica-period", "10");
    for (Node other : nodes.subList(1, nodes.size())) {
      other.follow(old);
    }
    nodes.add(1, old);
  }

  /** Returns the total number of full syncs across all servers. */
  long fullSyncs() {
    return nodes.stream().mapToLong(Node::fullSyncs).sum();
  }

  /** Returns the server log lines about resyncs. */
  String resyncs() {
    StringBuilder lines = new StringBuilder();
    for (Node node : nodes) {
      String log = node.server.log();
      lines.append("\n").append(node.server.port()).append(":\n");
      log.lines()
          .filter(line -> line.matches("(?i).*(resync|psync|full sync|history|following).*"))
          .forEach(line -> lines.append(line).append('\n'));
    }
    return lines.toString();
  }

  /** Waits until all servers reach the same offset, then compares their datasets. */
  void awaitEqual() {
    awaitEqual(nodes);
  }

  private static void awaitEqual(List<Node> chain) {
    Peer[] replicas = chain.stream().skip(1).map(node -> node.server).toArray(Peer[]::new);
    Followers.awaitEqual(chain.getFirst().server, replicas);
  }

  /**
   * Checks that the AOFs of all Millrace servers hold the same bytes at the same offsets (law L1).
   */
  void compareLogs() throws IOException {
    Path first = null;
    for (Node node : nodes) {
      if (!(node.server instanceof LiveServer millrace)) {
        continue;
      }
      long offset = millrace.offset();
      await()
          .atMost(Followers.TIMEOUT)
          .until(() -> millrace.infoNumber("replication", "log_written_offset") >= offset);
      Path log = millrace.logDirectory();
      // The AOF may have grown since the offset was read, because an expiring key appends a DEL.
      assertThat(Segments.end(log)).isGreaterThanOrEqualTo(offset);
      if (first == null) {
        first = log;
      } else {
        compareLogs(first, log);
      }
    }
  }

  /**
   * Compares two AOFs in chunks, because after a long run an AOF does not fit in the test's heap.
   */
  private static void compareLogs(Path one, Path other) throws IOException {
    long from =
        Math.max(
            Segments.start(Segments.of(one).getFirst()),
            Segments.start(Segments.of(other).getFirst()));
    long to = Math.min(Segments.end(one), Segments.end(other));
    assertThat(from).as("what two logs both hold").isLessThan(to);
    try (InputStream ours = Segments.from(from, one);
        InputStream theirs = Segments.from(from, other)) {
      for (long at = from; at < to; at += COMPARED_BYTES) {
        int bytes = (int) Math.min(COMPARED_BYTES, to - at);
        assertThat(ours.readNBytes(bytes)).as("from %d on", at).isEqualTo(theirs.readNBytes(bytes));
      }
    }
  }

  @Override
  public void close() {
    nodes.reversed().forEach(Node::close);
  }
}
