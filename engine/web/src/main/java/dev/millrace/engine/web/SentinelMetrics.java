package dev.millrace.engine.web;

import static dev.millrace.engine.web.Exposition.labels;

import io.prometheus.metrics.model.snapshots.Labels;

/** Exports the metrics of one monitored master. */
record SentinelMetrics(MonitoredMaster monitored) implements Metrics.Source {
  private static final String PREFIX = "redis_sentinel_master_";

  @Override
  public void addTo(Exposition out) {
    Reply master = monitored.master();
    Reply peers = monitored.peers();
    Labels name = labels("master_name", master.get("name").text());
    Labels labels =
        name.merge(
            labels("master_address", master.get("ip").text() + ":" + master.get("port").text()));
    String status = MonitoredMaster.status(master);
    out.gauge(
        PREFIX + "status",
        "1 if the master is up.",
        labels.add("master_status", status),
        status.equals("ok") ? 1 : 0);
    out.gauge(
        PREFIX + "ckquorum_status",
        "1 if enough Sentinels are reachable for a failover.",
        name,
        monitored.quorumCheck().isError() ? 0 : 1);
    out.gauge(PREFIX + "slaves", "Known replicas.", labels, master.get("num-slaves").decimal());
    out.gauge(PREFIX + "ok_slaves", "Replicas that are up.", labels, countUp(monitored.replicas()));
    out.gauge(
        "millrace_sentinel_promotable_replicas",
        "Replicas that an automatic failover could promote.",
        name,
        (double) monitored.promotable());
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
        monitored.master().get(field).decimal());
  }

  private static double countUp(Reply instances) {
    return (double) instances.items().stream().filter(MonitoredMaster::isUp).count();
  }
}
