package dev.millrace.engine.timeseries;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Cases in which Redis 8.8.0 loses, repeats or distorts data. The manual lists them as differences.
 */
class DeliberateDifferencesTest {
  @Test
  void shouldApplyTheDuplicatePolicyToTheOnlySampleLeftInAGrownChunk() {
    try (SeriesRunner series = new SeriesRunner()) {
      series.play(
          """
          TS.CREATE a ENCODING UNCOMPRESSED CHUNK_SIZE 48 DUPLICATE_POLICY sum
          TS.MADD a 10 1 a 20 2 a 50 5 a 60 6 a 30 3
          TS.DEL a 0 40 -> :3
          TS.ADD a 50 7 -> :50
          TS.RANGE a - + -> *2 *2 :50 +12 *2 :60 +6
          """);
    }
  }

  @Test
  void shouldReportEachInterpolatedBucketOnceByItsEnd() {
    try (SeriesRunner series = new SeriesRunner()) {
      series.play(
          """
          TS.ADD a 5 5
          TS.ADD a 45 45
          TS.RANGE a 0 15 AGGREGATION twa 10 BUCKETTIMESTAMP + EMPTY -> *2 *2 :10 +7.5 *2 :20 +12.5
          TS.REVRANGE a 35 50 AGGREGATION twa 10 BUCKETTIMESTAMP + EMPTY -> *2 *2 :50 +42.5 *2 :40 +37.5
          """);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"0.1", "21.7", "-1234567.891", "1e200"})
  void equalSamplesShouldHaveTheirValueAsAverageAndNoVariance(String value) {
    try (SeriesRunner series = new SeriesRunner()) {
      for (int i = 0; i < 30; i++) {
        series.play("TS.ADD one " + i * 7 + " " + value);
        series.play("TS.ADD many" + i + " 0 " + value + " LABELS a b");
        assertThat(series.run("TS.RANGE one - + AGGREGATION avg,twa,var.p,var.s,std.p,std.s 1000"))
            .isEqualTo(
                series.run("TS.RANGE one - + AGGREGATION min,min,range,range,range,range 1000"));
        String reduce = "TS.MRANGE - + FILTER a=b GROUPBY a REDUCE ";
        assertThat(series.run(reduce + "avg")).isEqualTo(series.run(reduce + "min"));
        assertThat(series.run(reduce + "std.s")).endsWith(" +0");
      }
    }
  }

  @Test
  void aSmallVarianceOfLargeValuesShouldSurvive() {
    try (SeriesRunner series = new SeriesRunner()) {
      series.play("TS.ADD a 1 1000000000001\nTS.ADD a 2 1000000000005");
      series.play("TS.RANGE a - + AGGREGATION var.p,std.p 10 -> *1 *3 :0 +4 +2");
    }
  }
}
