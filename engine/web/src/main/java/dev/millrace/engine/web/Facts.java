package dev.millrace.engine.web;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The server's state at one moment, from which both the {@link Verdict} and the metrics of the
 * alerts are made.
 *
 * @param nowMillis monotonic
 * @param cluster CLUSTER INFO; empty outside a cluster
 * @param unready why clients cannot read here
 * @param unwritable why clients cannot write here
 * @param maxStalenessSeconds {@code replica-max-staleness}
 * @param masters what a Sentinel monitors
 */
record Facts(
    long nowMillis,
    InfoReply info,
    InfoReply cluster,
    Optional<String> unready,
    Optional<String> unwritable,
    long maxStalenessSeconds,
    List<MonitoredMaster> masters) {

  List<ConnectedReplica> replicas() {
    return info.numbered("slave").stream()
        .map(line -> new ConnectedReplica(line, maxStalenessSeconds))
        .toList();
  }

  List<Metrics.Source> metrics(long startedMillis) {
    List<Metrics.Source> sources = new ArrayList<>();
    sources.add(new FieldMetrics(info));
    sources.add(new ReplicationMetrics(info));
    sources.add(new HealthMetrics(startedMillis, unready.isEmpty(), unwritable.isEmpty()));
    sources.add(new ClusterMetrics(cluster));
    sources.add(new ErrorMetrics(info));
    sources.addAll(replicas());
    masters.forEach(master -> sources.add(new SentinelMetrics(master)));
    return sources;
  }
}
