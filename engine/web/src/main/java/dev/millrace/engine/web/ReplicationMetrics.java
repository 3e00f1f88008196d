package dev.millrace.engine.web;

import static dev.millrace.engine.web.Exposition.labels;

import io.prometheus.metrics.model.snapshots.Labels;
import java.util.List;

/**
 * Exports metrics for the link to the master, for each replica, for the busiest stretches of
 * writes, and for each change stream consumer group.
 */
record ReplicationMetrics(InfoReply info) implements Metrics.Source {
  @Override
  public void addTo(Exposition out) {
    if (info.has("master_host")) {
      master(out);
    }
    info.numbered("slave").forEach(replica -> connected(out, replica));
    info.numbered("absent_replica").forEach(replica -> absent(out, replica));
    info.groups().forEach(group -> group(out, group));
    InfoReply peaks = info.pairs("log_peak_write_bytes");
    for (String outage : peaks.fields().keySet()) {
      out.gauge(
          "millrace_log_peak_write_bytes",
          "The most bytes written in any stretch of this length in the last seven days.",
          labels("outage", outage),
          peaks.decimal(outage));
    }
  }

  private void master(Exposition out) {
    Labels master =
        labels("master_host", info.text("master_host"), "master_port", info.text("master_port"));
    out.gauge(
        "redis_slave_info",
        "The master of this replica.",
        master.add("read_only", info.text("slave_read_only")),
        1);
    out.gauge(
        "redis_master_link_up",
        "1 if the link to the master is up.",
        info.text("master_link_status").equals("up") ? 1 : 0);
    for (String field : List.of("master_last_io_seconds_ago", "master_sync_in_progress")) {
      out.gauge("redis_" + field, "From " + field + " of INFO.", master, info.decimal(field));
    }
  }

  private static void connected(Exposition out, InfoReply replica) {
    Labels labels =
        address(replica)
            .add("slave_state", replica.text("state"))
            .add("source", replica.text("source"));
    out.gauge(
        "redis_connected_slave_offset_bytes",
        "The offset that the replica has acknowledged.",
        labels,
        replica.decimal("offset"));
    out.gauge(
        "redis_connected_slave_lag_seconds",
        "Time since the replica's last acknowledgement.",
        labels,
        replica.decimal("lag"));
    String prefix = "millrace_replica_";
    Labels address = address(replica);
    out.gauge(
        prefix + "lag_bytes",
        "Bytes of the stream that the replica has not acknowledged.",
        address,
        replica.decimal("lag_bytes"));
    out.gauge(
        prefix + "lag_seconds",
        "Age of the oldest write that the replica has not acknowledged.",
        address,
        replica.decimal("lag_seconds"));
    out.gauge(
        prefix + "left_bytes",
        "How much more the replica can lag before it is disconnected.",
        address,
        replica.decimal("left_bytes"));
    out.gauge(
        prefix + "left_seconds",
        "Time until the replica is disconnected, at the present growth of its lag.",
        address,
        leftSeconds(replica));
    if (replica.has("compression")) {
      out.counter(
          prefix + "plain_bytes_total",
          "Bytes for the compressed link, before compression.",
          address,
          replica.decimal("plain_bytes"));
      out.counter(
          prefix + "sent_bytes_total",
          "Bytes for the compressed link, after compression.",
          address,
          replica.decimal("sent_bytes"));
    }
  }

  /**
   * Returns the seconds until the replica is too far behind its master ({@code left_seconds} in
   * INFO). INFO uses -1 for "never". This returns infinity instead, because -1 would trigger alerts
   * on low values.
   */
  private static double leftSeconds(InfoReply replica) {
    double seconds = replica.decimal("left_seconds");
    return seconds < 0 ? Double.POSITIVE_INFINITY : seconds;
  }

  private static void absent(Exposition out, InfoReply replica) {
    String prefix = "millrace_absent_replica_";
    Labels labels = address(replica);
    for (String field : List.of("absent_seconds", "missed_bytes", "left_bytes")) {
      out.gauge(
          prefix + field,
          "From " + field + " of the absent replica in INFO.",
          labels,
          replica.decimal(field));
    }

    out.gauge(
        prefix + "left_seconds",
        "Time until the replica needs a full sync, at the present write rate.",
        labels,
        leftSeconds(replica));
    out.gauge(
        prefix + "resumable",
        "1 if the replica would get a partial resync.",
        labels,
        replica.text("state").equals("lost") ? 0 : 1);
  }

  static Labels address(InfoReply replica) {
    return labels("slave_ip", replica.text("ip"), "slave_port", replica.text("port"));
  }

  private static void group(Exposition out, InfoReply group) {
    Labels labels = labels("group", group.text("name"));
    out.gauge(
        "millrace_change_stream_behind_bytes",
        "Bytes of the stream that the consumer group has yet to read.",
        labels,
        group.decimal("behind_bytes"));
    out.gauge(
        "millrace_change_stream_pending",
        "Entries that were delivered to the consumer group and not acknowledged.",
        labels,
        group.decimal("pending"));
  }
}
