package dev.millrace.engine.net;

/**
 * Suspends an optimisation, such as busy-polling, when it costs time instead of saving it. After
 * each failed attempt, the optimisation stays off for a multiple of the time that was lost. That
 * limits the fraction of time that it can waste.
 *
 * <p>Owned by: one event loop.
 */
final class Backoff {
  private final int restPerLoss;
  private final long lossNanosMax;
  private long restUntil;

  /**
   * Starts with the optimisation enabled. After a long period without failures, one failed attempt
   * is tolerated. So a single GC pause or slow command does not suspend the optimisation.
   *
   * @param restPerLoss how long to suspend the optimisation, as a multiple of the time lost
   * @param lossNanosMax the most time that one attempt is charged
   */
  Backoff(int restPerLoss, long lossNanosMax, long now) {
    this.restPerLoss = restPerLoss;
    this.lossNanosMax = lossNanosMax;
    this.restUntil = now - restPerLoss * lossNanosMax;
  }

  boolean isResting(long now) {
    return now - restUntil < 0;
  }

  void lost(long nanos, long now) {
    long restLeft = Math.max(restUntil - now, -restPerLoss * lossNanosMax);
    restUntil = now + restLeft + restPerLoss * Math.min(nanos, lossNanosMax);
  }
}
