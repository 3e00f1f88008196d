package dev.millrace.bench.replication;

import static dev.millrace.bench.comparison.Markdown.format;

import dev.millrace.bench.comparison.Resources;
import dev.millrace.bench.comparison.RunningServer;
import dev.millrace.bench.servers.Contender;
import dev.millrace.bench.servers.PlainClient;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Measures how much of the replication stream fits into {@code aof-retention-size}, with and
 * without compression. The benchmark keeps writing until the server has deleted {@code
 * aof-retention-size / 2} bytes of the stream.
 *
 * <p>Owned by: the main thread.
 */
@Command(
    name = "history",
    description = "Measure how much history a retention size holds with aof-compression.")
final class RetainedHistory extends ReplicationCommand {
  private static final double SAMPLE_SECONDS = 0.5;

  @Option(names = "--retention-megabytes", description = "aof-retention-size.")
  private double retentionMegabytes = 2000;

  @Option(names = "--dataset-megabytes", description = "Size of the values.")
  private double datasetMegabytes = 100;

  @Option(names = "--rate", description = "Writes per second offered.")
  private double rate = 100_000;

  private final List<Long> least = new ArrayList<>();

  RetainedHistory() {
    super("millrace");
  }

  @Override
  protected void readOptions() {
    requirePositive("--retention-megabytes", "--dataset-megabytes", "--rate");
    requireServers(1);
  }

  @Override
  protected String report() {
    return table.markdown(
        format(
            "A web shop with %,.0f MB of sessions offers %,.0f writes/s. The history that a replica can"
                + " resume from is sampled twice a second while retention deletes. Default settings"
                + " with aof-retention-size %d%s.",
            datasetMegabytes, rate, retentionBytes(), lineupOptions.describeDirectives()));
  }

  @Override
  protected void measure() throws IOException, InterruptedException {
    inTurn(CompressionCost.variants(millrace()), this::measure);
  }

  private long retentionBytes() {
    return (long) (retentionMegabytes * 1e6);
  }

  /** Samples how many bytes of the stream the server retains. */
  private void measure(Contender contender, Resources resources)
      throws IOException, InterruptedException {
    ShopLoad load = new ShopLoad(datasetMegabytes);
    RunningServer server =
        start(contender, List.of("--aof-retention-size", "" + retentionBytes()), resources);
    PlainClient client = server.client();
    load.fill(client);
    LongSummaryStatistics history = new LongSummaryStatistics();
    long start = System.nanoTime();
    long deleted = 0;
    while (deleted < retentionBytes() / 2) {
      load.run(server.plainPort(), rate, SAMPLE_SECONDS);
      Map<String, String> info = client.info("replication");
      deleted = PlainClient.number(info, "log_first_byte_offset") - 1;
      if (deleted > 0) {
        history.accept(PlainClient.number(info, "log_written_offset") - deleted);
      }
    }

    table.megabytes("stream written, MB", client.info("replication", "master_repl_offset"));
    table.decimal("time, s", (System.nanoTime() - start) / 1e9);
    table.decimal("master's CPU time, s", server.facts().cpuMicros() / 1e6);
    table.megabytes("master's peak resident memory, MB", server.facts().residentPeakBytes());
    table.megabytes("segment files at the end, MB", client.info("replication", "log_stored_bytes"));
    table.megabytes("most history, MB", history.getMax());
    table.megabytes("least history, MB", history.getMin());
    least.add(history.getMin());
    table.decimal("relative to plain segments", (double) least.getLast() / least.getFirst());
  }
}
