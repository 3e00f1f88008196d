package dev.millrace.engine.web;

import io.prometheus.metrics.expositionformats.PrometheusTextFormatWriter;
import io.prometheus.metrics.model.snapshots.ClassicHistogramBuckets;
import io.prometheus.metrics.model.snapshots.CounterSnapshot;
import io.prometheus.metrics.model.snapshots.CounterSnapshot.CounterDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot.GaugeDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.HistogramSnapshot;
import io.prometheus.metrics.model.snapshots.HistogramSnapshot.HistogramDataPointSnapshot;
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
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/**
 * Collects the series of one scrape and writes them in Prometheus's text format. It keeps series
 * distinct and limits their number, even if labels contain client-chosen names.
 *
 * <p>Owned by: http thread.
 */
final class Exposition {
  /**
   * Matches a sample value at the end of a line. Labels never match, because their newlines are
   * escaped.
   */
  private static final Pattern SAMPLE_VALUE = Pattern.compile(" (-?\\d+\\.\\d+(?:E\\d+)?)(?=\\n)");

  /**
   * The maximum number of series per metric. It leaves room for three percentiles of every command.
   */
  static final int SERIES_MAX = 2000;

  /**
   * The Prometheus metric type. Some established metrics have a name or labels that break the
   * conventions for their type, so they are exported as {@code UNTYPED}.
   */
  enum MetricType {
    GAUGE,
    COUNTER,
    UNTYPED
  }

  private record Family(MetricType type, String help, Map<Labels, Double> series) {}

  private final Map<String, Family> families = new HashMap<>();
  private final Map<String, HistogramSnapshot.Builder> histograms = new HashMap<>();
  private long dropped;

  /** Builds labels from alternating names and values. The values have one char per byte. */
  static Labels labels(String... namesAndValues) {
    String[] readable = namesAndValues.clone();
    for (int i = 1; i < readable.length; i += 2) {
      readable[i] = DisplayName.of(readable[i]);
    }
    return Labels.of(readable);
  }

  void gauge(String name, String help, double value) {
    add(MetricType.GAUGE, name, help, Labels.EMPTY, value);
  }

  void gauge(String name, String help, Labels labels, double value) {
    add(MetricType.GAUGE, name, help, labels, value);
  }

  void counter(String name, String help, Labels labels, double value) {
    add(MetricType.COUNTER, name, help, labels, value);
  }

  void add(MetricType type, String name, String help, Labels labels, double value) {
    Map<Labels, Double> series =
        families.computeIfAbsent(name, _ -> new Family(type, help, new HashMap<>())).series();
    if (series.size() == SERIES_MAX) {
      dropped++;
      return;
    }
    // Add a label to separate duplicate series, such as two replicas that announce the same
    // address.
    Labels distinct = labels;
    for (int number = 2; series.containsKey(distinct); number++) {
      distinct = labels.add("duplicate", Integer.toString(number));
    }
    series.put(distinct, value);
  }

  /** Adds a histogram. The caller keeps {@code labels} distinct and their number bounded. */
  void histogram(
      String name, String help, Labels labels, ClassicHistogramBuckets buckets, double sum) {
    histograms
        .computeIfAbsent(name, _ -> HistogramSnapshot.builder().name(name).help(help))
        .dataPoint(
            HistogramDataPointSnapshot.builder()
                .labels(labels)
                .classicHistogramBuckets(buckets)
                .sum(sum)
                .build());
  }

  Response response() {
    gauge(
        "millrace_dropped_series",
        "Series over the limit per metric in this scrape.",
        (double) dropped);
    List<MetricSnapshot> snapshots = new ArrayList<>();
    families.forEach((name, family) -> snapshots.add(snapshot(name, family)));
    histograms.values().forEach(histogram -> snapshots.add(histogram.build()));
    PrometheusTextFormatWriter writer = PrometheusTextFormatWriter.create();
    ByteArrayOutputStream text = new ByteArrayOutputStream();
    try {
      writer.write(text, new MetricSnapshots(snapshots));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return Response.ok(writer.getContentType(), withPlainIntegers(text));
  }

  /**
   * Rewrites sample values such as 0.0 and 1.2345678E7 as 0 and 12345678. Earlier releases used the
   * plain form, and shell scripts compare it as text or as integers.
   */
  private static byte[] withPlainIntegers(ByteArrayOutputStream text) {
    return SAMPLE_VALUE
        .matcher(text.toString(StandardCharsets.UTF_8))
        .replaceAll(
            value -> " " + new BigDecimal(value.group(1)).stripTrailingZeros().toPlainString())
        .getBytes(StandardCharsets.UTF_8);
  }

  private static MetricSnapshot snapshot(String name, Family family) {
    Map<Labels, Double> series = family.series();
    return switch (family.type()) {
      case GAUGE -> {
        GaugeSnapshot.Builder gauge = GaugeSnapshot.builder().name(name).help(family.help());
        series.forEach(
            (labels, value) -> gauge.dataPoint(new GaugeDataPointSnapshot(value, labels, null)));
        yield gauge.build();
      }
      case COUNTER -> {
        CounterSnapshot.Builder counter = CounterSnapshot.builder().name(name).help(family.help());
        series.forEach((labels, value) ->
            counter.dataPoint(new CounterDataPointSnapshot(value, labels, null, 0)));
        yield counter.build();
      }
      case UNTYPED -> {
        UnknownSnapshot.Builder untyped = UnknownSnapshot.builder().name(name).help(family.help());
        series.forEach((labels, value) ->
            untyped.dataPoint(new UnknownDataPointSnapshot(value, labels, null)));
        yield untyped.build();
      }
    };
  }
}
