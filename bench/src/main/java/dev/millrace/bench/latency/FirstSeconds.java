package dev.millrace.bench.latency;

import static dev.millrace.bench.comparison.Markdown.format;
import static dev.millrace.bench.servers.Time.nanos;

import dev.millrace.bench.comparison.Markdown;
import dev.millrace.bench.load.Form;
import dev.millrace.bench.load.KeyDraw;
import dev.millrace.bench.load.LoadGenerator;
import dev.millrace.bench.load.NativeLoad;
import dev.millrace.bench.load.Run;
import dev.millrace.bench.load.Traffic;
import dev.millrace.bench.servers.Contender;
import dev.millrace.bench.servers.Durability;
import dev.millrace.bench.servers.MeasuredServer;
import dev.millrace.bench.servers.Time;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Measures client latency in the first seconds after a restart and after a replica's promotion. */
@Command(
    name = "bench/latency first",
    description =
        "Compare the latency of the first seconds after a restart and after a promotion with that of later.")
final class FirstSeconds extends LatencyCommand {
  private static final Traffic TRAFFIC =
      new Traffic(Form.MIX, CONNECTIONS, 1, 1000, Traffic.Security.PLAIN);
  private static final int WAIT_SECONDS_MAX = 300;

  @Option(names = "--rate", description = "Requests per second.")
  private int perSecond = 20_000;

  @Option(names = "--keys", description = "Number of keys, each with 1,000 bytes.")
  private int keys = 1_000_000;

  @Option(names = "--seconds", description = "Length of each measurement.")
  private double seconds = 2;

  @Option(names = "--later", description = "Seconds of load between the two measurements.")
  private double laterSeconds = 60;

  @Option(
      names = "--replica-seconds",
      description = "How long the replica is in sync before its promotion.")
  private double replicaSeconds = 30;

  private final List<String> rows = new ArrayList<>();

  @Override
  protected void readOptions() {
    super.readOptions();
    require(perSecond >= 1, "--rate must be at least 1");
    require(keys >= 1, "--keys must be at least 1");
    require(Math.min(seconds, laterSeconds) >= 0.01, "--seconds and --later must be at least 0.01");
  }

  @Override
  void measure(LoadGenerator generator) throws IOException, InterruptedException {
    Path keyFile = generator.drawKeys(keys, KeyDraw.uniform(keys, new SplittableRandom(seed)));
    for (Contender contender : lineup.all()) {
      progress.println("filling " + contender.title());
      try (MeasuredServer filled = start(contender)) {
        generator.fill(filled.port(), keys, TRAFFIC.valueBytes());
        filled.call("BGREWRITEAOF");
        await(filled, "aof_rewrite_in_progress:0\r\naof_rewrite_scheduled:0");
        long killedAt = System.nanoTime();
        try (MeasuredServer restarted = filled.killAndStart()) {
          String event = format("a restart of %.2f s", (System.nanoTime() - killedAt) / 1e9);
          measure(restarted, event, generator, keyFile);
          measurePromotion(restarted, generator, keyFile);
        }
      }
    }
  }

  private void measurePromotion(MeasuredServer master, LoadGenerator generator, Path keyFile)
      throws IOException, InterruptedException {
    try (MeasuredServer replica = start(master.contender())) {
      replica.call("REPLICAOF 127.0.0.1 " + master.port());
      await(replica, "master_link_status:up");
      Time.sleep(replicaSeconds);
      master.kill();
      replica.call("REPLICAOF NO ONE");
      measure(replica, "a promotion", generator, keyFile);
    }
  }

  private void measure(MeasuredServer server, String event, LoadGenerator generator, Path keyFile)
      throws IOException, InterruptedException {
    try (NativeLoad load = generator.connect(server.port(), TRAFFIC, keyFile)) {
      generatorIo = load.title();
      Run.Percentiles first = load.runAtRate(nanos(seconds), perSecond, 1).latency();
      progress.println("measuring " + server.name() + " after " + event);
      load.runAtRate(nanos(laterSeconds), perSecond, 2);
      Run.Percentiles later = load.runAtRate(nanos(seconds), perSecond, 1).latency();
      rows.add(
          format(
              "%s after %s | %.0f | %.0f | %.0f | %.0f | **%.1f**",
              server.name(),
              event,
              first.p50(),
              first.p99(),
              later.p50(),
              later.p99(),
              first.p99() / later.p99()));
    }
  }

  private MeasuredServer start(Contender contender) throws IOException, InterruptedException {
    return new MeasuredServer(contender, List.of(), Durability.EVERYSEC.directives());
  }

  private static void await(MeasuredServer server, String info)
      throws IOException, InterruptedException {
    String command = "INFO persistence replication";
    Time.await(info, 100, WAIT_SECONDS_MAX, () -> server.call(command).contains(info));
  }

  @Override
  protected String report() {
    return format(
            "## The first seconds\n\n- %,d requests per second for %s s, and again after %s s of that load; %,d keys; `appendonly yes`%s.\n",
            perSecond, seconds, laterSeconds, keys, lineupOptions.describeDirectives())
        + describeConditions()
        + Markdown.table(
            "Latency in µs",
            "server | p50 at first | p99 at first | p50 later | p99 later | ratio of p99",
            rows);
  }
}
