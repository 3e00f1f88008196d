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

  /** A backup or a slot import announces no port. */
  boolean isServer() {
    return !line.is("port", "0");
  }

  /** Whether it is a server that should be current, which one that loads a base cannot be. */
  boolean isFollowing() {
    return isServer() && isOnline() && !line.is("returning", "loading");
  }

  boolean isFetching() {
    return line.is("returning", "fetching");
  }

  boolean isStale() {
    long limit = maxStalenessSeconds == 0 ? STALENESS_SECONDS_WITHOUT_LIMIT : maxStalenessSeconds;
    return isFollowing() && line.value("lag_seconds") > limit;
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
    } else if (isStale() && !isFetching()) {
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
        "1 if the replica is an online server that loads no base, and lags by more than replica-max-staleness.",
        labels,
        isStale() ? 1 : 0);
    out.gauge(
        "millrace_replica_return_state",
        "The phase of the replica's return with the base first.",
        labels.add("state", line.has("returning") ? line.text("returning") : "none"),
        1);
    out.gauge(
        "millrace_replica_catch_up_seconds",
        "Time until the replica has caught up; -1 while its lag is not declining.",
        labels,
        line.decimal("catch_up_seconds"));
  }
}
