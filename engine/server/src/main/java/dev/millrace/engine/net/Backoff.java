package dev.millrace.engine.net;

/**
 * Bounds the share of time that an optimisation may lose when it does not pay: after each loss it
 * is suspended for a multiple of that loss.
 *
 * <p>Owned by: one event loop.
 */
final class Backoff {
  private final int restPerLoss;
  private final long lossNanosMax;
  private long restUntil;

  /**
   * Starts with full credit.
   *
   * @param lossNanosMax the cap on a single loss. One such loss after a long loss-free period
   *     causes no backoff, so a single GC or slow command has no effect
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
