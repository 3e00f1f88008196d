package dev.millrace.engine.web;

import static dev.millrace.engine.web.Exposition.labels;

import io.prometheus.metrics.model.snapshots.Labels;
import java.util.List;

/**
 * Exports the metrics of one monitored master, from SENTINEL MASTERS, REPLICAS, SENTINELS and
 * CKQUORUM.
 */
record SentinelMetrics(Reply master, Reply replicas, Reply peers, Reply quorumCheck)
    implements Metrics.Source {
  private static final String PREFIX = "redis_sentinel_master_";

  /** {@code ok}, {@code sdown} or {@code odown}, as in INFO. */
  static String status(Reply instance) {
    List<String> flags = List.of(instance.get("flags").text().split(","));
    return flags.contains("o_down") ? "odown" : flags.contains("s_down") ? "sdown" : "ok";
  }

  @Override
  public void addTo(Exposition out) {
    Labels name = labels("master_name", master.get("name").text());
    Labels labels =
        name.merge(
            labels("master_address", master.get("ip").text() + ":" + master.get("port").text()));
    String status = status(master);
    out.gauge(
        PREFIX + "status",
        "1 if the master is up.",
        labels.add("master_status", status),
        status.equals("ok") ? 1 : 0);
    out.gauge(
        PREFIX + "ckquorum_status",
        "1 if enough Sentinels are reachable for a failover.",
        name,
        quorumCheck.isError() ? 0 : 1);
    out.gauge(PREFIX + "slaves", "Known replicas.", labels, master.get("num-slaves").decimal());
    out.gauge(PREFIX + "ok_slaves", "Replicas that are up.", labels, countUp(replicas));
    out.gauge(
        PREFIX + "sentinels", "Known Sentinels, with this one.", labels, peers.items().size() + 1);
    out.gauge(
        PREFIX + "ok_sentinels",
        "Sentinels that are up, with this one.",
        labels,
        countUp(peers) + 1);
    out.gauge(
        PREFIX + "last_ok_ping_reply_seconds",
        "Time since the master's last valid reply to PING.",
        labels,
        master.get("last-ok-ping-reply").decimal() / 1e3);
    field(out, labels, "config_epoch", "config-epoch");
    field(out, labels, "setting_ckquorum", "quorum");
    field(out, labels, "setting_down_after_milliseconds", "down-after-milliseconds");
    field(out, labels, "setting_failover_timeout", "failover-timeout");
    field(out, labels, "setting_parallel_syncs", "parallel-syncs");
  }

  private void field(Exposition out, Labels labels, String name, String field) {
    out.gauge(
        PREFIX + name,
        "From " + field + " of SENTINEL MASTERS.",
        labels,
        master.get(field).decimal());
  }

  private static double countUp(Reply instances) {
    return (double) instances.items().stream().filter(each -> status(each).equals("ok")).count();
  }
}
