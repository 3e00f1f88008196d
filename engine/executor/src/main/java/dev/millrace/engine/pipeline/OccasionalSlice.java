package dev.millrace.engine.pipeline;

/**
 * Background work that is not urgent, and costly to look for. Once it has found none, it does not
 * look again for up to {@value #PERIOD_MILLIS} ms, so that not every request pays for the search.
 *
 * <p>Owned by: executor thread.
 */
public final class OccasionalSlice implements Slice {
  static final long PERIOD_MILLIS = 20;

  private final Slice work;
  private long idlePeriod = -1;

  public OccasionalSlice(Slice work) {
    this.work = work;
  }

  @Override
  public boolean run(long nowMillis) {
    long period = nowMillis / PERIOD_MILLIS;
    if (period != idlePeriod && work.run(nowMillis)) {
      return true;
    }
    idlePeriod = period;
    return false;
  }
}
