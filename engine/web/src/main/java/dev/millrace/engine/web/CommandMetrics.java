package dev.millrace.engine.web;

import static dev.millrace.engine.web.Exposition.labels;

import dev.millrace.engine.protocol.PrometheusText.MetricType;
import io.prometheus.metrics.model.snapshots.ClassicHistogramBuckets;
import io.prometheus.metrics.model.snapshots.Labels;
import java.util.List;
import java.util.Map;

/**
 * Calls and latency of commands.
 *
 * @param histograms the reply to LATENCY HISTOGRAM
 * @param spikes the reply to LATENCY LATEST
 * @param slowCount the reply to SLOWLOG LEN
 * @param lastSlow the reply to SLOWLOG GET 1
 */
record CommandMetrics(
    InfoReply info, Reply histograms, Reply spikes, Reply slowCount, Reply lastSlow)
    implements Metrics.Source {
  @Override
  public void addTo(Exposition out) {
    Map<String, InfoReply> percentiles = info.named("latency_percentiles_usec_");
    info.named("cmdstat_")
        .forEach((command, calls) -> {
          Labels labels = labels("cmd", command);
          calls(out, labels, calls);
          InfoReply measured = percentiles.get(command);
          if (measured != null) {
            percentiles(out, labels, measured, calls);
          }
          Reply buckets = histograms.get(command).get("histogram_usec");
          if (!buckets.entries().isEmpty()) {
            histogram(out, labels, buckets, calls);
          }
        });
    spikes.items().forEach(spike -> spike(out, spike.items()));
    slowlog(out);
  }

  private static void calls(Exposition out, Labels labels, InfoReply calls) {
    out.counter("redis_commands_total", "Calls of the command.", labels, calls.decimal("calls"));
    out.counter(
        "redis_commands_duration_seconds_total",
        "Time spent executing the command.",
        labels,
        calls.decimal("usec") / 1e6);
    out.counter(
        "redis_commands_rejected_calls_total",
        "Calls that were refused before execution.",
        labels,
        calls.decimal("rejected_calls"));
    out.counter(
        "redis_commands_failed_calls_total",
        "Calls that failed during execution.",
        labels,
        calls.decimal("failed_calls"));
  }

  /**
   * Exports latency percentiles as untyped metrics. A Prometheus summary would not work, because
   * dashboards expect redis_exporter's quantile labels from 0 to 100.
   */
  private static void percentiles(
      Exposition out, Labels labels, InfoReply percentiles, InfoReply calls) {
    String name = "redis_latency_percentiles_usec";
    percentiles
        .fields()
        .forEach((percentile, micros) ->
            out.add(
                MetricType.UNTYPED,
                name,
                "Percentiles of the command's execution time, in microseconds.",
                labels.add("quantile", percentile.substring("p".length())),
                Double.parseDouble(micros)));
    out.add(
        MetricType.UNTYPED,
        name + "_sum",
        "Microseconds spent executing the command.",
        labels,
        calls.decimal("usec"));
    out.add(
        MetricType.UNTYPED,
        name + "_count",
        "Calls of the command.",
        labels,
        calls.decimal("calls"));
  }

  private static void histogram(Exposition out, Labels labels, Reply cumulative, InfoReply calls) {
    ClassicHistogramBuckets.Builder buckets = ClassicHistogramBuckets.builder();
    long below = 0;
    for (Map.Entry<String, Reply> bucket : cumulative.entries().entrySet()) {
      buckets.bucket(Double.parseDouble(bucket.getKey()), bucket.getValue().number() - below);
      below = bucket.getValue().number();
    }
    out.histogram(
        "redis_commands_latencies_usec",
        "The command's execution time, in microseconds.",
        labels,
        buckets.bucket(Double.POSITIVE_INFINITY, 0).build(),
        calls.decimal("usec"));
  }

  private static void spike(Exposition out, List<Reply> spike) {
    Labels labels = labels("event_name", spike.get(0).text());
    out.gauge(
        "redis_latency_spike_last",
        "Unix time of the last latency spike.",
        labels,
        spike.get(1).decimal());
    out.gauge(
        "redis_latency_spike_duration_seconds",
        "Duration of the last latency spike.",
        labels,
        spike.get(2).decimal() / 1e3);
  }

  private void slowlog(Exposition out) {
    out.gauge("redis_slowlog_length", "Entries in the slow log.", slowCount.decimal());
    for (Reply entry : lastSlow.items()) {
      out.gauge(
          "redis_slowlog_last_id",
          "ID of the last slow log entry.",
          entry.items().get(0).decimal());
      out.gauge(
          "redis_last_slow_execution_duration_seconds",
          "Duration of the last command in the slow log.",
          entry.items().get(2).decimal() / 1e6);
    }
  }
}
