package dev.millrace.backlog;

/**
 * A delay between two attempts at a task, on the monotonic clock.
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
    return !wasStarted() || nowMillis - startedMillis >= lengthMillis;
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
