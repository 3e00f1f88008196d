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
   * Creates an instance that allows the optimisation. A single wasted attempt after a long
   * successful period does not suspend it, so one GC pause or slow command has no effect.
   *
   * @param lossNanosMax the maximum time that counts as lost for one attempt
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
