package dev.millrace.engine.following.queue;

/**
 * Measures how fast the master's stream is executed, and whether executing is what limits it.
 *
 * <p>Owned by: executor thread.
 */
public final class ReplayMeter {
  /**
   * What was measured since the last {@link #restart}.
   *
   * @param busyNanos the time in which a batch was being executed, or waited only for the executor
   */
  public record Reading(long bytes, long busyNanos, long elapsedNanos) {}

  private long sinceNanos;
  private long bytes;
  private long busyNanos;
  private long lastEndNanos;
  private boolean wasNextReady;

  public void restart(long nowNanos) {
    sinceNanos = nowNanos;
    bytes = 0;
    busyNanos = 0;
    wasNextReady = false;
  }

  void executed(long turnBytes, long startNanos, long endNanos, boolean isNextReady) {
    bytes += turnBytes;
    busyNanos += endNanos - (wasNextReady ? lastEndNanos : startNanos);
    lastEndNanos = endNanos;
    wasNextReady = isNextReady;
  }

  public Reading read(long nowNanos) {
    return new Reading(bytes, busyNanos, nowNanos - sinceNanos);
  }
}
