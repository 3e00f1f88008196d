package dev.millrace.engine.following.queue;

import dev.millrace.engine.core.CatchUp;
import dev.millrace.engine.core.DataAge;
import dev.millrace.engine.persistence.pressure.CatchUpPressure;

/**
 * Makes a replica {@linkplain CatchUp catch up} at the pace of its disk, so that the rest of the
 * stream waits in the master's AOF and not in this server's memory. A current replica does not wait
 * for its disk, because its readers and the master's {@code WAIT} would wait too.
 *
 * <p>Nor does a replica of Redis or Valkey wait: that master would buffer the difference, and an
 * overflow can cost a full sync. With voters, a follower that lags by less than 3 s may be in sync,
 * and would take the pause for the loss of its leader.
 *
 * <p>Owned by: executor thread.
 */
public final class CatchUpPace implements StreamPace {
  private final CatchUp catchUp;
  private final DataAge age;
  private final CatchUpPressure disk;
  private Master master = Master.STOCK;

  public CatchUpPace(CatchUp catchUp, DataAge age, CatchUpPressure disk) {
    this.catchUp = catchUp;
    this.age = age;
    this.disk = disk;
  }

  @Override
  public void begin(Master next, CatchUp.Resync after) {
    master = next;
    catchUp.streamBegins(after);
  }

  @Override
  public void update(long nowMillis) {
    if (catchUp.isInProgress() && mayPause()) {
      disk.update(nowMillis, age.lagBytes());
    } else {
      disk.release();
    }
    if (isPaused()) {
      catchUp.paused();
    }
  }

  @Override
  public boolean isPaused() {
    return disk.holdsStream();
  }

  private boolean mayPause() {
    return switch (master) {
      case MILLRACE -> true;
      // A follower with such a lag is not in sync, and cannot be elected.
      case LEADER -> age.lagMillis() >= CatchUp.CAUGHT_UP_MILLIS;
      case STOCK -> false;
    };
  }
}
