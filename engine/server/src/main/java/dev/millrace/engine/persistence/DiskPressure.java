package dev.millrace.engine.persistence;

import dev.millrace.engine.command.Pauses.Held;
import dev.millrace.engine.pipeline.BackPressure;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Decides when writers wait for the disk, and counts how often and how long they do.
 *
 * <p>A write is acknowledged before the journal has passed it to the kernel, so a crash of the
 * process loses what the journal has not written yet. Writers wait as soon as the oldest such write
 * is {@value #UNWRITTEN_MILLIS_MAX} ms old, which bounds that loss whatever the disk does (decision
 * 0027).
 *
 * <p>Owned by: executor thread.
 */
final class DiskPressure implements BackPressure {
  /** The guarantee is 10 ms; the margin covers a round that starts just below this limit. */
  static final long UNWRITTEN_MILLIS_MAX = 8;

  private static final long UNWRITTEN_NANOS_MAX =
      TimeUnit.MILLISECONDS.toNanos(UNWRITTEN_MILLIS_MAX);
  private static final long GRAIN_NANOS = TimeUnit.MICROSECONDS.toNanos(500);
  private static final int MARKS = 32;

  /** The stream, and how far the disk is behind it. */
  interface Progress {
    long appendedOffset();

    /** The offset that survives a process crash; the maximum offset if waiting would not help. */
    long writtenOffset();

    /** Whether the disk is full or has failed. Writes are then rejected instead of stalled. */
    default boolean isFailing() {
      return false;
    }

    /** Whether the backlog, and the snapshot under way, can take more. */
    boolean hasRoom();

    /** While true, the journal writes immediately and wakes the executor after each write. */
    void awaitWrites(boolean awaited);
  }

  private final Progress progress;
  private final LongSupplier nanoClock;
  private final StreamAge unwritten = new StreamAge(GRAIN_NANOS, MARKS);
  private long appended;
  private Held held = Held.NOTHING;
  private long heldSinceNanos;
  private long stalls;
  private long endedStallNanos;

  DiskPressure(Progress progress, LongSupplier nanoClock) {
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
    return next;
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

  /** CONFIG RESETSTAT. */
  void resetStatistics() {
    stalls = 0;
    endedStallNanos = -currentStallNanos();
  }
}
