package dev.millrace.bench.replication;

import static dev.millrace.bench.comparison.Markdown.format;

import dev.millrace.bench.comparison.RunningServer;
import dev.millrace.bench.comparison.Table;
import dev.millrace.bench.servers.PlainClient;
import dev.millrace.bench.servers.Replica;
import dev.millrace.bench.servers.Saves;
import dev.millrace.bench.servers.Time;
import java.io.EOFException;
import java.io.IOException;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.util.List;
import java.util.Map;

/**
 * Measures the master's CPU time for sending its whole replication stream by PSYNC. Covers all
 * combinations of plain or compressed segments with a plain or compressed link. The receiver
 * discards the data.
 *
 * <p>Owned by: the main thread.
 */
final class SendingCost {
  private static final int IDLE_MILLIS = 200;
  private static final int POLL_MILLIS = 250;
  private static final int TIMEOUT_SECONDS = 1200;

  private final RunningServer master;
  private final int rounds;
  private final Table table = new Table();

  /** The master has {@code repl-compression}, and its stream in plain segments. */
  SendingCost(RunningServer master, int rounds) {
    this.master = master;
    this.rounds = rounds;
  }

  /** Returns a Markdown table. */
  String measure() throws IOException, InterruptedException {
    PlainClient client = master.client();
    // A new base seals the open segment, and only segments before the newest base are compressed.
    client.call("BGREWRITEAOF");
    Time.settle();
    Time.await(
        "the rewrite",
        POLL_MILLIS,
        TIMEOUT_SECONDS,
        () -> !Saves.of(client.info("persistence")).inProgress());
    measure("plain segments");
    client.call("CONFIG SET aof-compression yes");
    Time.await(
        "the compression",
        POLL_MILLIS,
        TIMEOUT_SECONDS,
        () ->
            client.info("replication", "log_compressed_segments")
                >= client.info("replication", "log_segments") - 1);
    measure("compressed segments");
    String heading = "Sending %,.0f MB from the page cache; means of %d rounds after the first.";
    return table.markdown(format(heading, Replica.masterOffset(client) / 1e6, rounds));
  }

  private void measure(String title) throws IOException {
    table.contender(title);
    for (String link : List.of("plain", "zstd")) {

      // The first transfer is not measured: it verifies the checksums and warms up the JIT
      // compiler.
      long received = receive(link);
      long cpuMicros = master.facts().cpuMicros();
      for (int i = 0; i < rounds; i++) {
        receive(link);
      }
      table.count(
          link + " link: master's CPU time, ms",
          (master.facts().cpuMicros() - cpuMicros) / 1000 / rounds);
      table.megabytes(link + " link: sent, MB", received);
    }
  }

  /** Fetches the whole stream by PSYNC and returns the number of bytes received. */
  private long receive(String capability) throws IOException {
    PlainClient client = master.client();
    Map<String, String> before = client.info("replication");
    long end = sentBytes(before) + PlainClient.number(before, "master_repl_offset");
    String id = before.getOrDefault("master_replid", "");
    byte[] buffer = new byte[1 << 20];
    long received = 0;
    try (Socket socket = PartialResync.open(master.plainPort(), id, capability).socket()) {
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
}
