package dev.millrace.engine.timeseries;

import org.junit.jupiter.api.Test;

/** Cases in which Redis 8.8.0 loses or repeats data. The manual lists them as differences. */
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
}
