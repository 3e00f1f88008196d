package dev.millrace.engine.web;

import io.prometheus.metrics.model.snapshots.Labels;

/**
 * Judges a replica by its line in INFO, once for the status page and the metrics.
 *
 * @param maxStalenessSeconds this server's {@code replica-max-staleness}
 */
record ConnectedReplica(InfoReply line, long maxStalenessSeconds) implements Metrics.Source {
  /** The limit while {@code replica-max-staleness} is 0, which sets none for promotions. */
  private static final long STALENESS_SECONDS_WITHOUT_LIMIT = 60;

  boolean isOnline() {
    return line.is("state", "online");
  }

  /** Whether a return with the base first goes well, so that its lag is no fault. */
  boolean isReturning() {
    return line.is("returning", "loading")
        || (line.is("returning", "fetching") && line.value("catch_up_seconds") >= 0);
  }

  boolean isStale() {
    long limit = maxStalenessSeconds == 0 ? STALENESS_SECONDS_WITHOUT_LIMIT : maxStalenessSeconds;
    return isOnline() && !isReturning() && line.value("lag_seconds") > limit;
  }

  /** Whether it has just got a base, so that its lag and the trend of that say little yet. */
  boolean isSettling() {
    return line.has("returning") || line.is("offset", "0");
  }

  /** The state for the status page. INFO calls a replica online however far behind it is. */
  String state() {
    if (line.is("returning", "loading")) {
      return "loading the base";
    } else if (!isOnline()) {
      return "full sync";
    } else if (isStale()) {
      return "stale";
    } else if (!line.is("catch_up_seconds", "0")) {
      return "behind";
    }
    return line.has("returning") ? "fetching history" : "online";
  }

  @Override
  public void addTo(Exposition out) {
    Labels labels = ReplicationMetrics.address(line);
    out.gauge(
        "millrace_replica_stale",
        "1 if the replica is online, is not returning, and lags by more than replica-max-staleness.",
        labels,
        isStale() ? 1 : 0);
    out.gauge(
        "millrace_replica_returning",
        "1 while the replica loads a base that comes first, or gains on the stream after it.",
        labels,
        isReturning() ? 1 : 0);
    out.gauge(
        "millrace_replica_catch_up_seconds",
        "Time until the replica has caught up; -1 while its lag is not declining.",
        labels,
        line.decimal("catch_up_seconds"));
  }
}
