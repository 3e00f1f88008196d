package dev.millrace.tools.backup;

import static dev.millrace.tools.backup.BackupMetrics.gauge;

import dev.millrace.aof.files.FileErrors;
import dev.millrace.aof.format.TimeMark;
import dev.millrace.engine.protocol.PrometheusText;
import dev.millrace.tools.aof.BackupOwner;
import dev.millrace.tools.aof.Branch;
import dev.millrace.tools.aof.BranchTimes;
import dev.millrace.tools.aof.Location;
import dev.millrace.tools.aof.LocationOptions;
import dev.millrace.tools.aof.Moment;
import dev.millrace.tools.aof.ShardList;
import dev.millrace.tools.aof.Timeline;
import dev.millrace.tools.backup.target.RetentionOptions;
import dev.millrace.tools.restore.LostShard;
import dev.millrace.tools.restore.SlotHistory;
import io.prometheus.metrics.model.snapshots.MetricSnapshot;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * {@code millrace backup status}: prints the periods that a backup covers, as text or as Prometheus
 * metrics.
 */
@Command(
    name = "status",
    description = "Print the times that a backup covers, its gaps, its age and its size.",
    mixinStandardHelpOptions = true,
    footer = {
      "",
      "Exit code: 0 if the backup is recent and its listing shows nothing that prevents a restore, 1 otherwise."
    })
public final class StatusCommand implements Callable<Integer> {
  private final PrintWriter out;

  @Parameters(
      paramLabel = "DIR",
      description = "The backup's directory." + LocationOptions.OR_BUCKET)
  private String where = "";

  @Mixin private final LocationOptions locations = new LocationOptions();

  @Option(
      names = "--max-age",
      paramLabel = "DURATION",
      converter = RetentionOptions.DurationText.class,
      description = "The backup is stale if it ends longer ago than this (default: 5m).")
  private Duration ageMax = Duration.ofMinutes(5);

  @Option(names = "--prometheus", description = "Print metrics in the Prometheus text format.")
  private boolean prometheus;

  private final List<String> lines = new ArrayList<>();
  private long gaps;
  private long problems;

  /** Creates the command, which prints to {@code out}. */
  public StatusCommand(PrintWriter out) {
    this.out = out;
  }

  @Override
  public Integer call() throws IOException {
    try (Location location = locations.open(where)) {
      return print(location);
    } catch (IOException | UncheckedIOException e) {
      if (prometheus) {
        out.print(PrometheusText.of(List.of(okGauge(false))));
        out.flush();
      }
      throw e;
    }
  }

  int print(Location location) throws IOException {
    Map<String, ShardList.Shard> shards =
        location.shards().stream().collect(Collectors.toMap(ShardList.Shard::name, shard -> shard));
    BackupOwner owner = BackupOwner.of(location);
    if (owner != null) {
      lines.add("owner   " + owner.label() + ", since " + Moment.of(owner.sinceMillis()));
    }
    Map<String, Long> ends = new TreeMap<>();
    for (Timeline timeline : location.timelines()) {
      ShardList.Shard shard = shards.get(timeline.name());
      TimeMark first = timeline.branches().getFirst().times().first();
      if (shard != null && shard.absentUntil() != 0 && first != null) {
        gapBetween(shard.absentUntil(), first.millis(), shard.name() + " was not backed up yet");
      }
      long end = describe(timeline);
      timeline.replacementsUpTo(timeline.newest()).forEach(note -> lines.add("note    " + note));
      if (shard != null && shard.isGone()) {
        gapBetween(end, shard.goneSince(), shard.name() + " was no longer backed up");
      } else {
        ends.put(timeline.name(), end);
      }
    }
    long endMillis = ends.values().stream().min(Long::compare).orElse(Long.MAX_VALUE);
    for (LostShard lost : LostShard.allAt(location, Long.MAX_VALUE, endMillis)) {
      lines.add("error   " + lost.describe() + ". " + lost.remedy());
      problems++;
    }
    if (!shards.isEmpty()) {
      describeCluster(location, ends);
    }
    long ageSeconds = Math.max(0, System.currentTimeMillis() - endMillis) / 1000;
    long bytes = location.bytes();
    String status = problems > 0 ? "incomplete" : ageSeconds > ageMax.toSeconds() ? "stale" : "ok";
    if (prometheus) {
      out.print(
          PrometheusText.of(
              List.of(
                  okGauge(status.equals("ok")),
                  gauge(
                      "age_seconds",
                      "Time since the last moment that can be restored.",
                      ageSeconds),
                  gauge(
                      "end_timestamp_seconds",
                      "The last moment that can be restored.",
                      endMillis / 1000),
                  gauge("size_bytes", "Size of the backup.", bytes),
                  gauge("gaps", "Periods that cannot be restored by time.", gaps))));
      out.flush();
    } else {
      lines.forEach(out::println);
      out.println("age     " + (endMillis == 0 ? "unknown" : ageSeconds + " s"));
      out.println("size    " + bytes + " bytes");
      out.println("status  " + status);
    }
    return status.equals("ok") ? CommandLine.ExitCode.OK : CommandLine.ExitCode.SOFTWARE;
  }

  private void describeCluster(Location location, Map<String, Long> ends) throws IOException {
    for (ShardList.Shard shard : location.shards()) {
      if (shard.isGone() && !location.resolve(shard.name()).holdsDataset()) {
        gapBetween(shard.absentUntil(), shard.goneSince(), shard.name() + " was never backed up");
      }
    }
    ShardList.replacementsUpTo(location, Long.MAX_VALUE)
        .forEach(note -> lines.add("note    " + note));
    // Not an error, because the uploads of a healthy backup also end at different times.
    SlotHistory.of(location)
        .missedMoves(ends)
        .forEach(move -> lines.add("note    " + move.message()));
  }

  /**
   * Adds the report lines for one shard's backup. Returns the time at which that backup ends, or 0
   * if unknown.
   */
  private long describe(Timeline timeline) throws IOException {
    long endMillis = 0;
    for (Branch branch : timeline.branches()) {
      TimeMark first = timeline.firstMarkOf(branch);
      TimeMark last =
          first == null && endMillis != 0 ? null : branch.times().lastUpTo(branch.end());
      if (first != null && first.millis() / 1000 < endMillis / 1000) {
        lines.add(
            "note    from "
                + Moment.of(first.millis())
                + " on, a restore by time uses the next branch");
      }
      if (first != null) {
        gapBetween(endMillis, first.millis(), "not backed up");
      }
      lines.add(
          "covers  "
              + Moment.of(first == null ? 0 : first.millis())
              + " to "
              + Moment.of(last == null ? 0 : last.millis())
              + "  offsets "
              + branch.start()
              + " to "
              + branch.end()
              + ", bases: "
              + branch.bases().size()
              + "  "
              + branch.address());
      branch.gaps().forEach(gap -> lines.add("note    " + Branch.describe(gap)));
      Set<String> errors = new LinkedHashSet<>(branch.problems());
      try {
        for (BranchTimes.Gap gap : branch.times().gaps()) {
          if (first == null || gap.from().millis() < first.millis()) {
            continue;
          }
          gap(
              gap.from().millis(),
              gap.to().millis(),
              "times unknown; restore by offset "
                  + gap.from().offset()
                  + " to "
                  + gap.to().offset());
        }
      } catch (IOException e) {
        errors.add(FileErrors.of(e));
      }
      errors.forEach(problem -> lines.add("error   " + problem));
      problems += errors.size();
      branch.warnings().forEach(note -> lines.add("note    " + note));
      endMillis = last == null ? endMillis : last.millis();
    }
    return endMillis;
  }

  /**
   * Reports a gap if at least one whole second lies between the two times. Does nothing if the
   * first time is 0 (unknown).
   */
  private void gapBetween(long fromMillis, long toMillis, String why) {
    if (fromMillis != 0 && toMillis / 1000 > fromMillis / 1000 + 1) {
      gap(fromMillis, toMillis, why);
    }
  }

  private void gap(long fromMillis, long toMillis, String why) {
    gaps++;
    lines.add("gap     " + Moment.of(fromMillis) + " to " + Moment.of(toMillis) + "  " + why);
  }

  private static MetricSnapshot okGauge(boolean ok) {
    return gauge("ok", "1 if the backup is recent and no file is missing.", ok ? 1 : 0);
  }
}
