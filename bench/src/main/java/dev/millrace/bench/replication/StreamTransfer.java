package dev.millrace.bench.replication;

import dev.millrace.bench.comparison.Figures;
import dev.millrace.bench.comparison.Resources;
import dev.millrace.bench.comparison.RunningServer;
import dev.millrace.bench.servers.Contender;
import dev.millrace.bench.servers.PlainClient;
import dev.millrace.bench.servers.Replica;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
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
    description = "Compare a PSYNC from disk with a bare sendfile of the segment files.")
final class StreamTransfer extends ReplicationCommand {

  private static final int KEYS = 1000;

  @Option(names = "--gigabytes", description = "Length of the stream.")
  private double gigabytes = 1;

  @Option(names = "--value-bytes", description = "Value size in bytes.")
  private int valueBytes = 1000;

  @Option(names = "--rounds", description = "Number of rounds after the first.")
  private int rounds = 7;

  private final ByteBuffer buffer = ByteBuffer.allocateDirect(1 << 20);

  StreamTransfer() {
    super("millrace");
  }

  @Override
  protected void readOptions() {
    requirePositive("--gigabytes", "--value-bytes", "--rounds");
    requireServers(1);
  }

  @Override
  protected String report() {
    return table.markdown("Medians and ranges of " + rounds + " rounds.");
  }

  @Override
  protected void measure()
      throws IOException,
          InterruptedException { // Keep the backlog small so that the stream is served from disk.
    inTurn(List.of(millrace().with(List.of("--repl-backlog-size", "1mb"))), this::measure);
  }

  private void measure(Contender contender, Resources resources)
      throws IOException, InterruptedException {
    RunningServer server = start(contender, BENCHMARK_SETTINGS, resources);
    PlainClient client = server.client();
    String value = ValueDraw.incompressible(valueBytes);
    long commands = Math.max(1, (long) (gigabytes * 1e9 / valueBytes));
    client.fill(commands, i -> PlainClient.command("SET", "key:" + i % KEYS, value));
    // With appendfsync always, the last reply guarantees that the whole stream is on disk.
    client.call("CONFIG SET appendfsync always");
    client.run(PlainClient.command("SET", "last", value));
    long bytes = Replica.masterOffset(client);
    List<Path> segments = segments(server.process().directory());
    bareSendfile(segments, bytes); // JVM warm-up
    table.decimal("first PSYNC, which verifies the checksums, MB/s", psync(server, bytes));
    List<Figures> runs = new ArrayList<>();
    while (runs.size() < rounds) {
      double bare = bareSendfile(segments, bytes);
      double psync = psync(server, bytes);
      runs.add(
          new Figures()
              .put("bare sendfile, MB/s", bare, 0)
              .put("PSYNC, MB/s", psync, 0)
              .put("ratio", psync / bare, 2));
    }
    runs.getFirst().titles().forEach(each -> table.put(each, Figures.medianAndRange(runs, each)));
    table.megabytes("stream, MB", bytes);
    table.count("segments", segments.size());
  }

  private static List<Path> segments(Path directory) throws IOException {
    try (Stream<Path> files = Files.walk(directory)) {
      return files
          .filter(file -> file.getFileName().toString().matches("stream-\\d{20}\\.aof"))
          .sorted(Comparator.comparing(Path::getFileName))
          .toList();
    }
  }

  /** Returns the MB/s of a PSYNC of the whole stream, from connecting to the last byte. */
  private double psync(RunningServer server, long bytes) throws IOException {
    String id = server.client().info("replication").getOrDefault("master_replid", "");
    long start = System.nanoTime();
    try (SocketChannel link = PartialResync.open(server.plainPort(), id, "plain")) {
      PartialResync.discard(link, bytes, buffer);
      return bytes * 1e3 / (System.nanoTime() - start);
    }
  }

  /** The baseline: the same for the segment files and plain sendfile, without a server. */
  private double bareSendfile(List<Path> segments, long bytes) throws IOException {
    try (ExecutorService sender = Executors.newSingleThreadExecutor();
        ServerSocketChannel listener = ServerSocketChannel.open()) {
      listener.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
      // If sending fails, bytes are missing, so receiving fails too.
      var _ = sender.submit(() -> send(listener, segments, bytes));
      long start = System.nanoTime();
      try (SocketChannel link = SocketChannel.open(listener.getLocalAddress())) {
        PartialResync.discard(link, bytes, buffer);
        return bytes * 1e3 / (System.nanoTime() - start);
      }
    }
  }

  private static long send(ServerSocketChannel listener, List<Path> segments, long bytes)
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
      return bytes - left;
    }
  }
}
