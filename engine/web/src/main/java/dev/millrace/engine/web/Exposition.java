package dev.millrace.engine.web;

import dev.millrace.engine.protocol.PrometheusText;
import dev.millrace.engine.protocol.PrometheusText.MetricType;
import io.prometheus.metrics.model.snapshots.ClassicHistogramBuckets;
import io.prometheus.metrics.model.snapshots.HistogramSnapshot;
import io.prometheus.metrics.model.snapshots.HistogramSnapshot.HistogramDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.MetricSnapshot;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Collects the series of one scrape and writes them in Prometheus's text format. It keeps series
 * distinct and limits their number, even if labels contain client-chosen names.
 *
 * <p>Owned by: http thread.
 */
final class Exposition {
  /**
   * The maximum number of series per metric. It leaves room for three percentiles of every command.
   */
  static final int SERIES_MAX = 2000;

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
    families.forEach((name, family) ->
        snapshots.add(PrometheusText.metric(family.type(), name, family.help(), family.series())));
    histograms.values().forEach(histogram -> snapshots.add(histogram.build()));
    return Response.ok(
        PrometheusText.CONTENT_TYPE, PrometheusText.of(snapshots).getBytes(StandardCharsets.UTF_8));
  }
}
