package dev.millrace.bench.applications;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.bench.ScriptRun;
import dev.millrace.bench.comparison.Comparison;
import dev.millrace.bench.comparison.Lineup;
import dev.millrace.bench.comparison.Sample;
import dev.millrace.bench.load.Run;
import dev.millrace.bench.servers.Contender;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the options and the report, and runs the benchmark at minimal size. */
class ApplicationsRunTest {
  private static final String SHORT =
      "--rounds 1 --seconds 0.2 --warmup-seconds 0.1 --replica-warmup-seconds 0 ";

  private static ScriptRun run(String arguments) {
    return ScriptRun.of("applications " + arguments);
  }

  private static Contender neverStarted(String title) {
    return Contender.redis(title, "false");
  }

  private static Sample second(long operations, long microsEach) {
    return new Sample(
        new Run(operations, 1_000_000_000, 0), Map.of("main", operations * microsEach * 1000));
  }

  private static Report.Row row(String title, Sample ours) {
    Comparison comparison = new Comparison(title, List.of("Fast", "Frugal"));
    comparison.add(Map.of("Ours", ours, "Fast", second(2000, 20), "Frugal", second(1000, 10)));
    return new Report.Row(
        comparison, Map.of("Ours", 90L << 20, "Fast", 9L << 20, "Frugal", 8L << 20));
  }

  @Test
  void theReportShouldCompareEachFigureWithItsBestPeer() {
    Report report =
        new Report(
            new Lineup(
                List.of(neverStarted("Ours")),
                List.of(),
                List.of(neverStarted("Fast"), neverStarted("Frugal"))));
    report.add(row("A", second(3000, 5)), row("A+", second(1000, 10)));
    report.add(row("B", second(3000, 80)), row("B+", second(4000, 90)));

    assertThat(report.markdown())
        .containsSubsequence(
            "CPU time",
            "| application | Ours | Fast | Frugal | Ours / best peer |",
            "| A | 5.0 | 20.0 | 10.0 | **0.50**",
            "alone |  |  |  | **2.00** |",
            "replica |  |  |  | **3.00** |",
            "Operations per second",
            "| A | 3,000 | 2,000 | 1,000 | **1.50**",
            "replica |  |  |  | **1.00** |",
            "Resident memory",
            "| B+ | 90 | 9 | 8 |");
    assertThat(report.chart()).contains(">B+<", ": 9.00<", "CPU time per operation");
  }

  @Test
  @Tag("server")
  @Tag("long")
  void everyApplicationShouldRunAloneAndWithAReplica(@TempDir Path directory) {
    Path out = directory.resolve("report.md");
    Path chart = directory.resolve("chart.svg");

    String report = run(SHORT + "--out " + out + " --chart " + chart).success();

    assertThat(out).content(StandardCharsets.UTF_8).isEqualTo(report);
    for (Application each : Application.values()) {
      assertThat(report).contains(each.title() + " |", each.title() + ", with a replica |");
      assertThat(chart).content().contains(each.title());
    }
  }

  @Test
  @Tag("server")
  @Tag("long")
  void aFailedApplicationShouldFailTheRunWithItsCause() {
    assertThat(
            run(SHORT + "--only bullmq --millrace maxmemory=1")
                .failure("failed: Millrace", "OOM command not allowed"))
        .contains("Incomplete: BullMQ");
  }
}
