package dev.millrace.bench.servers;

import dev.millrace.process.ServerProcess;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;

/** Runs servers as cluster nodes. The first node owns all slots. */
public final class ClusterNodes {
  public static final int SLOTS = 16_384;

  private static final String ENABLED = "--cluster-enabled";
  private static final int POLL_MILLIS = 50;
  private static final int READY_SECONDS_MAX = 30;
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
    server.call("CLUSTER ADDSLOTSRANGE 0 " + (SLOTS - 1));
    await(server, "cluster_state:ok");
  }

  /** Adds a second node with CLUSTER MEET and waits until the cluster is up on both. */
  public static void join(MeasuredServer server, MeasuredServer newNode)
      throws IOException, InterruptedException {
    String busPort = newNode.contender().ownDirectives().getLast();
    server.call("CLUSTER MEET 127.0.0.1 " + newNode.port() + " " + busPort);
    for (MeasuredServer node : List.of(server, newNode)) {
      await(node, "cluster_known_nodes:2");
      await(node, "cluster_state:ok");
    }
  }

  /** Waits until CLUSTER INFO contains the given text. */
  private static void await(MeasuredServer server, String wanted)
      throws IOException, InterruptedException {
    String what = wanted + " on " + server.name();
    Time.await(
        what, POLL_MILLIS, READY_SECONDS_MAX, () -> server.call("CLUSTER INFO").contains(wanted));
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
