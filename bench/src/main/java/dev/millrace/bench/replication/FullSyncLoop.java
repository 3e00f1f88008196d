package dev.millrace.bench.replication;

import dev.millrace.bench.comparison.Table;
import dev.millrace.bench.load.ClosedLoop;
import dev.millrace.bench.load.Form;
import dev.millrace.bench.load.Measured;
import dev.millrace.bench.servers.Contender;
import dev.millrace.bench.servers.MeasuredServer;
import dev.millrace.bench.servers.PlainClient;
import dev.millrace.bench.servers.Replica;
import dev.millrace.process.SlowLink;
import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.OptionalLong;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * Reproduces the commonly reported full sync loop: a master under full write load repeatedly
 * disconnects a slow, syncing replica for exceeding the output buffer limit.
 *
 * <p>Owned by: the main thread.
 */
@Command(
    name = "complaint",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    showDefaultValues = true,
    description = "Write at full speed during the full sync of a slow replica.")
final class FullSyncLoop implements Callable<Integer> {

  @Option(names = "--seconds", description = "How long to write.", defaultValue = "90")
  private double seconds;

  @Option(
      names = "--writes-max",
      description = "Maximum number of writes.",
      defaultValue = "100000000")
  private long writesMax;

  @Option(
      names = "--keys",
      description = "Number of keys that are preloaded and then written to.",
      defaultValue = "1000000")
  private long keys;

  @Option(names = "--value-bytes", description = "Value size in bytes.", defaultValue = "500")
  private int valueBytes;

  @Option(names = "--pipeline", description = "Pipeline depth.", defaultValue = "1")
  private int pipeline;

  @Option(
      names = "--link-megabytes",
      description = "Bandwidth of the replica's link, in MB/s.",
      defaultValue = "10")
  private double linkMegabytes;

  @Option(
      names = "--replica-buffer",
      description = "client-output-buffer-limit for replicas (default: Redis's).",
      defaultValue = "256mb 64mb 60")
  private String replicaBuffer = "";

  @Option(
      names = "--level-seconds",
      description = "How long to wait for the replica after the writes end.",
      defaultValue = "900")
  private double catchUpSeconds;

  @Mixin private final Contest contest;

  FullSyncLoop(Contender millrace) {
    contest = new Contest(millrace);
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    contest.requirePositive("--seconds", seconds);
    contest.requirePositive("--keys", (double) keys);
    contest.requirePositive("--pipeline", pipeline);
    contest.requirePositive("--link-megabytes", linkMegabytes);
    Table table = new Table();
    for (Contender contender : contest.contenders(contest.redis())) {
      measure(contender, table);
    }
    contest.print(
        table.markdown(
            String.format(
                Locale.ROOT,
                "%,.0f s of SETs at full speed, %d connections, pipeline %d, %d-byte values,"
                    + " %,d preloaded keys; a stock replica starts its full sync when the writes"
                    + " start, over a link of %.1f MB/s; client-output-buffer-limit replica %s.",
                seconds,
                contest.connections(),
                pipeline,
                valueBytes,
                keys,
                linkMegabytes,
                replicaBuffer)));
    return 0;
  }

  private void measure(Contender contender, Table table) throws IOException, InterruptedException {
    Contender limited =
        contender.with(
            contender.title(),
            Contest.directive("client-output-buffer-limit", "replica " + replicaBuffer));
    try (MeasuredServer master = contest.start(limited);
        PlainClient client = new PlainClient(master.port());
        MemoryWatch memory = new MemoryWatch(master, false);
        SlowLink link = SlowLink.to(master.port(), (long) (linkMegabytes * Contest.MEGABYTE))) {
      contest.fill(master, client, keys, valueBytes);
      Thread.sleep(Contest.SETTLE_MILLIS);
      MemoryWatch.Usage before = memory.restart();
      try (Replica replica = Replica.stock(contest.redisServer(), List.of(), link.port())) {
        contest.log("%s: writing for %.0f s", contender.title(), seconds);
        Measured load = writeAtFullSpeed(master);
        OptionalLong lag = replica.lagBytes(client);
        contest.log("%s: waiting for the replica to catch up", contender.title());
        OptionalLong catchUpNanos = replica.awaitCaughtUp(client, Contest.nanos(catchUpSeconds));
        MemoryWatch.Usage highest = memory.highest();

        table.contender(contender.title());
        table.count("writes done", load.requests());
        table.put("writes/s", String.format(Locale.ROOT, "%,.0f", load.requestsPerSecond()));
        table.count("full syncs", client.info("stats", "sync_full"));
        table.count("partial resyncs", client.info("stats", "sync_partial_ok"));
        table.count("times the master dropped the replica's link", link.drops());
        if (lag.isPresent()) {
          table.megabytes("replica lag when the writes end, MB", lag.getAsLong());
        } else {
          table.put("replica lag when the writes end, MB", "has no dataset yet");
        }
        table.megabytes("total received by the replica, MB", replica.receivedBytes());
        table.seconds("time to catch up after that, s", catchUpNanos);
        table.megabytes(
            "master's peak used_memory above the dataset, MB",
            highest.usedBytes() - before.usedBytes());
        table.megabytes(
            "master's peak growth in resident memory, MB",
            highest.residentBytes() - before.residentBytes());
      }
    }
  }

  private Measured writeAtFullSpeed(MeasuredServer master) throws IOException {
    return new ClosedLoop(
            master.port(),
            contest.connections(),
            pipeline,
            Form.SET,
            Contest.value(valueBytes),
            Contest.randomKeys(keys))
        .run(writesMax, Contest.nanos(seconds));
  }
}
