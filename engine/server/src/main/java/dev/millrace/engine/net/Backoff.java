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
   * Starts with the optimisation enabled. After a long period without failures, one failed attempt
   * is tolerated. So a single GC pause or slow command does not suspend the optimisation.
   *
   * @param backoffFactor how long to suspend the optimisation, as a multiple of the time lost
   * @param lossNanosMax the most time that one attempt is charged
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
