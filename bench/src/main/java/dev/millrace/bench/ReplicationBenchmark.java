package dev.millrace.bench;

import dev.millrace.bench.replication.PartialResync;
import dev.millrace.bench.servers.PlainClient;
import dev.millrace.engine.config.ConfigFileException;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.OperationsPerInvocation;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;

/**
 * Measures the steps that bring a replica up to date: a snapshot, a partial resync from the AOF,
 * and applying the replication stream. Results are per key or per SET, with 64-byte values.
 */
@OperationsPerInvocation(ReplicationBenchmark.KEYS)
@SuppressWarnings("NullAway.Init")
public class ReplicationBenchmark extends Microbenchmark {
  static final int KEYS = 100_000;

  /**
   * A master with one SET per key in its AOF. Its backlog is tiny, so resyncs are served from disk.
   */
  @State(Scope.Thread)
  public static class Master {
    private final ByteBuffer received = ByteBuffer.allocateDirect(1 << 20);
    private ServerInProcess server;
    private String replicationId;
    private long streamBytes;

    /** Starts the master and writes the keys. */
    @Setup
    public void start() throws IOException, ConfigFileException {
      server = new ServerInProcess("--repl-backlog-size", "16kb");
      server.client().fill(KEYS, 64);
      replicationId =
          Objects.requireNonNull(server.client().info("replication").get("master_replid"));
      streamBytes = server.client().info("replication", "master_repl_offset");
    }

    /** Stops the master. */
    @TearDown
    public void stop() throws IOException, InterruptedException {
      server.stop();
    }
  }

  /**
   * A replica server. The benchmark pretends to be its master, and sends it the replication stream
   * over a socket.
   */
  @State(Scope.Thread)
  public static class Replica {
    /** An empty RDB file, without a checksum. */
    private static final String EMPTY_BASE = "REDIS0009\u00ff\0\0\0\0\0\0\0\0";

    private static final byte[] GETACK = latin1(PlainClient.command("REPLCONF", "GETACK", "*"));

    private final byte[] sets = Requests.pipeline(Requests::set, KEYS);
    private ServerInProcess server;
    private Socket link;
    private BufferedReader lines;
    private long offset;

    /** Starts the replica, and answers its handshake with an empty dataset. */
    @Setup
    public void start() throws IOException, ConfigFileException {
      try (ServerSocket listener = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
        server =
            new ServerInProcess(
                "--replicaof", "127.0.0.1", Integer.toString(listener.getLocalPort()));
        link = listener.accept();
      }
      link.setTcpNoDelay(true);
      lines =
          new BufferedReader(
              new InputStreamReader(link.getInputStream(), StandardCharsets.ISO_8859_1));
      for (String name = nextCommand().getFirst();
          !name.equals("PSYNC");
          name = nextCommand().getFirst()) {
        link.getOutputStream().write(latin1(name.equals("PING") ? "+PONG\r\n" : "+OK\r\n"));
      }
      String header = "+FULLRESYNC " + "a".repeat(40) + " 0\r\n$" + EMPTY_BASE.length() + "\r\n";
      link.getOutputStream().write(latin1(header + EMPTY_BASE));
    }

    private List<String> nextCommand() throws IOException {
      String header;
      do {
        header = nextLine();
      } while (header.isEmpty());
      List<String> arguments = new ArrayList<>();
      for (int left = Integer.parseInt(header.substring(1)); left > 0; left--) {
        nextLine();
        arguments.add(nextLine());
      }
      return arguments;
    }

    private String nextLine() throws IOException {
      return Objects.requireNonNull(lines.readLine(), "the replica has closed its link");
    }

    /** Stops the replica. */
    @TearDown
    public void stop() throws IOException, InterruptedException {
      link.close();
      server.stop();
    }
  }

  /** Measures SAVE, including the fsync. */
  @Benchmark
  public String snapshot(Master master) throws IOException {
    return master.server.client().call("SAVE");
  }

  /** PSYNC from the first offset, which the master serves from its AOF by {@code sendfile}. */
  @Benchmark
  public void resyncFromDisk(Master master) throws IOException {
    try (SocketChannel link =
        PartialResync.open(master.server.port(), master.replicationId, "plain")) {
      PartialResync.discard(link, master.streamBytes, master.received);
    }
  }

  /** Measures the time from sending the first byte until the replica has applied the last SET. */
  @Benchmark
  public long apply(Replica replica) throws IOException {
    replica.link.getOutputStream().write(replica.sets);
    replica.link.getOutputStream().write(Replica.GETACK);
    long wanted = replica.offset + replica.sets.length;
    replica.offset = wanted + Replica.GETACK.length;
    List<String> arguments;
    do {
      arguments = replica.nextCommand();
    } while (!arguments.get(1).equals("ACK") || Long.parseLong(arguments.get(2)) < wanted);
    return wanted;
  }

  private static byte[] latin1(String text) {
    return text.getBytes(StandardCharsets.ISO_8859_1);
  }
}
