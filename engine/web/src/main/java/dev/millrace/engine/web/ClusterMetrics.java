package dev.millrace.engine.web;

import io.prometheus.metrics.model.snapshots.Labels;

/** Exports the fields of CLUSTER INFO as metrics. */
record ClusterMetrics(InfoReply cluster) implements Metrics.Source {
  @Override
  public void addTo(Exposition out) {
    cluster
        .fields()
        .forEach((field, value) -> {
          String help = "From " + field + " of CLUSTER INFO.";
          if (field.equals("cluster_state")) {
            out.gauge(
                "redis_cluster_state", "1 if cluster_state is ok.", value.equals("ok") ? 1 : 0);
          } else if (field.matches("cluster_stats_messages_(sent|received)")) {
            String name = "redis_" + field.replace("_stats", "") + "_total";
            out.counter(name, help, Labels.EMPTY, Double.parseDouble(value));
          } else if (value.matches("\\d+")) {
            // Replace hyphens, which occur in message types such as auth-req.
            out.gauge("redis_" + field.replace('-', '_'), help, Double.parseDouble(value));
          }
        });
  }
}
