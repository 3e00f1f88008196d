package dev.millrace.bench.replication;

import static dev.millrace.bench.replication.PeakFigure.FULL_SYNCS;
import static dev.millrace.bench.replication.PeakFigure.MASTER_CPU;
import static dev.millrace.bench.replication.PeakFigure.RATE;
import static dev.millrace.bench.replication.PeakFigure.STEAL;
import static dev.millrace.bench.replication.PeakLoad.CACHE;
import static dev.millrace.bench.replication.PeakLoad.LIMITER;
import static dev.millrace.bench.replication.PeakLoad.PLAIN;
import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.bench.comparison.Lineup;
import dev.millrace.bench.servers.Contender;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Tests the arithmetic of the sustained peak's tables and chart. */
class PeakResultsTest {
  private static final List<String> SERVERS = List.of("Ours", "Before", "Redis", "Valkey");

  private final PeakResults results =
      new PeakResults(
          new Lineup(
              List.of(server("Ours")),
              List.of(server("Before")),
              List.of(server("Redis"), server("Valkey"))));

  @Test
  void aRatioShouldDivideMediansAndNotTheRunsOfARound() {
    addRound(CACHE, RATE, 300, 1, 50, 10);
    addRound(CACHE, RATE, 900, 1, 100, 10);
    addRound(CACHE, RATE, 200, 1, 400, 10);

    assertThat(tables()).contains("| cache | 300 | 1 | 100 | 10 | **3.00** | **0.01** |");
  }

  @Test
  void theBetterPeerShouldDependOnTheFigureAndNeverBeAnotherBuild() {
    addRound(CACHE, RATE, 300, 900, 100, 150);
    addRound(LIMITER, MASTER_CPU, 3, 1, 4, 6);

    assertThat(results.ratio(CACHE, "Ours", RATE)).isEqualTo(2);
    assertThat(results.ratio(LIMITER, "Ours", MASTER_CPU)).isEqualTo(0.75);
  }

  @Test
  void aRatioShouldBeTheQuotientOfThePrintedFigures() {
    addRound(CACHE, MASTER_CPU, 0.504, 0.25, 0.246, 9);

    assertThat(tables()).contains("| cache | 0.50 | 0.25 | 0.25 | 9.00 | **2.00** | **1.00** |");
  }

  @Test
  void aRatioToZeroShouldBeADash() {
    addRound(CACHE, PeakFigure.WORST_SECOND, 70, 0, 0, 0);

    assertThat(tables()).contains("| cache | 70 | 0 | 0 | 0 | **–** | **–** |");
  }

  @Test
  void theGeometricMeanAndTheRangeShouldCoverOnlyApplications() {
    addThreeLoads();

    assertThat(tables())
        .contains(
            "| geometric mean of these 2 |  |  |  |  | **2.00** | **1.00** |",
            "| range |  |  |  |  | 0.50 to 8.00 | 1.00 to 1.00 |");
  }

  @Test
  void aDisturbedRunShouldCountOnlyForItsFullSyncs() {
    results.add(CACHE, "Ours", run(Map.of(RATE, 500.0, STEAL, 10.0, FULL_SYNCS, 0.0)));
    results.add(CACHE, "Ours", run(Map.of(RATE, 100.0, STEAL, 10.1, FULL_SYNCS, 2.0)));

    assertThat(results.figure(CACHE, "Ours", FULL_SYNCS)).isEqualTo(2);
    assertThat(tables()).contains("| cache | Ours | 1 of 2 | 500 |").doesNotContain("disturbed");
  }

  @Test
  void aLoadShouldBeMarkedIfAServerHasOnlyDisturbedRuns() {
    addRound(CACHE, STEAL, 0, 0, 30, 0);

    assertThat(tables())
        .contains("| Ours | 1 of 1 |", "| Redis | 1 of 1 (disturbed) |", "| cache (disturbed) |");
    assertThat(new PeakTables(results).chart())
        .contains("because of steal: cache")
        .doesNotContain("<rect");
  }

  @Test
  void aLoadThatAPeerFailedShouldHaveNoRatio() {
    addRound(CACHE, RATE, 1, 1, 1, 1);
    addRound(LIMITER, RATE, 1, 1, 1);

    assertThat(results.comparedLoads()).containsExactly(CACHE);
    assertThat(tables()).contains("| limiter | Redis | 1 of 1 |");
  }

  @Test
  void theChartShouldShowALostLoadAndScaleToTheLongestBar() {
    addThreeLoads();

    assertThat(new PeakTables(results).chart())
        .contains("Ours: 50 (0.50 ×)", "2 applications, which pipeline: 2.00 ×")
        .containsOnlyOnce("width=\"420.0\"")
        .containsOnlyOnce("width=\"21.0\"");
  }

  @Test
  void aFigureShouldHaveAtMostThreeDigits() {
    addRound(CACHE, RATE, 145_817, 999.6, 76_540, 10);
    addRound(LIMITER, MASTER_CPU, 43.39, 5.771, 123.4, 200);

    assertThat(tables())
        .contains(
            "| cache | 146,000 | 1,000 | 76,500 | 10 |", "| limiter | 43.4 | 5.77 | 123 | 200 |");
  }

  @Test
  void aPeerWithRareRewritesShouldHaveARatioOfItsOwn() {
    addThreeLoads();
    results.add(CACHE, "Redis, rare rewrites", run(Map.of(RATE, 200.0)));
    results.add(LIMITER, "Redis, rare rewrites", run(Map.of(RATE, 200.0)));

    assertThat(results.ratio(CACHE, "Ours", RATE)).isEqualTo(8);
    assertThat(tables())
        .contains("| cache | **4.00** |", "| geometric mean of the first 2 | **1.00** |");
  }

  private void addThreeLoads() {
    addRound(CACHE, RATE, 800, 100, 100, 90);
    addRound(LIMITER, RATE, 50, 100, 80, 100);
    addRound(PLAIN, RATE, 1000, 100, 100, 100);
  }

  private void addRound(PeakLoad load, PeakFigure figure, double... values) {
    for (int i = 0; i < values.length; i++) {
      results.add(load, SERVERS.get(i), run(Map.of(figure, values[i])));
    }
  }

  /** A run whose other figures are 1. */
  private static PeakRun run(Map<PeakFigure, Double> given) {
    Map<PeakFigure, Double> figures = new EnumMap<>(PeakFigure.class);
    for (PeakFigure figure : PeakFigure.values()) {
      figures.put(figure, given.getOrDefault(figure, 1.0));
    }
    return new PeakRun(figures, List.of());
  }

  private String tables() {
    return new PeakTables(results).markdown();
  }

  private static Contender server(String title) {
    return Contender.redis(title, "unused");
  }
}
