package dev.millrace.engine.timeseries;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Loads the files that releases of RedisTimeSeries saved after the commands of {@link #create}. */
class EarlierEncodingsTest {
  private static final List<String> AGGREGATORS =
      List.of("min", "max", "range", "sum", "count", "first", "last", "avg", "std.p");

  private static void create(SeriesRunner series) {
    series.play("TS.CREATE open CHUNK_SIZE 128 DUPLICATE_POLICY sum LABELS l open");
    series.play("TS.CREATE empty UNCOMPRESSED LABELS l empty");
    for (String source : List.of("open", "empty")) {
      for (String aggregator : AGGREGATORS) {
        series.play(
            "TS.CREATE %1$s-%2$s LABELS l rule\nTS.CREATERULE %1$s %1$s-%2$s AGGREGATION %2$s 100"
                .formatted(source, aggregator));
      }
    }
    for (int i = 1; i <= 40; i++) {
      series.play("TS.ADD open %d %d.5".formatted(i * 7, i * i % 31));
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"1.6.9", "1.6.19", "1.8.0", "1.10.4", "1.12.2"})
  void aLoadedSeriesShouldContinueItsOpenBuckets(String release) throws IOException {
    try (SeriesRunner loaded = new SeriesRunner();
        SeriesRunner created = new SeriesRunner()) {
      loaded.load(
          Objects.requireNonNull(getClass().getResourceAsStream("/recorded/" + release + ".rdb")));
      create(created);

      for (String request :
          List.of(
              "TS.MADD open 290 3 open 400 1 open 400 1 empty 1 5 empty 2 7 empty 400 1",
              "TS.MRANGE - + WITHLABELS FILTER l=(open,empty,rule)")) {
        assertThat(loaded.run(request)).startsWith("*").isEqualTo(created.run(request));
      }
    }
  }
}
