package dev.millrace.bench.replication;

import dev.millrace.bench.comparison.Table;
import dev.millrace.bench.servers.Contender;
import dev.millrace.bench.servers.MeasuredServer;
import dev.millrace.bench.servers.PlainClient;
import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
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
    mixinStandardHelpOptions = true,
    sortOptions = false,
    showDefaultValues = true,
    description = "Measure how much history a retention size holds with aof-compression.")
final class RetainedHistory implements Callable<Integer> {
  private static final double SAMPLE_SECONDS = 0.5;

  @Option(
      names = "--retention-megabytes",
      description = "aof-retention-size.",
      defaultValue = "2000")
  private double retentionMegabytes;

  @Option(names = "--dataset-megabytes", description = "Size of the values.", defaultValue = "100")
  private double datasetMegabytes;

  @Option(names = "--rate", description = "Writes per second offered.", defaultValue = "100000")
  private double rate;

  @Mixin private final Contest contest;

  RetainedHistory(Contender millrace) {
    contest = new Contest(millrace);
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    contest.requirePositive("--retention-megabytes", retentionMegabytes);
    contest.requirePositive("--dataset-megabytes", datasetMegabytes);
    contest.requirePositive("--rate", rate);
    ShopLoad load = new ShopLoad(datasetMegabytes);
    Table table = new Table();
    double plain = measure("no", load, table);
    table.decimal("relative to plain segments", 1);
    table.decimal("relative to plain segments", measure("yes", load, table) / plain);
    contest.print(
        table.markdown(
            String.format(
                Locale.ROOT,
                "A web shop with %,.0f MB of sessions offers %,.0f writes/s. The history that a"
                    + " replica can resume from is sampled twice a second while retention deletes."
                    + " %s",
                datasetMegabytes,
                rate,
                contest.describeSettings(List.of("aof-retention-size=" + retentionBytes())))));
    return 0;
  }

  private long retentionBytes() {
    return (long) (retentionMegabytes * Contest.MEGABYTE);
  }

  /**
   * Measures one compression setting. Samples how many bytes of the stream the server retains, and
   * returns the minimum.
   */
  private long measure(String compression, ShopLoad load, Table table)
      throws IOException, InterruptedException {
    Contender contender = CompressionCost.contender(contest, compression);
    List<String> retention = Contest.directive("aof-retention-size", "" + retentionBytes());
    try (MeasuredServer server = contest.startWithDefaults(contender, List.of(), retention);
        PlainClient client = new PlainClient(server.port())) {
      load.fill(client);
      LongSummaryStatistics history = new LongSummaryStatistics();
      long start = System.nanoTime();
      long deleted = 0;
      while (deleted < retentionBytes() / 2) {
        load.run(server.port(), rate, SAMPLE_SECONDS);
        Map<String, String> info = client.info("replication");
        deleted = PlainClient.number(info, "log_first_byte_offset") - 1;
        if (deleted > 0) {
          history.accept(PlainClient.number(info, "log_written_offset") - deleted);
        }
      }
      table.contender(contender.title());
      table.megabytes("stream written, MB", client.info("replication", "master_repl_offset"));
      table.decimal("time, s", (System.nanoTime() - start) / 1e9);
      table.decimal("master's CPU time, s", server.facts().cpuMicros() / 1e6);
      table.megabytes("master's peak resident memory, MB", server.facts().residentPeakBytes());
      table.megabytes(
          "segment files at the end, MB", client.info("replication", "log_stored_bytes"));
      table.megabytes("most history, MB", history.getMax());
      table.megabytes("least history, MB", history.getMin());
      server.kill();
      return history.getMin();
    }
  }
}
