package dev.millrace.bench.replication;

import static dev.millrace.bench.comparison.Markdown.format;

import dev.millrace.bench.comparison.Resources;
import dev.millrace.bench.comparison.RunningServer;
import dev.millrace.bench.load.Measured;
import dev.millrace.bench.servers.Contender;
import dev.millrace.bench.servers.PlainClient;
import dev.millrace.bench.servers.Replica;
import dev.millrace.bench.servers.Time;
import dev.millrace.process.SlowLink;
import java.io.IOException;
import java.util.List;
import java.util.OptionalLong;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Reproduces the commonly reported full sync loop: a master under full write load repeatedly
 * disconnects a slow, syncing replica for exceeding the output buffer limit.
 *
 * <p>Owned by: the main thread.
 */
@Command(
    name = "slow-replica",
    description = "Write at full speed during the full sync of a slow replica.")
final class SlowReplica extends ReplicationCommand {

  @Option(names = "--seconds", description = "How long to write.")
  private double seconds = 90;

  @Option(names = "--writes-max", description = "Maximum number of writes.")
  private long writesMax = 100_000_000;

  @Option(names = "--keys", description = "Keys that are preloaded and then overwritten.")
  private long keys = 1_000_000;

  @Option(names = "--value-bytes", description = "Value size in bytes.")
  private int valueBytes = 500;

  @Option(names = "--pipeline", description = "Pipeline depth.")
  private int pipeline = 1;

  @Option(names = "--link-megabytes", description = "Rate of the replica's link, in MB/s.")
  private double linkMegabytes = 10;

  @Option(names = "--replica-buffer", description = "client-output-buffer-limit for replicas.")
  private String replicaBuffer = "256mb 64mb 60";

  @Option(names = "--level-seconds", description = "How long to wait for the replica to catch up.")
  private double catchUpSeconds = 900;

  SlowReplica() {
    super("millrace", "redis7");
  }

  @Override
  protected void readOptions() {
    requirePositive("--seconds", "--keys", "--pipeline", "--link-megabytes");
  }

  @Override
  protected String report() {
    return table.markdown(
        format(
            "%,.0f s of SETs at full speed, %d connections, pipeline %d, %d-byte values,"
                + " %,d preloaded keys; a stock replica starts its full sync when the writes"
                + " start, over a link of %.1f MB/s; client-output-buffer-limit replica %s.",
            seconds, connections, pipeline, valueBytes, keys, linkMegabytes, replicaBuffer));
  }

  @Override
  protected void measure() throws IOException, InterruptedException {
    inTurn(lineup.all(), this::measure);
  }

  private void measure(Contender contender, Resources resources)
      throws IOException, InterruptedException {
    List<String> limit = Contender.words("--client-output-buffer-limit replica " + replicaBuffer);
    RunningServer master = start(contender.with(limit), BENCHMARK_SETTINGS, resources);
    PlainClient client = master.client();
    try (MemoryWatch memory = new MemoryWatch(master.process(), false);
        SlowLink link = SlowLink.to(master.plainPort(), (long) (linkMegabytes * 1e6))) {
      fill(master, keys, valueBytes);
      Time.settle();
      memory.restart();
      String program = lineup.replicaProgram(contender, lineupOptions.redisServer());
      try (Replica replica = Replica.stock(program, List.of(), link.port())) {
        Measured load =
            overwrites(master, pipeline, keys, valueBytes).run(writesMax, Time.nanos(seconds));
        OptionalLong lag = replica.lagBytes(client);
        progress.println("waiting for the replica to catch up");
        OptionalLong nanos = replica.awaitCaughtUp(client, Time.nanos(catchUpSeconds));
        table.count("writes done", load.requests());
        table.count("writes/s", Math.round(load.requestsPerSecond()));
        table.count("full syncs", client.info("stats", "sync_full"));
        table.count("partial resyncs", client.info("stats", "sync_partial_ok"));
        table.count("times the master dropped the replica's link", link.drops());
        table.put(
            "replica lag when the writes end, MB",
            lag.isPresent() ? format("%,.1f", lag.getAsLong() / 1e6) : "has no dataset yet");
        table.megabytes("total received by the replica, MB", replica.receivedBytes());
        String waited = nanos.isPresent() ? format("%,.2f", nanos.getAsLong() / 1e9) : "never";
        table.put("time to catch up after that, s", waited);
        table.put(memory.growth());
      }
    }
  }
}
