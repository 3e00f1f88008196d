package dev.millrace.engine.net;

/**
 * Suspends an optimisation, such as busy-polling, when it costs time instead of saving it. After
 * each failed attempt, the optimisation stays off for a multiple of the time that was lost. That
 * limits the fraction of time that it can waste.
 *
 * <p>Owned by: one event loop.
 */
final class Backoff {
  private final int backoffFactor;
  private final long lossNanosMax;
  private long suspendedUntil;

  /**
   * Starts with the optimisation enabled. The first failure after a long time without failures does
   * not suspend it, because the cause may be just one GC pause or slow command.
   *
   * @param backoffFactor how long to suspend the optimisation, as a multiple of the time lost
   * @param lossNanosMax the cap on the lost time that is counted for one failure
   */
  Backoff(int backoffFactor, long lossNanosMax, long now) {
    this.backoffFactor = backoffFactor;
    this.lossNanosMax = lossNanosMax;
    this.suspendedUntil = now - backoffFactor * lossNanosMax;
  }

  boolean isSuspended(long now) {
    return now - suspendedUntil < 0;
  }

  void recordLoss(long nanos, long now) {
    long remaining = Math.max(suspendedUntil - now, -backoffFactor * lossNanosMax);
    suspendedUntil = now + remaining + backoffFactor * Math.min(nanos, lossNanosMax);
  }
}
