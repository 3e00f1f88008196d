package dev.millrace.bench.replication;

import dev.millrace.bench.comparison.Table;
import dev.millrace.bench.servers.Contender;
import dev.millrace.bench.servers.MeasuredServer;
import dev.millrace.bench.servers.PlainClient;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * Shows how close a resync gets to the hardware limit. Compares a PSYNC served from segment files
 * with a bare sendfile of the same files. Both transfers run alternately over loopback, and the
 * same reader discards the data.
 *
 * <p>Owned by: the main thread.
 */
@Command(
    name = "transfer",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    showDefaultValues = true,
    description =
        "Compare reading a replication stream by PSYNC with a bare sendfile of its segment files.")
final class StreamTransfer implements Callable<Integer> {
  private static final int READ_BYTES = 1 << 20;
  private static final int KEYS = 1000;

  @Option(names = "--gigabytes", description = "Length of the stream.", defaultValue = "1")
  private double gigabytes;

  @Option(names = "--value-bytes", description = "Value size in bytes.", defaultValue = "1000")
  private int valueBytes;

  @Option(names = "--rounds", description = "Number of rounds after the first.", defaultValue = "7")
  private int rounds;

  @Mixin private final Contest contest;

  StreamTransfer(Contender millrace) {
    contest = new Contest(millrace);
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    contest.requirePositive("--gigabytes", gigabytes);
    contest.requirePositive("--value-bytes", valueBytes);
    contest.requirePositive("--rounds", rounds);
    // Keep the backlog small so that the stream is served from disk.
    Contender contender =
        contest.millrace().with("Millrace", Contest.directive("repl-backlog-size", "1mb"));
    try (MeasuredServer server = contest.start(contender);
        PlainClient client = new PlainClient(server.port())) {
      long commands = Math.max(1, (long) (gigabytes * 1e9 / valueBytes));
      contest.log("writing %,d values", commands);
      String value = Contest.value(valueBytes);
      client.fill(
          commands,
          i -> PlainClient.command("SET", String.format(Locale.ROOT, "key:%d", i % KEYS), value));
      // With appendfsync always, the last reply guarantees that the whole stream is on disk.
      client.fill(1, i -> PlainClient.command("CONFIG", "SET", "appendfsync", "always"));
      client.fill(1, i -> PlainClient.command("SET", "last", value));
      Map<String, String> replication = client.info("replication");
      long bytes = PlainClient.number(replication, "master_repl_offset");
      String replicationId = replication.getOrDefault("master_replid", "");
      List<Path> segments = segments(server.directory());

      bareSendfile(segments, bytes); // JVM warm-up
      long first = psync(server, client, replicationId, bytes);
      double[] ratios = new double[rounds];
      long[] bareNanos = new long[rounds];
      long[] psyncNanos = new long[rounds];
      for (int i = 0; i < rounds; i++) {
        bareNanos[i] = bareSendfile(segments, bytes);
        psyncNanos[i] = psync(server, client, replicationId, bytes);
        ratios[i] = (double) bareNanos[i] / psyncNanos[i];
        contest.log(
            "round %d of %d: bare sendfile %,.0f MB/s, PSYNC %,.0f MB/s",
            i + 1,
            rounds,
            megabytesPerSecond(bytes, bareNanos[i]),
            megabytesPerSecond(bytes, psyncNanos[i]));
      }
      Table table = new Table();
      table.contender("MB/s");
      table.decimal("bare sendfile", megabytesPerSecond(bytes, median(bareNanos)));
      table.decimal("PSYNC", megabytesPerSecond(bytes, median(psyncNanos)));
      table.decimal(
          "first PSYNC, which verifies the segment checksums", megabytesPerSecond(bytes, first));
      Arrays.sort(ratios);
      contest.print(
          table.markdown(
              String.format(
                  Locale.ROOT,
                  "A stream of %,d bytes in %d segments, medians of %d rounds; PSYNC reaches %.2f of"
                      + " a bare sendfile (%.2f to %.2f).",
                  bytes,
                  segments.size(),
                  rounds,
                  ratios[rounds / 2],
                  ratios[0],
                  ratios[rounds - 1])));
    }
    return 0;
  }

  private static List<Path> segments(Path directory) throws IOException {
    try (Stream<Path> files = Files.walk(directory)) {
      return files
          .filter(file -> file.getFileName().toString().matches("stream-\\d{20}\\.aof"))
          .sorted(Comparator.comparing(Path::getFileName))
          .toList();
    }
  }

  /** Times a PSYNC of the whole stream, from the request to the last byte. */
  private static long psync(
      MeasuredServer server, PlainClient client, String replicationId, long bytes)
      throws IOException {
    long fullBefore = client.info("stats", "sync_full");
    long start = System.nanoTime();
    try (SocketChannel socket = connect(server.port())) {
      String request = PlainClient.command("PSYNC", replicationId, "1");
      socket.write(ByteBuffer.wrap(request.getBytes(StandardCharsets.US_ASCII)));
      String reply = line(socket);
      if (!reply.startsWith("+CONTINUE")) {
        throw new IOException("unexpected reply to PSYNC: " + reply);
      }
      read(socket, bytes);
    }
    long nanos = System.nanoTime() - start;
    if (client.info("stats", "sync_full") != fullBefore) {
      throw new IOException("expected a partial resync, got a full sync");
    }
    return nanos;
  }

  /**
   * The baseline: sends the segment files with plain sendfile, without a server. Returns the time
   * from connecting until the last byte arrives.
   */
  private static long bareSendfile(List<Path> segments, long bytes)
      throws IOException, InterruptedException {
    try (ServerSocketChannel listener = ServerSocketChannel.open()) {
      listener.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
      CompletableFuture<Void> sent = new CompletableFuture<>();
      Thread sender =
          Thread.ofPlatform()
              .name("bare-sendfile")
              .start(() -> {
                try {
                  send(listener, segments, bytes);
                  sent.complete(null);
                } catch (IOException | RuntimeException e) {
                  sent.completeExceptionally(e);
                }
              });
      long start = System.nanoTime();
      long nanos;
      try (SocketChannel socket =
          connect(((InetSocketAddress) listener.getLocalAddress()).getPort())) {
        read(socket, bytes);
        nanos = System.nanoTime() - start;
      }
      sender.join();
      sent.join();
      return nanos;
    }
  }

  private static void send(ServerSocketChannel listener, List<Path> segments, long bytes)
      throws IOException {
    try (SocketChannel socket = listener.accept()) {
      long left = bytes;
      for (Path segment : segments) {
        try (FileChannel file = FileChannel.open(segment)) {
          // The last segment may be preallocated beyond the written data.
          long end = Math.min(file.size(), left);
          for (long at = 0; at < end; ) {
            at += file.transferTo(at, end - at, socket);
          }
          left -= end;
        }
      }
    }
  }

  private static SocketChannel connect(int port) throws IOException {
    return SocketChannel.open(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
  }

  private static String line(SocketChannel socket) throws IOException {
    StringBuilder line = new StringBuilder();
    ByteBuffer one = ByteBuffer.allocate(1);
    while (line.isEmpty() || line.charAt(line.length() - 1) != '\n') {
      if (socket.read(one.clear()) < 0) {
        throw new EOFException("the server closed the connection");
      }
      line.append((char) one.get(0));
    }
    return line.toString().strip();
  }

  private static void read(SocketChannel socket, long bytes) throws IOException {
    ByteBuffer buffer = ByteBuffer.allocateDirect(READ_BYTES);
    for (long left = bytes; left > 0; ) {
      buffer.clear().limit((int) Math.min(READ_BYTES, left));
      int n = socket.read(buffer);
      if (n < 0) {
        throw new EOFException(left + " bytes are missing");
      }
      left -= n;
    }
  }

  private static long median(long[] values) {
    long[] sorted = values.clone();
    Arrays.sort(sorted);
    return sorted[sorted.length / 2];
  }

  private static double megabytesPerSecond(long bytes, long nanos) {
    return bytes * 1e3 / nanos;
  }
}
