package dev.millrace.aof.retention;

import dev.millrace.aof.core.Catalog;
import dev.millrace.aof.core.Edit;
import java.io.IOException;

/**
 * Applies retention one file at a time. Each file is chosen just before it is deleted, by the
 * limits and pins of that moment, so a pass may be abandoned after any step.
 *
 * <p>A pass reads the free space once, because some file systems report freed space with a delay.
 * It then adds the size of each file that retention takes out of the AOF, in any pass, even if the
 * deletion is still pending. Passes that overlap thus delete no more than a single one.
 *
 * <p>Owned by: one thread, which must not hold the AOF's lock.
 */
public final class RetentionPass {
  /**
   * With fewer free inodes the volume counts as full. A new segment, manifest, base and generation
   * of the ledger need about so many.
   */
  private static final int INODES_MIN = 8;

  private enum State {
    NEW,
    RUNNING,
    DONE
  }

  private final Catalog log;
  private final LogRetention retention;
  private final Retirement retirement;
  private final long addedBytesAtStart;
  private State state = State.NEW;

  // What would be free if retention had never deleted a file.
  private long baselineBytes;
  private long measuredAtOffset;
  private long reservedBytes;
  private long roomBytes;

  /** The pass frees {@code wantedBytes} if it can, or more if an unfinished base needs more. */
  RetentionPass(Catalog log, LogRetention retention, Retirement retirement, long wantedBytes) {
    this.log = log;
    this.retention = retention;
    this.retirement = retirement;
    this.reservedBytes = wantedBytes;
    this.addedBytesAtStart = log.retiredBytes();
  }

  /** Deletes the next file. Returns false if there was none, or if the AOF is closed. */
  public boolean advance() throws IOException {
    if (!log.editAndDelete(this::choose)) {
      state = State.DONE;
    }
    return state == State.RUNNING;
  }

  /** Deletes files until the limits are met. */
  void complete() throws IOException {
    while (state != State.DONE) {
      advance();
    }
  }

  /** Whether this pass or another one has deleted a file since this one was created. */
  public boolean hasFreedSpace() {
    return log.retiredBytes() > addedBytesAtStart;
  }

  /** {@link LogRetention#roomBytes} by this pass's own figure for the free space. */
  long roomBytes() {
    return roomBytes;
  }

  private void choose(Edit edit) throws IOException {
    if (state == State.NEW) {
      measuredAtOffset = log.writtenOffset();
      // Cap the value, so that the sum cannot overflow.
      long usableBytes = Math.min(log.store().usableBytes(), Long.MAX_VALUE >> 1);
      if (log.store().freeInodes() < INODES_MIN) {
        usableBytes = 0;
      }
      baselineBytes = usableBytes - log.deletedBytes();
      reservedBytes = Math.max(reservedBytes, log.reservation().reservedBytes());
      retirement.retireUselessBases(edit);
    }
    long freeBytes = baselineBytes + log.retiredBytes();
    roomBytes = freeBytes + Retention.bytesForReplicas(log.storedSegments(), log.storedBases());
    retention.roomMeasured(roomBytes, measuredAtOffset);
    boolean hasChosen = retirement.retireNext(edit, freeBytes < reservedBytes ? 0 : freeBytes);
    state = hasChosen ? State.RUNNING : State.DONE;
  }
}
