package dev.millrace.engine.persistence.pressure;

import dev.millrace.aof.SegmentedLog;
import dev.millrace.backlog.Cooldown;
import dev.millrace.engine.persistence.rdb.Snapshots;
import dev.millrace.engine.persistence.rewrite.Rewrites;
import dev.millrace.engine.persistence.stream.StreamStore;

/**
 * Decides whether a replica that catches up must wait for its disk, as {@link DiskPressure} does
 * for clients. It never waits for a disk that has failed, is full or hangs: the backlog then takes
 * the stream, up to its limit.
 *
 * <p>Owned by: executor thread.
 */
public final class CatchUpPressure {
  /** 8 MB, which keeps the journal busy while the executor is woken. */
  private static final int UNWRITTEN_BLOCKS_MAX = 8;

  /** Long enough for a slow volume to fsync a segment. */
  private static final long HUNG_MILLIS = 10_000;

  private enum State {
    FLOWING,
    WAITING,
    /** The disk is behind, and has made no progress for so long that the stream flows again. */
    HUNG
  }

  private final StreamStore store;
  private final Snapshots snapshots;
  private final Rewrites rewrites;
  private final Cooldown patience = new Cooldown(HUNG_MILLIS);
  private State state = State.FLOWING;
  private long lastProgress;

  public CatchUpPressure(StreamStore store, Snapshots snapshots, Rewrites rewrites) {
    this.store = store;
    this.snapshots = snapshots;
    this.rewrites = rewrites;
  }

  /** Whether the stream must wait, as of the last {@link #update}. */
  public boolean holdsStream() {
    return state == State.WAITING;
  }

  /** Lets the stream flow until the next {@link #update}. */
  public void release() {
    state = State.FLOWING;
  }

  /**
   * Checks the disk. During a wait, the executor is woken when the journal or the base advances.
   */
  public void update(long nowMillis, long lagBytes) {
    SegmentedLog log = store.aof().current();
    if (log == null
        || !store.aof().isWriting()
        || !(awaitsJournal(log) || rewrites.pausesCatchUp(log, lagBytes))) {
      release();
      return;
    }
    // The journal stands still while it waits for fsyncs, or leaves the last space to a base.
    long progress = log.writtenOffset() + log.fsyncs().count() + snapshots.progress();
    if (progress != lastProgress || state == State.FLOWING) {
      lastProgress = progress;
      patience.start(nowMillis);
    }
    state = patience.isOver(nowMillis) ? State.HUNG : State.WAITING;
  }

  private boolean awaitsJournal(SegmentedLog log) {
    long needed =
        store.stream().offset() - (long) UNWRITTEN_BLOCKS_MAX * store.backlog().blockBytes();
    if (log.writtenOffset() >= needed) {
      return false;
    }
    store.aof().notifyOfNextWrite();
    // The journal may have written everything before it saw the request.
    return log.writtenOffset() < needed;
  }
}
