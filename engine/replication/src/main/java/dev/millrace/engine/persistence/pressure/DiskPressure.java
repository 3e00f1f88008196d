package dev.millrace.engine.persistence.pressure;

import dev.millrace.engine.command.Pauses.Held;
import dev.millrace.engine.pipeline.BackPressure;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Decides when to stall client writes because the disk is behind, and counts the stalls and their
 * duration.
 *
 * <p>A stall begins once the oldest unwritten write is {@value #UNWRITTEN_MILLIS_MAX} ms old. By
 * default, writers then wait for their replies. Otherwise they wait before their next write, which
 * limits what a crash can lose under {@code aof-write-before-reply no} (decision 0027).
 *
 * <p>Owned by: executor thread.
 */
public final class DiskPressure implements BackPressure {
  /**
   * Client writes stall once the AOF is this many milliseconds behind. A process crash should lose
   * at most 10 ms of writes. The limit is 2 ms lower, to allow for one more executor loop
   * iteration.
   */
  static final long UNWRITTEN_MILLIS_MAX = 8;

  private static final long UNWRITTEN_NANOS_MAX =
      TimeUnit.MILLISECONDS.toNanos(UNWRITTEN_MILLIS_MAX);
  private static final long RESOLUTION_NANOS = TimeUnit.MICROSECONDS.toNanos(500);
  private static final int MARKS = 32;

  /** Reports how far AOF writes lag behind the replication stream. */
  interface Progress {
    long appendedOffset();

    /**
     * The offset up to which writes are in the AOF, and thus survive a process crash. Returns
     * {@code Long.MAX_VALUE} if there is no AOF to recover from, for example with {@code appendonly
     * no}. Clients then have no reason to wait for AOF writes.
     */
    long writtenOffset();

    /** Whether the disk is full or has failed. Writes are then rejected instead of stalled. */
    default boolean isFailing() {
      return false;
    }

    /** Whether each writer waits for the journal anyway, because its reply does. */
    boolean repliesPaceWriters();

    /**
     * Whether the replication backlog and any running snapshot have buffer space for more writes.
     */
    boolean hasRoom();

    /**
     * Tells the AOF writer whether clients are waiting for the disk. While they are, the writer
     * does not sleep between writes. It also wakes the executor after each write, so that the
     * clients can resume.
     */
    void awaitWrites(boolean awaited);
  }

  private final Progress progress;
  private final LongSupplier nanoClock;
  private final StreamAge unwritten = new StreamAge(RESOLUTION_NANOS, MARKS);
  private long appended;
  private Held held = Held.NOTHING;
  private long heldSinceNanos;
  private long stalls;
  private long endedStallNanos;

  public DiskPressure(Progress progress, LongSupplier nanoClock) {
    this.progress = progress;
    this.nanoClock = nanoClock;
  }

  @Override
  public void published() {
    long offset = progress.appendedOffset();
    if (offset != appended) {
      appended = offset;
      unwritten.appended(offset, nanoClock.getAsLong());
    }
  }

  @Override
  public Held held(long nowNanos) {
    boolean late = isJournalLate(nowNanos);
    Held next = !progress.hasRoom() ? Held.ALL_WRITES : late ? Held.DATA_WRITES : Held.NOTHING;
    if (held == Held.NOTHING && next != Held.NOTHING) {
      stalls++;
      heldSinceNanos = nowNanos;
      progress.awaitWrites(true);
    } else if (held != Held.NOTHING && next == Held.NOTHING) {
      endedStallNanos += nowNanos - heldSinceNanos;
      progress.awaitWrites(false);
    }
    held = next;
    return next == Held.DATA_WRITES && progress.repliesPaceWriters() ? Held.NOTHING : next;
  }

  private boolean isJournalLate(long nowNanos) {
    return !progress.isFailing()
        && unwritten.nanosAt(progress.writtenOffset(), nowNanos) >= UNWRITTEN_NANOS_MAX;
  }

  /** The duration of the current write stall; 0 if there is none. */
  long currentStallNanos() {
    return held == Held.NOTHING ? 0 : nanoClock.getAsLong() - heldSinceNanos;
  }

  /** The total duration of all write stalls. */
  long totalStallNanos() {
    return endedStallNanos + currentStallNanos();
  }

  /** The number of write stalls. */
  long stalls() {
    return stalls;
  }

  /** Resets the stall counters, for CONFIG RESETSTAT. */
  void resetStatistics() {
    stalls = 0;
    endedStallNanos = -currentStallNanos();
  }
}
