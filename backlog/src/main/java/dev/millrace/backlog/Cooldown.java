package dev.millrace.backlog;

/**
 * A wall-clock delay between two attempts at a task. The cooldown also expires if the clock is set
 * back by more than the delay. With a plain deadline, the task would stall until the clock caught
 * up.
 *
 * <p>Owned by: one thread.
 */
public final class Cooldown {
  private static final long NOT_STARTED = Long.MIN_VALUE;

  private final long lengthMillis;
  private long startedMillis = NOT_STARTED;

  /** A new cooldown counts as expired until it is started. */
  public Cooldown(long lengthMillis) {
    this.lengthMillis = lengthMillis;
  }

  public void start(long nowMillis) {
    startedMillis = nowMillis;
  }

  public void cancel() {
    startedMillis = NOT_STARTED;
  }

  /** Returns true from {@link #start} until {@link #cancel}, even after the delay has passed. */
  public boolean wasStarted() {
    return startedMillis != NOT_STARTED;
  }

  public boolean isOver(long nowMillis) {
    return !wasStarted() || Math.abs(nowMillis - startedMillis) >= lengthMillis;
  }

  /** If the cooldown has expired, restarts it and returns true. */
  public boolean restartIfOver(long nowMillis) {
    boolean isOver = isOver(nowMillis);
    if (isOver) {
      start(nowMillis);
    }
    return isOver;
  }
}
