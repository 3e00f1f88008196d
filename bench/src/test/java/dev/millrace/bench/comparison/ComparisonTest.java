package dev.millrace.bench.comparison;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import dev.millrace.bench.load.Run;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.DoubleStream;
import org.junit.jupiter.api.Test;

class ComparisonTest {
  private static final long SECOND = 1_000_000_000;

  private final Comparison comparison = new Comparison("GET", List.of("fast", "frugal"));

  private static Sample sample(double requestsPerSecond, double cpuMicros) {
    long requests = Math.round(requestsPerSecond);
    return new Sample(
        new Run(requests, SECOND, SECOND / 2),
        Map.of("main", Math.round(cpuMicros * 1000 * requests)));
  }

  @Test
  void shouldInterpolateQuartilesOfUnsortedValues() {
    assertThat(Quartiles.of(DoubleStream.of(7))).isEqualTo(new Quartiles(7, 7, 7));
    assertThat(Quartiles.of(DoubleStream.of(4, 1, 3, 2))).isEqualTo(new Quartiles(1.75, 2.5, 3.25));
    assertThat(Quartiles.of(DoubleStream.of(5, 1, 1000, 2, 3))).isEqualTo(new Quartiles(2, 3, 5));
  }

  @Test
  void shouldCompareEachMetricWithTheBestCompetitor() {
    comparison.add(
        Map.of(
            "ours", sample(150, 4),
            "before", sample(900, 1),
            "fast", sample(100, 10),
            "frugal", sample(50, 8)));

    assertThat(comparison.ratioToBestPeer("ours", Figure.THROUGHPUT).median()).isEqualTo(1.5);
    assertThat(comparison.ratioToBestPeer("ours", Figure.CPU_TIME).median()).isEqualTo(0.5);
  }

  @Test
  void oneOutlierShouldNotChangeTheBestCompetitor() {
    for (double frugal : new double[] {50, 400, 50}) {
      comparison.add(
          Map.of("ours", sample(100, 1), "fast", sample(100, 1), "frugal", sample(frugal, 1)));
    }

    assertThat(comparison.ratioToBestPeer("ours", Figure.THROUGHPUT))
        .isEqualTo(new Quartiles(1, 1, 1));
  }

  @Test
  void shouldDetectAFivePercentGainDespiteThreefoldMachineNoise() {
    SplittableRandom random = new SplittableRandom(2026);
    for (int round = 0; round < 28; round++) {
      double machine = random.nextDouble(50_000, 150_000);
      double stall = round % 10 == 0 ? 0.2 : 1;
      comparison.add(
          Map.of(
              "ours", sample(1.05 * machine * stall * random.nextDouble(0.98, 1.02), 1),
              "fast", sample(machine * random.nextDouble(0.98, 1.02), 1),
              "frugal", sample(machine / 2, 1)));
    }

    Quartiles ratio = comparison.ratioToBestPeer("ours", Figure.THROUGHPUT);

    assertThat(ratio.median()).isCloseTo(1.05, within(0.015));
    assertThat(ratio.lower()).isGreaterThan(1);
  }

  @Test
  void shouldSumAllThreadsAndReportJitTimeSeparately() {
    Sample sample =
        new Sample(
            new Run(1000, SECOND, SECOND / 4),
            Map.of(
                "executor",
                3_000_000L,
                "C1 CompilerThre",
                500_000L,
                "C2 CompilerThre",
                1_500_000L));

    assertThat(sample.cpuMicros()).isEqualTo(5);
    assertThat(sample.compilerMicros()).isEqualTo(2);
    assertThat(sample.generatorBusy()).isEqualTo(0.25);
  }
}
