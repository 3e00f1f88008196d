package dev.millrace.engine.persistence.stream;

import dev.millrace.engine.core.CatchUp;
import dev.millrace.engine.core.DataAge;

/**
 * Tells whether a replica receives writes that it had missed. Their times of receipt say nothing
 * about when they were written.
 *
 * <p>Owned by: executor thread.
 */
public final class LateReceipts {
  private boolean isAway = true;
  private boolean wasAway;
  private long lagMillis = DataAge.UNKNOWN;
  private long updatedMillis;

  /** Takes the state of the master link. The lags are those of {@link DataAge}. */
  public void update(boolean isConnected, long newLagMillis, long lagBytes, long nowMillis) {
    // A process that was stopped has grown older without seeing it.
    boolean hasSlept =
        lagMillis != DataAge.UNKNOWN && nowMillis - updatedMillis >= CatchUp.CAUGHT_UP_MILLIS;
    boolean isBehind = !isConnected || newLagMillis >= CatchUp.CAUGHT_UP_MILLIS;
    wasAway |= isAway || isBehind || hasSlept;
    isAway = isBehind || (isAway && lagBytes > 0);
    lagMillis = newLagMillis;
    updatedMillis = nowMillis;
  }

  /** Whether the bytes that have arrived since the last call are late. */
  boolean take() {
    boolean isLate = wasAway;
    wasAway = false;
    return isLate;
  }
}
