package dev.millrace.engine.keyspace;

/**
 * Schedules active expiry in short time slices. A regular slice runs ten times a second. If it
 * leaves many expired keys behind, extra slices run between executor loop iterations. Under load,
 * the extra slices get a limited share of the executor's time. On an idle server they get nearly
 * all of it. Each slice has a time limit, to keep client latency low.
 *
 * <p>Owned by: executor thread.
 */
public final class ExpiryTurns {
  private static final long FIRST_SLICE_NANOS = 1_000_000;
  private static final long SLICE_NANOS_MAX = 500_000;

  /**
   * The shortest extra run of active expiry. With less time available, the run is postponed,
   * because it would be mostly overhead.
   */
  private static final long SLICE_NANOS_MIN = 50_000;

  private final Keyspace keyspace;
  private final ActiveExpiry expiry;

  /**
   * How much time active expiry may still spend. This budget refills as time passes. It is negative
   * if a run took longer than allowed.
   */
  private long creditNanos;

  private long lastAccrualNanos;

  ExpiryTurns(Keyspace keyspace, ActiveExpiry expiry) {
    this.keyspace = keyspace;
    this.expiry = expiry;
  }

  /** Runs the periodic active expiry cycle. Called ten times a second. */
  public void runPeriodic() {
    slice(FIRST_SLICE_NANOS);
  }

  /**
   * Deletes more expired keys if the last run left some behind. Called after each executor loop
   * iteration. Under load, expiry may use only a percentage of the elapsed time, so a call does
   * nothing if the last run was too recent.
   *
   * @param busy whether there were client requests since the last call
   * @return whether expired keys or fields are still left over
   */
  public boolean runIfBehind(boolean busy) {
    if (!expiry.isBehind()) {
      return false;
    }
    long now = keyspace.clock().nanos();
    long earned =
        Math.clamp(now - lastAccrualNanos, 0, 100 * SLICE_NANOS_MAX) * expiry.sharePercent();
    creditNanos = Math.min(SLICE_NANOS_MAX, creditNanos + earned / 100);
    lastAccrualNanos = now;
    if (!busy) {
      creditNanos = SLICE_NANOS_MAX;
    }
    if (creditNanos >= SLICE_NANOS_MIN) {
      slice(creditNanos);
    }
    return expiry.isBehind();
  }

  private void slice(long budgetNanos) {
    long start = keyspace.clock().nanos();
    keyspace.expireSlice(budgetNanos);
    creditNanos -= keyspace.clock().nanos() - start;
  }
}
