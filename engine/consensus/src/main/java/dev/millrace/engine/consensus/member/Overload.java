package dev.millrace.engine.consensus.member;

/**
 * Tells a load that a follower will never work off from a burst. While a follower holds no lease,
 * no client gets a reply, so new writes soon cease. They go on only if clients give up and retry.
 */
final class Overload {
  /** In how many timeouts of one wait large writes may arrive. */
  private static final int ARRIVALS_MAX = 5;

  private final long timeout;
  private int arrivals;
  private long lastEnd;
  private long lastNanos;

  Overload(long timeout) {
    this.timeout = timeout;
  }

  /**
   * Called at each tick of the leader.
   *
   * @param end the leader's replication offset
   */
  void sample(boolean holdsLease, long end, long now) {
    if (holdsLease || (now - lastNanos >= timeout && ProgressWatch.isLarge(end - lastEnd))) {
      arrivals = holdsLease ? 0 : arrivals + 1;
      lastEnd = end;
      lastNanos = now;
    }
  }

  boolean isLasting() {
    return arrivals >= ARRIVALS_MAX;
  }
}
