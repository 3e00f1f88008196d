package dev.millrace.bench.replication;

import dev.millrace.bench.comparison.Table;
import dev.millrace.bench.servers.Contender;
import dev.millrace.bench.servers.MeasuredServer;
import dev.millrace.bench.servers.PlainClient;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * Measures the master's CPU time for sending its whole replication stream by PSYNC. Covers all
 * combinations of plain or compressed segments with a plain or compressed link. The receiver
 * discards the data.
 *
 * <p>Owned by: the main thread.
 */
final class SendingCost {
  private static final int IDLE_MILLIS = 200;
  private static final long TIMEOUT_NANOS = TimeUnit.MINUTES.toNanos(20);

  private final Contest contest;
  private final int rounds;
  private final Table table = new Table();

  SendingCost(Contest contest, int rounds) {
    this.contest = contest;
    this.rounds = rounds;
  }

  /**
   * Runs the measurements, and returns a Markdown table. The caller must enable {@code
   * repl-compression} on the given server.
   */
  String measure(Contender millrace, ShopWrites shop, long bytes)
      throws IOException, InterruptedException {
    List<String> directives =
        new ArrayList<>(
            Contest.directive("aof-retention-size", Long.toString(3 * bytes + (1L << 30))));
    directives.addAll(Contest.directive("aof-compression", "no"));
    try (MeasuredServer master = contest.start(millrace.with(millrace.title(), directives));
        PlainClient client = new PlainClient(master.port())) {
      contest.log("writing %,d bytes", bytes);
      shop.write(client, bytes);
      // Take a new base snapshot, which also seals the open segment. Only segments before the
      // newest snapshot are compressed.
      client.call("BGREWRITEAOF");
      await("the rewrite", () -> client.info("persistence", "aof_rewrite_in_progress") == 0);
      measure("plain segments", master, client);
      client.call("CONFIG SET aof-compression yes");
      await(
          "the compression",
          () ->
              client.info("replication", "log_compressed_segments")
                  >= client.info("replication", "log_segments") - 1);
      measure("compressed segments", master, client);
      return table.markdown(
          String.format(
              Locale.ROOT,
              "Sending a stream of %,.0f MB from the page cache; means of %d rounds after the first.",
              bytes / 1e6,
              rounds));
    }
  }

  private void measure(String title, MeasuredServer master, PlainClient client) throws IOException {
    table.contender(title);
    for (String link : List.of("plain", "zstd")) {
      contest.log("sending %s on a %s link", title, link);
      // The first transfer is not measured: it verifies the checksums and warms up the JIT
      // compiler.
      long received = receive(master, client, link);
      long cpuMicros = master.facts().cpuMicros();
      for (int i = 0; i < rounds; i++) {
        receive(master, client, link);
      }
      table.count(
          link + " link: master's CPU time, ms",
          (master.facts().cpuMicros() - cpuMicros) / 1000 / rounds);
      table.megabytes(link + " link: sent, MB", received);
    }
  }

  /**
   * Fetches the whole stream by PSYNC and returns the number of bytes received.
   *
   * @param capability the value to send in REPLCONF capa. "plain" gives an uncompressed link,
   *     because the master ignores unknown capabilities
   */
  private static long receive(MeasuredServer master, PlainClient client, String capability)
      throws IOException {
    Map<String, String> before = client.info("replication");
    long end = sentBytes(before) + PlainClient.number(before, "master_repl_offset");
    String request = "PSYNC " + before.get("master_replid") + " 1\r\n";
    byte[] buffer = new byte[1 << 20];
    long received = 0;
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), master.port())) {
      socket
          .getOutputStream()
          .write(
              PlainClient.command("REPLCONF", "capa", capability)
                  .getBytes(StandardCharsets.US_ASCII));
      socket.getInputStream().skipNBytes("+OK\r\n".length());
      socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
      String reply = new String(socket.getInputStream().readNBytes(9), StandardCharsets.US_ASCII);
      if (!reply.equals("+CONTINUE")) {
        throw new IOException("unexpected reply to PSYNC: " + reply);
      }
      socket.setSoTimeout(IDLE_MILLIS);
      while (true) {
        try {
          int count = socket.getInputStream().read(buffer);
          if (count < 0) {
            throw new EOFException("the master closed the link");
          }
          received += count;
          // Send a keepalive, or a long transfer would hit repl-timeout.
          if (received / (64 << 20) != (received - count) / (64 << 20)) {
            socket.getOutputStream().write('\n');
          }
        } catch (SocketTimeoutException e) {
          if (sentBytes(client.info("replication")) >= end) {
            return received;
          }
        }
      }
    }
  }

  private static long sentBytes(Map<String, String> replication) throws IOException {
    return PlainClient.number(replication, "repl_bytes_from_log")
        + PlainClient.number(replication, "repl_bytes_from_backlog");
  }

  private interface Condition {
    boolean holds() throws IOException;
  }

  private static void await(String what, Condition condition)
      throws IOException, InterruptedException {
    long start = System.nanoTime();
    do {
      if (System.nanoTime() - start > TIMEOUT_NANOS) {
        throw new IOException(what + " did not finish");
      }
      TimeUnit.MILLISECONDS.sleep(Contest.SETTLE_MILLIS);
    } while (!condition.holds());
  }
}
