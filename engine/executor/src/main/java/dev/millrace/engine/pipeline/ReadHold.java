package dev.millrace.engine.pipeline;

import dev.millrace.engine.keyspace.RecentChanges;
import dev.millrace.engine.net.HeldReplies;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Decides how long a reply waits that shows another client's write: until the AOF has that write,
 * but for at most a second. Once a reply has waited in vain, none waits until the AOF has what that
 * reply showed. So a disk that hangs delays only the first reads.
 *
 * <p>Owned by: executor thread; any thread may call {@link #mayShow}.
 */
final class ReadHold implements HeldReplies.ReadRule {
  /** How often the executor checks the replies that wait, because a hung journal does not. */
  static final long CHECK_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

  private static final long WAIT_NANOS_MAX = TimeUnit.SECONDS.toNanos(1) - 2 * CHECK_NANOS;

  private final LongSupplier writtenOffset;
  private volatile boolean isOn;

  /** The offset that a reply last waited for in vain. */
  private volatile long overdueOffset;

  /** Creates the rule, turned off. The AOF must exist whenever it is on. */
  ReadHold(LongSupplier writtenOffset) {
    this.writtenOffset = writtenOffset;
  }

  void turn(boolean on) {
    if (on != isOn) {
      // The stream may have restarted at a lower offset meanwhile.
      overdueOffset = 0;
      isOn = on;
    }
  }

  /** Settles a round's changes. While no read waits, it only keeps them from being recorded. */
  void settle(RecentChanges changes, long writesEnd) {
    if (isOn) {
      changes.settle(writesEnd, writtenOffset.getAsLong());
    } else {
      changes.changedAll();
    }
  }

  @Override
  public boolean mayShow(long offset, long waitedNanos) {
    if (!isOn) {
      return true;
    }
    long written = writtenOffset.getAsLong();
    if (offset <= written || written < overdueOffset) {
      return true;
    }
    if (waitedNanos < WAIT_NANOS_MAX) {
      return false;
    }
    overdueOffset = offset;
    return true;
  }
}
