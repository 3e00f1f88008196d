package dev.millrace.engine.following.queue;

import dev.millrace.engine.core.DataAge;
import dev.millrace.engine.following.age.AgeWatch;
import dev.millrace.engine.persistence.CatchUpPressure;

/**
 * Makes a replica catch up at the pace of its disk, so that the rest of the stream waits in the
 * master's AOF and not in this server's memory. A current replica does not wait for its disk,
 * because its readers and the master's {@code WAIT} would wait too.
 *
 * <p>A replica is <em>behind</em> when a connection begins, while its lag is {@value
 * AgeWatch#CAUGHT_UP_MILLIS} ms or more, and while it pauses. It catches up until it has all that
 * the master had when it was last behind. A small lag alone would not do: the last seconds of a
 * catch-up can hold hundreds of megabytes.
 *
 * <p>Owned by: executor thread.
 */
public final class CatchUpPace implements StreamPace {
  private final DataAge age;
  private final CatchUpPressure disk;
  private Master master = Master.STOCK;
  private long behindMillis;

  public CatchUpPace(DataAge age, CatchUpPressure disk) {
    this.age = age;
    this.disk = disk;
  }

  @Override
  public void begin(Master next, long nowMillis) {
    master = next;
    behindMillis = nowMillis;
  }

  @Override
  public boolean isPaused(long nowMillis) {
    boolean isPaused =
        mayPause() && isCatchingUp(nowMillis) && disk.mustWait(nowMillis, age.lagBytes());
    if (isPaused) {
      behindMillis = nowMillis;
    }
    return isPaused;
  }

  @Override
  public void beforeBatch(long nowMillis) {
    if (isCatchingUp(nowMillis)) {
      disk.beforeBatch(nowMillis);
    }
  }

  private boolean mayPause() {
    return switch (master) {
      case MILLRACE -> true;
      // A follower with such a lag is not in sync, and cannot be elected.
      case LEADER -> age.lagMillis() >= AgeWatch.CAUGHT_UP_MILLIS;
      case STOCK -> false;
    };
  }

  private boolean isCatchingUp(long nowMillis) {
    long lagMillis = age.lagMillis();
    if (lagMillis >= AgeWatch.CAUGHT_UP_MILLIS) {
      behindMillis = nowMillis;
    }
    // Without samples of the master's offset, only some time without a pause ends a catch-up.
    return nowMillis - behindMillis
        <= (lagMillis == DataAge.UNKNOWN ? AgeWatch.CAUGHT_UP_MILLIS : lagMillis);
  }
}
