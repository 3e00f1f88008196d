package dev.millrace.engine.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.protocol.PrometheusText.MetricType;
import io.prometheus.metrics.model.snapshots.Labels;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PrometheusTextTest {
  @ParameterizedTest
  @CsvSource({
    "0, 0",
    "-0.0, 0",
    "-100, -100",
    "0.25, 0.25",
    "1e7, 10000000",
    "12345678.5, 12345678.5",
    "0.0001, 1.0E-4",
    "Infinity, +Inf",
    "NaN, NaN"
  })
  void onlyTheValueOfASampleShouldBeMadePlain(double value, String expected) {
    Map<Labels, Double> series = Map.of(Labels.of("a", "é 1.0\n"), value);

    assertThat(
            PrometheusText.of(
                List.of(PrometheusText.metric(MetricType.GAUGE, "m", "Of 2.0", series))))
        .isEqualTo("# HELP m Of 2.0\n# TYPE m gauge\nm{a=\"é 1.0\\n\"} " + expected + "\n");
  }
}
