package dev.millrace.tools.combinations;

/** The kinds of deployment that the manual describes. */
enum Kind {
  SINGLE,
  SENTINEL,
  CLUSTER,
  VOTERS,
  CLUSTER_WITH_VOTERS;

  boolean isCluster() {
    return this == CLUSTER || this == CLUSTER_WITH_VOTERS;
  }

  boolean hasVoters() {
    return this == VOTERS || this == CLUSTER_WITH_VOTERS;
  }

  /** Whether the deployment has Sentinels or voters. */
  boolean hasMonitors() {
    return this == SENTINEL || hasVoters();
  }
}
