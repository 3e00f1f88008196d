package dev.millrace.engine.protocol;

import io.prometheus.metrics.expositionformats.PrometheusTextFormatWriter;
import io.prometheus.metrics.model.snapshots.CounterSnapshot;
import io.prometheus.metrics.model.snapshots.CounterSnapshot.CounterDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot.GaugeDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.MetricSnapshot;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import io.prometheus.metrics.model.snapshots.UnknownSnapshot;
import io.prometheus.metrics.model.snapshots.UnknownSnapshot.UnknownDataPointSnapshot;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;

/** Writes metrics in Prometheus's text format. */
public final class PrometheusText {
  public static final String CONTENT_TYPE = PrometheusTextFormatWriter.CONTENT_TYPE;

  /**
   * The Prometheus metric type. Some established metrics have a name or labels that break the
   * conventions for their type, so they are exported as {@code UNTYPED}.
   */
  public enum MetricType {
    GAUGE,
    COUNTER,
    UNTYPED
  }

  private PrometheusText() {}

  /**
   * Sample values such as 0.0 and 1.2345678E7 become 0 and 12345678, because shell scripts compare
   * them as text or as integers.
   */
  public static String of(List<MetricSnapshot> metrics) {
    ByteArrayOutputStream text = new ByteArrayOutputStream();
    try {
      PrometheusTextFormatWriter.create().write(text, new MetricSnapshots(metrics));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    String written = text.toString(StandardCharsets.UTF_8);
    StringBuilder plain = new StringBuilder(written.length());
    // Every line has a space and ends in a newline; those in labels and help texts are escaped.
    for (int line = 0; line < written.length(); ) {
      int end = written.indexOf('\n', line);
      int value = written.charAt(line) == '#' ? end : written.lastIndexOf(' ', end) + 1;
      plain.append(written, line, value).append(plain(written.substring(value, end))).append('\n');
      line = end + 1;
    }
    return plain.toString();
  }

  private static String plain(String value) {
    return value.endsWith(".0") || (value.contains("E") && !value.contains("E-"))
        ? new BigDecimal(value).stripTrailingZeros().toPlainString()
        : value;
  }

  public static MetricSnapshot metric(
      MetricType type, String name, String help, Map<Labels, Double> series) {
    return switch (type) {
      case GAUGE -> {
        GaugeSnapshot.Builder gauge = GaugeSnapshot.builder().name(name).help(help);
        series.forEach(
            (labels, value) -> gauge.dataPoint(new GaugeDataPointSnapshot(value, labels, null)));
        yield gauge.build();
      }
      case COUNTER -> {
        CounterSnapshot.Builder counter = CounterSnapshot.builder().name(name).help(help);
        series.forEach((labels, value) ->
            counter.dataPoint(new CounterDataPointSnapshot(value, labels, null, 0)));
        yield counter.build();
      }
      case UNTYPED -> {
        UnknownSnapshot.Builder untyped = UnknownSnapshot.builder().name(name).help(help);
        series.forEach((labels, value) ->
            untyped.dataPoint(new UnknownDataPointSnapshot(value, labels, null)));
        yield untyped.build();
      }
    };
  }
}
