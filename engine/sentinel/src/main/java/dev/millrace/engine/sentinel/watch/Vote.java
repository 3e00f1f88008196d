package dev.millrace.engine.sentinel.watch;

/**
 * A vote for the failover leader. A Sentinel votes once per epoch.
 *
 * @param leader the run ID of a Sentinel; empty if it is no longer known
 */
record Vote(String leader, long epoch) {
  static final Vote NONE = new Vote("", 0);
}
