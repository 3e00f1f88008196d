package dev.millrace.engine.persistence.stream;

import dev.millrace.aof.format.TimeMark;
import dev.millrace.aof.format.TimeSpan;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * Records a {@link TimeMark} (offset and time) before and after each burst of writes to the
 * replication stream. A burst never crosses a wall-clock second, so the offset at the end of every
 * second is known exactly. A jump of the clock gets a mark on either side, so that readers can
 * measure it.
 *
 * <p>Owned by: executor thread.
 */
final class WriteBursts {
  /**
   * A burst ends after this long without a write. Keep the value small: the time of a burst's last
   * write is recorded only when the burst ends, so a crash before then loses it.
   */
  private static final long PAUSE_MILLIS = 100;

  /** Bounds the marks at one offset, which must fit in one reply of MILLRACE TIMES. */
  private static final int JUMPS_PER_OFFSET_MAX = 64;

  private static final long NO_BURST = -1;

  private final LongSupplier clockMillis;
  private final LongSupplier monotonicMillis;
  private final Consumer<TimeMark> marks;
  private long offset;
  private long wallMinusMonotonic;

  /** 0 until this stream has a mark: before that, the offset may not be that of the AOF. */
  private int jumpsLeft;

  private long lastWriteMillis = NO_BURST;
  private TimeMark.Origin origin = TimeMark.Origin.MASTER;

  WriteBursts(LongSupplier clockMillis, LongSupplier monotonicMillis, Consumer<TimeMark> marks) {
    this.clockMillis = clockMillis;
    this.monotonicMillis = monotonicMillis;
    this.marks = marks;
  }

  /** Records the current end of the stream. Allocates only when a burst begins or ends. */
  void observe(long end, TimeMark.Origin writeOrigin) {
    long now = clockMillis.getAsLong();
    markJump(now, writeOrigin);
    if (end == offset && lastWriteMillis == NO_BURST) {
      return;
    }
    if (now / 1000 != lastWriteMillis / 1000
        || writeOrigin != origin
        || (end == offset && now - lastWriteMillis >= PAUSE_MILLIS)) {
      endBurst();
    }
    if (end != offset) {
      if (lastWriteMillis == NO_BURST) {
        origin = writeOrigin;
        marks.accept(new TimeMark(offset, now, origin));
      }
      offset = end;
      lastWriteMillis = now;
      jumpsLeft = JUMPS_PER_OFFSET_MAX;
    }
  }

  private void markJump(long now, TimeMark.Origin clock) {
    long expected = monotonicMillis.getAsLong() + wallMinusMonotonic;
    wallMinusMonotonic += now - expected;
    if (Math.abs(now - expected) > TimeSpan.CORRECTION_MILLIS_MAX && jumpsLeft > 0) {
      jumpsLeft--;
      endBurst();
      marks.accept(new TimeMark(offset, expected, clock));
      marks.accept(new TimeMark(offset, now, clock));
    }
  }

  /**
   * Called when the replication offset jumps, for example after a full sync. The jump is not
   * recorded as a write.
   */
  void restartAt(long start) {
    endBurst();
    offset = start;
    jumpsLeft = 0;
  }

  /** Records the current offset although nothing was written. */
  void markNow(TimeMark.Origin clock) {
    endBurst();
    marks.accept(new TimeMark(offset, clockMillis.getAsLong(), clock));
    jumpsLeft = JUMPS_PER_OFFSET_MAX;
  }

  void endBurst() {
    if (lastWriteMillis != NO_BURST) {
      marks.accept(new TimeMark(offset, lastWriteMillis, origin));
      lastWriteMillis = NO_BURST;
    }
  }
}
