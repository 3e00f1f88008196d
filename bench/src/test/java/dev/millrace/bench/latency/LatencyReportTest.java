package dev.millrace.bench.latency;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.bench.comparison.Comparison;
import dev.millrace.bench.comparison.Lineup;
import dev.millrace.bench.comparison.Sample;
import dev.millrace.bench.load.Run;
import dev.millrace.bench.load.Run.Percentiles;
import dev.millrace.bench.servers.Contender;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Tests the tables with synthetic samples. */
class LatencyReportTest {
  private static final long NANOS = 2_000_000_000;
  private static final Lineup LINEUP =
      new Lineup(contenders("ours"), contenders("<old>"), contenders("quick", "steady"));

  private static List<Contender> contenders(String... titles) {
    return Arrays.stream(titles).map(title -> Contender.redis(title, title)).toList();
  }

  private static Sample sample(double scale, double p50, double p99, double percent) {
    Percentiles latency = new Percentiles(scale * p50, scale * p99, scale * 10 * p99);
    return new Sample(
        new Run(2000, NANOS, NANOS / 20, latency, new Percentiles(7, 9, 11)),
        Map.of("main", Math.round(scale * percent / 100 * NANOS), "forks", 0L));
  }

  /**
   * Builds the results of three benchmark rounds. Each round simulates a different machine speed.
   */
  private static Point point(String load) {
    Level level = Level.parse(load);
    Comparison rounds = new Comparison(level.title(50_000), LINEUP.peerTitles());
    for (double scale : new double[] {1, 4, 0.5}) {
      rounds.add(
          Map.of(
              "ours", sample(scale, 60, 300, 12),
              "<old>", sample(scale, 30, 100, 6),
              "quick", sample(scale, 40, 900, 10),
              "steady", sample(scale, 50, 200, 8)));
    }
    return new Point(level, 50_000, rounds);
  }

  @Test
  void shouldListMediansAndRatiosToTheBestCompetitor() {
    assertThat(new LatencyTables(LINEUP, List.of(point("45%"))).markdown())
        .containsSubsequence(
            "| 45 %: 22,500/s | ours | 60 | 300 | 3,000 | 12.00 |\n",
            "### Ratios to the best peer",
            "| ours |" + " **1.50** (1.50–1.50) |".repeat(4) + "\n",
            "### Ratios to <old>",
            "| ours | **2.00** (2.00–2.00) | **3.00** (3.00–3.00) |",
            "| ours | 1,000 | 7 / 9 | 5 | main 22.00 |\n");
  }

  @Test
  void theRowForAnIdleServerShouldShowOnlyCpuTime() {
    assertThat(new LatencyTables(LINEUP, List.of(point("idle"))).markdown())
        .contains(
            "| idle | ours |  |  |  | 12.00 |\n",
            "| idle | ours |  |  |  | **1.50** (1.50–1.50) |\n",
            "| idle | ours |  |  |  | main 22.00 |\n");
  }
}
