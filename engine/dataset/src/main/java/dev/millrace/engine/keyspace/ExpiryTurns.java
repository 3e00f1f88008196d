package dev.millrace.engine.keyspace;

/**
 * Schedules active expiry. An initial slice runs ten times a second and measures how much has
 * expired. While a backlog remains, more slices run between executor rounds, using a share of the
 * time under load and nearly all of it when idle. Each slice is capped to bound client latency.
 *
 * <p>Owned by: executor thread.
 */
public final class ExpiryTurns {
  private static final long FIRST_SLICE_NANOS = 1_000_000;
  private static final long SLICE_NANOS_MAX = 500_000;

  /** Smaller budgets are accumulated, because a slice's fixed overhead would dominate. */
  private static final long SLICE_NANOS_MIN = 50_000;

  private final Keyspace keyspace;
  private final ActiveExpiry expiry;

  /** The accrued, unspent time budget; negative after a slice has overrun it. */
  private long savedNanos;

  private long lastAccrualNanos;

  ExpiryTurns(Keyspace keyspace, ActiveExpiry expiry) {
    this.keyspace = keyspace;
    this.expiry = expiry;
  }

  /** Runs the initial slice. Called ten times a second. */
  public void begin() {
    slice(FIRST_SLICE_NANOS);
  }

  /**
   * Runs another slice if a backlog remains and the budget allows. Called after each round.
   *
   * @param busy whether there were client requests since the last call
   * @return whether a backlog still remains
   */
  public boolean goOn(boolean busy) {
    if (!expiry.isBehind()) {
      return false;
    }
    long now = keyspace.clock().nanos();
    long earned =
        Math.clamp(now - lastAccrualNanos, 0, 100 * SLICE_NANOS_MAX) * expiry.sharePercent();
    savedNanos = Math.min(SLICE_NANOS_MAX, savedNanos + earned / 100);
    lastAccrualNanos = now;
    if (!busy) {
      savedNanos = SLICE_NANOS_MAX;
    }
    if (savedNanos >= SLICE_NANOS_MIN) {
      slice(savedNanos);
    }
    return expiry.isBehind();
  }

  private void slice(long budgetNanos) {
    long start = keyspace.clock().nanos();
    keyspace.expireSlice(budgetNanos);
    savedNanos -= keyspace.clock().nanos() - start;
  }
}
