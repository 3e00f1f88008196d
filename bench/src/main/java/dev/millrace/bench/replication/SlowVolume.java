package dev.millrace.bench.replication;

import static dev.millrace.bench.comparison.Markdown.format;

import dev.millrace.bench.comparison.Markdown;
import dev.millrace.bench.servers.Contender;
import dev.millrace.bench.servers.MeasuredServer;
import dev.millrace.bench.servers.PlainClient;
import dev.millrace.bench.servers.ThrottledVolume;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.HdrHistogram.Histogram;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Runs a write peak on a slow volume, then kills the server with {@code kill -9}. Measures write
 * throughput, read latency, and how many acknowledged writes are missing after the restart.
 *
 * <p>Owned by: the main thread.
 */
@Command(
    name = "slow-volume",
    description = "Write to a server whose volume is slow, kill it, and count the lost writes.")
final class SlowVolume extends ReplicationCommand {
  private static final List<String> APPEND_ONLY = List.of("--appendonly", "yes");

  @Option(names = "--fsync-seconds", description = "Delay of every fsync.")
  private double fsyncSeconds = 5;

  @Option(
      names = "--volume-megabytes",
      description = "Limit of writes to the data files, in MB/s; 0 means no limit.")
  private double volumeMegabytes = 0;

  @Option(names = "--seconds", description = "Duration of the shortest peak.")
  private double seconds = 12;

  @Option(
      names = "--kills",
      description =
          "Number of peaks for each server. Their ends are spread over one fsync delay, because"
              + " the loss depends on the moment of the kill.")
  private int kills = 2;

  @Option(names = "--warm-seconds", description = "Unmeasured load before the volume becomes slow.")
  private double warmSeconds = 5;

  @Option(names = "--rate", description = "Writes per second offered.")
  private double rate = 40_000;

  @Option(names = "--value-bytes", description = "Value size in bytes.")
  private int valueBytes = 1000;

  @Option(names = "--keys", description = "Number of distinct keys.")
  private int keys = 100_000;

  @Option(names = "--cc", description = "The C compiler.")
  private String compiler = "cc";

  @Override
  protected void readOptions() {
    requirePositive(
        "--fsync-seconds",
        "--seconds",
        "--kills",
        "--warm-seconds",
        "--rate",
        "--keys",
        "--connections");
    require(volumeMegabytes >= 0, "--volume-megabytes must not be negative");
    require(
        valueBytes >= NumberedWrites.DIGITS,
        "--value-bytes must be at least " + NumberedWrites.DIGITS);
  }

  @Override
  protected void measure() throws IOException, InterruptedException {
    try (ThrottledVolume volume = new ThrottledVolume(compiler)) {
      for (Contender contender : lineup.all()) {
        measure(contender, volume);
      }
    }
  }

  private void measure(Contender contender, ThrottledVolume volume)
      throws IOException, InterruptedException {
    List<WritePeak.Outcome> peaks = new ArrayList<>();
    long delayedFsyncs = 0;
    long limitedBytes = 0;
    for (int i = 0; i < kills; i++) {
      WritePeak.Outcome peak = peak(contender, volume, peakSeconds(i));
      requireSlowed(contender, volume, peak);
      peaks.add(peak);
      delayedFsyncs += volume.delayedFsyncs();
      limitedBytes += volume.limitedBytes();
    }
    table.contender(contender.title());
    double measuredSeconds = peaks.stream().mapToLong(WritePeak.Outcome::nanos).sum() / 1e9;
    reportClients(peaks, measuredSeconds);
    reportLosses(peaks);
    table.count("delayed fsyncs", delayedFsyncs);
    if (volumeMegabytes > 0) {
      table.megabytes("written to the volume, MB/s", (long) (limitedBytes / measuredSeconds));
    }
  }

  private double peakSeconds(int index) {
    return seconds + fsyncSeconds * index / kills;
  }

  private WritePeak.Outcome peak(Contender contender, ThrottledVolume volume, double peakSeconds)
      throws IOException, InterruptedException {
    WritePeak.Load load = new WritePeak.Load(connections, rate, keys, valueBytes);
    try (MeasuredServer server = new MeasuredServer(contender, volume.prepare(), APPEND_ONLY);
        WritePeak peak = new WritePeak(server.port(), load)) {
      Thread.sleep(Duration.ofNanos((long) (warmSeconds * 1e9)));
      progress.println(
          Markdown.format(
              "%s: writing to the slow volume for %.1f s", contender.title(), peakSeconds));
      volume.throttle((long) (fsyncSeconds * 1e9), (long) Math.ceil(volumeMegabytes * 1e6));
      peak.beginMeasuring();
      Thread.sleep(Duration.ofNanos((long) (peakSeconds * 1e9)));
      if (!server.process().isAlive()) {
        throw new IOException(
            contender.title() + " exited during the peak:\n" + server.lastLines());
      }
      peak.expectKill();
      try (MeasuredServer restarted = server.killAndStart();
          PlainClient client = new PlainClient(restarted.port())) {
        WritePeak.Outcome outcome = peak.outcome(client);
        restarted.kill();
        return outcome;
      }
    }
  }

  /**
   * Checks that throttling took effect; a server that bypasses LD_PRELOAD would see a fast volume.
   */
  private void requireSlowed(Contender contender, ThrottledVolume volume, WritePeak.Outcome peak)
      throws IOException {
    if (volume.delayedFsyncs() == 0) {
      throw new IOException(
          contender.title()
              + ": no fsync was delayed. The server ignores LD_PRELOAD, or it did not fsync"
              + " during the peak.");
    }
    // Count only the writes that certainly reached the disk while it was throttled. Each client's
    // first pipeline may have been written earlier, so leave it out.
    long inFlight = (long) connections * NumberedWrites.PIPELINE;
    long recoveredBytes = (peak.acknowledged() - peak.lost() - inFlight) * valueBytes;
    if (volumeMegabytes > 0 && volume.limitedBytes() < recoveredBytes / 2) {
      throw new IOException(
          format(
              "%s: the write limit did not take effect. %,d bytes of the peak were recovered,"
                  + " but only %,d were written under the limit.",
              contender.title(), recoveredBytes, volume.limitedBytes()));
    }
  }

  private void reportClients(List<WritePeak.Outcome> peaks, double measuredSeconds) {
    Histogram reads = peaks.getFirst().readMicros().copy();
    peaks.stream().skip(1).forEach(peak -> reads.add(peak.readMicros()));
    double writes = peaks.stream().mapToLong(WritePeak.Outcome::acknowledged).sum();
    table.count("acknowledged writes per second", Math.round(writes / measuredSeconds));
    table.megabytes("acknowledged values, MB/s", (long) (writes * valueBytes / measuredSeconds));
    table.decimal(
        "writers' max latency, ms",
        peaks.stream().mapToLong(WritePeak.Outcome::writeMicrosMax).max().orElseThrow() / 1000.0);
    table.decimal("readers' p50, ms", reads.getValueAtPercentile(50) / 1000.0);
    table.decimal("readers' p99, ms", reads.getValueAtPercentile(99) / 1000.0);
    table.decimal("readers' max latency, ms", reads.getMaxValue() / 1000.0);
  }

  private void reportLosses(List<WritePeak.Outcome> peaks) {
    List<String> lost = peaks.stream().map(peak -> format("%,d", peak.lost())).toList();
    List<String> ms = peaks.stream().map(peak -> format("%,.1f", peak.lostNanos() / 1e6)).toList();
    table.put("acknowledged writes lost by each kill -9", String.join("; ", lost));
    table.put("from the first to the last lost write, ms", String.join("; ", ms));
  }

  @Override
  protected String report() {
    String heading =
        format(
            "Every fsync takes %.1f s longer%s. %d writers offer %,.0f SETs/s of %,d bytes to %,d"
                + " keys in pipelines of %d, and one reader sends %d GETs/s. Each server is killed"
                + " after %s s. Latency is measured from each request's scheduled time. Settings:"
                + " each server's defaults, with appendonly yes%s.",
            fsyncSeconds,
            volumeMegabytes > 0
                ? format(", and files are written at %,.1f MB/s", volumeMegabytes)
                : "",
            connections,
            rate,
            valueBytes,
            keys,
            NumberedWrites.PIPELINE,
            WritePeak.READS_PER_SECOND,
            IntStream.range(0, kills)
                .mapToObj(i -> format("%.1f", peakSeconds(i)))
                .collect(Collectors.joining(" s and, in a new peak, after ")),
            lineupOptions.describeDirectives());
    return table.markdown(heading);
  }
}
