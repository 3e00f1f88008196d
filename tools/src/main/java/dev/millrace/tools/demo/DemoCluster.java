package dev.millrace.tools.demo;

import dev.millrace.process.ServerProcess;
import dev.millrace.tools.resp.ErrorReply;
import dev.millrace.tools.resp.InfoText;
import dev.millrace.tools.resp.RespConnection;
import dev.millrace.tools.terminal.Screen;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * A local six-node cluster: three masters that share the slots, each with one replica.
 *
 * <p>Owned by: the demo's thread.
 */
final class DemoCluster {
  static final int MASTERS = 3;

  /** How many slots the first master owns initially. */
  static final int SLOTS_OF_FIRST = firstSlot(1);

  private static final int SLOTS = 16_384;
  private static final int NODE_TIMEOUT_MILLIS = 2_000;
  private static final int REPLY_MILLIS_MAX = 30_000;
  private static final int POLL_MILLIS = 20;
  private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(120);

  /** A node and its current process. */
  static final class Node {
    final String name;
    final int port = ServerProcess.freePort();
    private final int busPort = ServerProcess.freePort();
    private final List<String> command;
    private ServerProcess process;

    private Node(String name, DemoDirectory directory) throws IOException {
      this.name = name;
      this.command =
          MillraceProgram.of(
              List.of(),
              List.of(
                  "--port",
                  Integer.toString(port),
                  "--cluster-port",
                  Integer.toString(busPort),
                  "--bind",
                  "127.0.0.1",
                  "--dir",
                  directory.subdirectory(name).toString(),
                  "--cluster-enabled",
                  "yes",
                  "--cluster-node-timeout",
                  Integer.toString(NODE_TIMEOUT_MILLIS),
                  "--save",
                  "",
                  "--appendonly",
                  "yes"));
      this.process = directory.start(name, port, command);
    }

    RespConnection connect() throws IOException {
      return new RespConnection(port, REPLY_MILLIS_MAX);
    }

    private String ask(String... arguments) throws IOException {
      try (RespConnection node = connect()) {
        return node.call(arguments);
      }
    }

    InfoText replication() throws IOException {
      try (RespConnection node = connect()) {
        return node.info("replication");
      }
    }

    private InfoText cluster() throws IOException {
      try (RespConnection node = connect()) {
        return node.fields("CLUSTER", "INFO");
      }
    }

    /** Kills the node with SIGKILL, to simulate a crash. */
    void kill() {
      process.close();
    }
  }

  /** A condition to poll for. */
  @FunctionalInterface
  interface Condition {
    boolean holds() throws IOException;
  }

  private final DemoDirectory directory;
  private final List<Node> nodes = new ArrayList<>();

  /** Starts the nodes, which do not know each other yet. */
  DemoCluster(DemoDirectory directory) throws IOException, InterruptedException {
    this.directory = directory;
    for (int i = 1; i <= MASTERS; i++) {
      nodes.add(new Node("master-" + i, directory));
    }
    for (int i = 1; i <= MASTERS; i++) {
      nodes.add(new Node("replica-" + i, directory));
    }
    for (Node node : nodes) {
      node.process.awaitReady();
    }
  }

  Node master(int number) {
    return nodes.get(number);
  }

  Node replica(int number) {
    return nodes.get(MASTERS + number);
  }

  List<Node> all() {
    return List.copyOf(nodes);
  }

  /** The first slot of a master. */
  private static int firstSlot(int master) {
    return master * SLOTS / MASTERS;
  }

  /** Forms the cluster, like {@code redis-cli --cluster create}. */
  void join() throws IOException, InterruptedException {
    for (int i = 0; i < MASTERS; i++) {
      Node master = master(i);
      String first = Integer.toString(firstSlot(i));
      String last = Integer.toString(firstSlot(i + 1) - 1);
      master.ask("CLUSTER", "ADDSLOTSRANGE", first, last);
      master.ask("CLUSTER", "SET-CONFIG-EPOCH", Integer.toString(i + 1));
    }
    Node seed = master(0);
    for (Node node : nodes.subList(1, nodes.size())) {
      String port = Integer.toString(node.port);
      seed.ask("CLUSTER", "MEET", "127.0.0.1", port, Integer.toString(node.busPort));
    }
    await(
        "the nodes did not discover each other",
        () -> {
          for (Node node : nodes) {
            if (node.cluster().number("cluster_known_nodes") < nodes.size()) {
              return false;
            }
          }
          return true;
        });
    for (int i = 0; i < MASTERS; i++) {
      Node replica = replica(i);
      String master = master(i).ask("CLUSTER", "MYID");
      await(
          replica.name + " does not replicate from its master",
          () -> replica.ask("CLUSTER", "REPLICATE", master).equals("OK"));
    }
    await("the cluster did not become ready", this::isReady);
  }

  private boolean isReady() throws IOException {
    for (Node node : nodes) {
      if (!node.cluster().text("cluster_state").equals("ok")) {
        return false;
      }
    }
    for (int i = 0; i < MASTERS; i++) {
      if (!replica(i).replication().text("master_link_status").equals("up")) {
        return false;
      }
    }
    return true;
  }

  /** Waits until a replica reaches its master's current offset. */
  static void awaitCaughtUp(Node master, Node replica) throws IOException, InterruptedException {
    long end = master.replication().number("master_repl_offset");
    await(
        "a replica did not catch up",
        () -> {
          InfoText info = replica.replication();
          return info.text("master_link_status").equals("up")
              && info.number("slave_repl_offset") >= end;
        });
  }

  /** Restarts a killed node. */
  void restart(Node node) throws IOException, InterruptedException {
    node.process = directory.start(node.name, node.port, node.command);
    node.process.awaitReady();
  }

  /**
   * Waits up to two minutes for a condition.
   *
   * @param timeoutMessage the error message on timeout
   */
  static void await(String timeoutMessage, Condition condition)
      throws IOException, InterruptedException {
    long deadline = System.nanoTime() + TIMEOUT_NANOS;
    while (!holds(condition)) {
      if (System.nanoTime() > deadline) {
        throw new IOException(timeoutMessage);
      }
      TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
    }
  }

  private static boolean holds(Condition condition) throws IOException {
    try {
      return condition.holds();
    } catch (ErrorReply notYet) {
      // Keep polling. A node replies with an error while it is loading, or while it does not yet
      // know another node.
      return false;
    }
  }

  /** Prints the tail of each node's output, for troubleshooting. */
  void printLastOutput(Screen screen) {
    for (Node node : nodes) {
      screen.println("");
      screen.println("Last output of " + node.name + ":");
      screen.println(node.process.lastLines());
    }
  }
}
