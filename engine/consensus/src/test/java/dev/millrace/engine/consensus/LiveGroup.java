package dev.millrace.engine.consensus;

import static org.awaitility.Awaitility.await;

import dev.millrace.engine.testing.LiveServer;
import dev.millrace.engine.testing.RespClient;
import dev.millrace.process.ServerProcess;
import dev.millrace.process.SlowLink;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A group of data nodes and one voter. Node-to-node and node-to-voter traffic passes through
 * proxies, so a node can be partitioned while clients still reach it.
 */
final class LiveGroup implements AutoCloseable {
  private static final long UNLIMITED = 1L << 40;
  private static final String SOURCE_OF_NODES = "127.0.0.9";
  private static final int CLIENT_TIMEOUT_MILLIS = 1_500;

  private final VoterProcess voter;
  private final List<LiveServer> nodes = new ArrayList<>();
  private final List<SlowLink> toNodes = new ArrayList<>();
  private final List<SlowLink> toVoter = new ArrayList<>();

  LiveGroup(int size, String... more) throws IOException, InterruptedException {
    int port = ServerProcess.freePort();
    voter = new VoterProcess(port, VoterProcess.address(port));
    for (int i = 0; i < size; i++) {
      SlowLink link = SlowLink.to(port, UNLIMITED);
      toVoter.add(link);
      // The voter must not record the node's direct address, which no partition cuts.
      link.failAfter(0);
      List<String> options = new ArrayList<>(List.of("--consensus-timeout", "500"));
      options.addAll(List.of("--consensus-voters", VoterProcess.address(link.port())));
      options.addAll(List.of("--bind-source-addr", SOURCE_OF_NODES));
      options.addAll(List.of(more));
      LiveServer node = LiveServer.start(options.toArray(String[]::new));
      nodes.add(node);
      SlowLink others = SlowLink.to(node.port(), UNLIMITED);
      toNodes.add(others);
      node.client()
          .text(
              "CONFIG",
              "SET",
              "replica-announce-ip",
              "127.0.0.1",
              "replica-announce-port",
              others.port());
      link.heal();
    }
  }

  VoterProcess voter() {
    return voter;
  }

  int size() {
    return nodes.size();
  }

  LiveServer node(int number) {
    return nodes.get(number);
  }

  /** Restarts a killed node. */
  void restart(int number) {
    nodes
        .get(number)
        .restart(
            "--replica-announce-ip",
            "127.0.0.1",
            "--replica-announce-port",
            Integer.toString(toNodes.get(number).port()));
  }

  /** The fields of a node's MILLRACE CONSENSUS reply; null if it does not respond. */
  @Nullable Map<String, String> state(int number) {
    LiveServer node = nodes.get(number);
    if (!node.isAlive()) {
      return null;
    }
    try (RespClient client = connectWithTimeout(node.port())) {
      List<?> fields = (List<?>) client.call("MILLRACE", "CONSENSUS");
      Map<String, String> state = new java.util.HashMap<>();
      for (int i = 0; fields != null && i + 1 < fields.size(); i += 2) {
        state.put(RespClient.render(fields.get(i)), RespClient.render(fields.get(i + 1)));
      }
      return state;
    } catch (IOException | UncheckedIOException | ClassCastException e) {
      return null;
    }
  }

  boolean isLeader(int number) {
    Map<String, String> state = state(number);
    return state != null && "leading".equals(state.get("state"));
  }

  boolean isInSync(int number) {
    try (RespClient client = RespClient.connect(nodes.get(number).port())) {
      return client.text("INFO", "consensus").contains("consensus_in_sync:1");
    }
  }

  /** Opens a client with a 1.5-second timeout. */
  static RespClient connectWithTimeout(int port) throws IOException {
    Socket socket = new Socket();
    try {
      socket.setTcpNoDelay(true);
      socket.connect(
          new InetSocketAddress(InetAddress.getLoopbackAddress(), port), CLIENT_TIMEOUT_MILLIS);
      RespClient client = RespClient.over(socket);
      socket.setSoTimeout(CLIENT_TIMEOUT_MILLIS);
      return client;
    } catch (IOException e) {
      socket.close();
      throw e;
    }
  }

  /**
   * Waits until there is a leader with at least {@code inSyncReplicas} in-sync followers. Returns
   * the index of the leader.
   */
  int awaitLeader(int inSyncReplicas) {
    int[] found = {-1};
    await()
        .atMost(Duration.ofSeconds(60))
        .pollInterval(Duration.ofMillis(20))
        .until(() -> {
          for (int i = 0; i < nodes.size(); i++) {
            Map<String, String> state = state(i);
            if (state != null
                && "leading".equals(state.get("state"))
                && Integer.parseInt(state.getOrDefault("copies", "0")) >= inSyncReplicas) {
              found[0] = i;
            }
          }
          return found[0] >= 0;
        });
    return found[0];
  }

  /** Partitions a node from the other nodes and the voter, but not from its clients. */
  void partition(int number) {
    for (List<SlowLink> links : List.of(toNodes, toVoter)) {
      links.get(number).blackholeFrom(SOURCE_OF_NODES);
    }
  }

  void heal(int number) {
    for (List<SlowLink> links : List.of(toNodes, toVoter)) {
      links.get(number).heal();
      links.get(number).closeConnections();
    }
  }

  /** The server logs of all nodes. */
  String logs() {
    return nodes.stream().map(LiveServer::log).collect(Collectors.joining("\n----\n"));
  }

  @Override
  public void close() {
    nodes.forEach(LiveServer::close);
    toNodes.forEach(SlowLink::close);
    toVoter.forEach(SlowLink::close);
    voter.close();
  }
}
