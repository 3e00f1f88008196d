package dev.millrace.bench.servers;

import dev.millrace.process.ServerProcess;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Runs servers as cluster nodes. The first node owns all slots. */
public final class ClusterNodes {
  public static final int SLOTS = 16_384;

  private static final String ENABLED = "--cluster-enabled";
  private static final int POLL_MILLIS = 50;
  private static final long READY_NANOS_MAX = TimeUnit.SECONDS.toNanos(30);
  private static final int POLYNOMIAL = 0x1021;

  private ClusterNodes() {}

  /** Returns the contender with cluster mode enabled. */
  public static Contender of(Contender server) {
    String busPort = Integer.toString(ServerProcess.freePort());
    return server.with(
        server.title() + ", a cluster", List.of(ENABLED, "yes", "--cluster-port", busPort));
  }

  public static boolean isNode(MeasuredServer server) {
    return server.contender().ownDirectives().contains(ENABLED);
  }

  /** If the server is a cluster node, assigns all slots to it and waits until it serves them. */
  public static void assignSlots(MeasuredServer server) throws IOException, InterruptedException {
    if (!isNode(server)) {
      return;
    }
    try (PlainClient client = new PlainClient(server.port())) {
      client.call("CLUSTER ADDSLOTSRANGE 0 " + (SLOTS - 1));
      await(server, "cluster_state:ok");
    }
  }

  /** Adds a second node with CLUSTER MEET and waits until the cluster is up on both. */
  public static void join(MeasuredServer server, MeasuredServer newNode)
      throws IOException, InterruptedException {
    try (PlainClient client = new PlainClient(server.port())) {
      String busPort = newNode.contender().ownDirectives().getLast();
      client.call("CLUSTER MEET 127.0.0.1 " + newNode.port() + " " + busPort);
    }
    for (MeasuredServer node : List.of(server, newNode)) {
      await(node, "cluster_known_nodes:2");
      await(node, "cluster_state:ok");
    }
  }

  /** Waits until CLUSTER INFO contains the given text. */
  private static void await(MeasuredServer server, String wanted)
      throws IOException, InterruptedException {
    long deadline = System.nanoTime() + READY_NANOS_MAX;
    try (PlainClient client = new PlainClient(server.port())) {
      while (!client.call("CLUSTER INFO").contains(wanted)) {
        if (System.nanoTime() > deadline) {
          throw new IOException(server.name() + " did not reach " + wanted);
        }
        TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
      }
    }
  }

  /** The hash slot of a key that has no hash tag. */
  public static int slot(String key) {
    int checksum = 0;
    for (byte each : key.getBytes(StandardCharsets.US_ASCII)) {
      checksum ^= each << Byte.SIZE;
      for (int bit = 0; bit < Byte.SIZE; bit++) {
        boolean carry = (checksum & 0x8000) != 0;
        checksum = checksum << 1 ^ (carry ? POLYNOMIAL : 0);
      }
    }
    return checksum & SLOTS - 1;
  }
}
