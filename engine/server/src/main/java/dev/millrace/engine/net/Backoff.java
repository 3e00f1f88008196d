package dev.millrace.engine.net;

/**
 * Limits the share of time that a speculative optimisation may waste. After each wasted attempt,
 * the optimisation is suspended for a multiple of the time lost.
 *
 * <p>Owned by: one event loop.
 */
final class Backoff {
  private final int restPerLoss;
  private final long lossNanosMax;
  private long restUntil;

  /**
   * Creates an instance that is not backing off.
   *
   * @param lossNanosMax the most time that one wasted attempt is charged. A single loss after a
   *     long period without losses is forgiven, so one GC pause or slow command causes no backoff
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
