package dev.millrace.aof.append;

import com.lmax.disruptor.EventHandler;
import dev.millrace.aof.core.Catalog;
import dev.millrace.aof.core.FsyncPolicy;
import dev.millrace.aof.core.SpaceReservation;
import dev.millrace.aof.files.DiskStep;
import dev.millrace.aof.files.FileErrors;
import dev.millrace.aof.ledger.Ledger;
import dev.millrace.aof.ledger.LedgerRecord;
import dev.millrace.aof.retention.LogRetention;
import dev.millrace.backlog.Backlog;
import dev.millrace.backlog.BacklogReader;
import dev.millrace.backlog.Hold;
import dev.millrace.backlog.ReplicationHistory;
import dev.millrace.backlog.StreamEvent;
import java.io.IOException;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes the replication stream from the backlog to the AOF segments, and schedules fsyncs. A
 * second thread ({@link BackgroundSync}) fsyncs and seals the segments. It also updates the ledger
 * and the manifest. A slow fsync therefore delays the durable offset, but not the next write. With
 * {@code appendfsync always} the journal thread does that work itself. Old files are deleted by a
 * third thread ({@link BackgroundRetention}).
 *
 * <p>A {@link StreamEvent} may also carry a {@link JournalControl}.
 *
 * <p>A {@link Hold} keeps unwritten bytes in the backlog (law L3). If the journal stalls, the
 * executor pauses the clients that write. The journal stalls if the disk is full, a base snapshot
 * needs the remaining space, or a new replication ID is being fsynced (law L5). It slows down while
 * the second thread is far behind, and stops at the bound ({@link WritePace}, law L7).
 *
 * <p>Owned by: journal thread, except for {@link #state} and {@link #abortWaits}.
 */
public final class Journal implements EventHandler<StreamEvent<JournalControl>> {
  private static final Logger LOG = LoggerFactory.getLogger(Journal.class);

  /**
   * With {@code appendfsync always}, a longer write is fsynced in pieces of about this size. The
   * written offset then moves at the disk's pace, which tells a slow disk from one that hangs.
   */
  static final int FSYNC_PIECE_BYTES = 8 << 20;

  private static final int WAITING_REQUESTS_MAX = 4096;

  private static final long SECOND_NANOS = 1_000_000_000L;
  private static final long UNSETTLED_IDLE_NANOS = 50_000_000L;
  private static final long BASE_RETRY_NANOS = 5_000_000L;
  private static final long PACE_POLL_NANOS = 1_000_000L;

  private final Catalog log;
  private final LongSupplier nanoClock;
  private final BacklogReader reader;
  private final Hold hold;
  private final LogWriter writer;
  private final SectorFeed feed;
  private final LogSyncer syncer;
  private final JournalHealth health;
  private volatile String failure = "";
  private volatile boolean isPausedForBase;
  private volatile long endOffset = Long.MAX_VALUE;
  private final BackgroundSync background;
  private final BackgroundRetention retention;
  private final WritePace pace = new WritePace();
  private final DiskStep writingNext = this::writeNext;

  private Runnable afterWrite = () -> {};
  private int selectedDb = -1;
  private long pending;
  private long fsyncRequestedUpTo;
  private boolean hasRequests;
  private long lastFsyncNanos;
  private long lastCheckpointNanos;
  private long lastRetireNanos;

  /** Creates a journal that runs its fsyncs and its deletions on the given threads. */
  public Journal(
      Catalog log,
      LogRetention limits,
      Backlog backlog,
      DurableListener durableListener,
      FailureListener failureListener,
      LongSupplier nanoClock,
      Executor syncThread,
      Executor retentionThread)
      throws IOException {
    this.log = log;
    this.nanoClock = nanoClock;
    long from = log.writtenOffset();
    this.hold = backlog.hold(from);
    BacklogReader opened = backlog.openReader(from);
    if (opened == null) {
      hold.close();
      throw new IllegalStateException(
          "the log ends at " + from + ", which the backlog does not hold: " + backlog.held());
    }
    this.reader = opened;
    try {
      this.writer = LogWriter.open(log, backlog::openReader);
    } catch (IOException e) {
      reader.close();
      hold.close();
      throw e;
    }

    this.feed = new SectorFeed(reader, writer);
    this.syncer = writer.syncer();
    this.health = new JournalHealth(log, limits, failureListener);
    this.background = new BackgroundSync(syncer, health, syncThread);
    this.retention = new BackgroundRetention(limits, health, retentionThread);
    this.pending = from;
    this.fsyncRequestedUpTo = from;
    this.lastFsyncNanos = nanoClock.getAsLong();
    this.lastCheckpointNanos = lastFsyncNanos;
    // The first pass is due at once, because the free space was last measured for another AOF.
    this.lastRetireNanos = lastFsyncNanos - SECOND_NANOS;
    syncer.onDurable(offset -> {
      advanceHold();
      durableListener.durable(offset);
    });
  }

  /**
   * Sets a task that the journal thread runs after each write, before any fsync. The task must
   * neither block nor throw. Call before the first event.
   */
  public void afterWrite(Runnable task) {
    afterWrite = task;
  }

  /** For how long the journal thread may wait for an event before it calls {@link #onTimeout}. */
  public long idleNanos() {
    long toFsync = log.options().fsync() == FsyncPolicy.NO ? fsyncRequestedUpTo : writer.written();
    boolean isSettled = writer.bytesSinceCheckpoint() == 0 && log.durableOffset() >= toFsync;
    // Even when idle, check the retention limits once a second. A segment may have reached the age
    // limit, or another program may have filled the disk.
    return isSettled || health.isTerminated() ? SECOND_NANOS : UNSETTLED_IDLE_NANOS;
  }

  /**
   * Records the current replication IDs in the AOF. A new journal needs this call, because it may
   * have missed an ID change before it started. Call on the journal thread.
   */
  public void recordHistory(ReplicationHistory history) {
    try {
      writer.changeHistory(writer.written(), history, health);
    } catch (IOException e) {
      fail(e);
    }
  }

  /** Returns the current state. Thread-safe. */
  public JournalState state() {
    return health.state();
  }

  /** Where this journal has stopped or failed; {@link Long#MAX_VALUE} until then. Any thread. */
  public long endOffset() {
    return endOffset;
  }

  /** Why the state is {@link JournalState#FAILED}, in words for clients. Any thread. */
  public String failure() {
    return failure;
  }

  /**
   * Stops waiting for disk space, for an immediate shutdown: unwritten bytes are dropped and the
   * journal becomes FAILED. Thread-safe.
   */
  public void abortWaits() {
    health.abortWaits();
  }

  @Override
  public void onEvent(StreamEvent<JournalControl> event, long sequence, boolean endOfBatch) {
    if (health.isTerminated()) {
      return;
    }
    try {
      pending = Math.max(pending, event.offset());
      selectedDb = event.selectedDb();
      JournalControl control = event.control();
      if (control != null) {
        writePending();
        control(control, event.offset());
      }
      if (endOfBatch && !health.isTerminated()) {
        writePending();
        afterBatch();
      }
    } catch (IOException e) {
      fail(e);
    } catch (RuntimeException | Error e) {
      fail(e);
      throw e;
    }
  }

  /** Runs periodic work while no events arrive. */
  @Override
  public void onTimeout(long sequence) {
    if (health.isTerminated()) {
      return;
    }
    try {
      writePending();
      afterBatch();
    } catch (IOException e) {
      fail(e);
    } catch (RuntimeException | Error e) {
      fail(e);
      throw e;
    }
  }

  /**
   * Called when the stream ring shuts down. Normally a control event has already stopped the
   * journal. If not, as in a crash test, the journal fails and writes nothing more.
   */
  @Override
  public void onShutdown() {
    fail(new IOException("the stream ring shut down before the end of the stream"));
  }

  private void writePending() throws IOException {
    background.throwIfFailed();
    retention.throwIfFailed();
    if (writer.isBarrierStale()) {
      health.runWithRetry(writer::raiseBarrier);
    }
    long pieceStart = writer.written();
    while (writer.written() < pending) {
      if (writer.written() - pieceStart >= FSYNC_PIECE_BYTES
          && log.options().fsync() == FsyncPolicy.ALWAYS) {
        syncer.flush();
        background.complete();
        pieceStart = writer.written();
      }
      pauseWhileBaseNeedsSpace();
      writeAtPace();
      afterWrite.run();
      advanceHold();
    }
  }

  private void writeAtPace() throws IOException {
    if (syncer.unsyncedSegments() < WritePace.FREE_SEGMENTS) {
      health.runWithRetry(writingNext);
      return;
    }
    while (!pace.allowsWrite(syncer.lagSegments() + openSegmentFill(), nanoClock.getAsLong())
        && !health.isAborted()) {
      background.throwIfFailed();
      log.environment().parkNanos(PACE_POLL_NANOS);
    }
    double before = openSegmentFill();
    health.runWithRetry(writingNext);
    pace.wrote(Math.max(0, openSegmentFill() - before));
  }

  /** At most 1, because the disk is not asked to take a segment before it has ended. */
  private double openSegmentFill() {
    return Math.min(1, (double) writer.position() / log.options().segmentBytes());
  }

  /**
   * For how long a disk that slows writers down has shown no progress; 0 while it does not slow
   * them. Any thread.
   */
  public long stuckNanos() {
    return syncer.unsyncedSegments() < WritePace.FREE_SEGMENTS || health.isTerminated()
        ? 0
        : syncer.stepNanos();
  }

  /**
   * Pauses appending while a base snapshot needs the remaining disk space. Meanwhile, writes are
   * buffered in the backlog, up to its size limit (law L7).
   */
  private void pauseWhileBaseNeedsSpace() throws IOException {
    SpaceReservation base = log.reservation();
    while (!health.isAborted() && base.isShortOfSpace(writer.written())) {
      isPausedForBase = true;
      // Stop waiting and throw if the sync thread has failed. The snapshot cannot finish until that
      // thread updates the manifest, so this loop would never end.
      background.throwIfFailed();
      retention.throwIfFailed();
      retention.start();
      log.environment().parkNanos(BASE_RETRY_NANOS);
    }
    if (isPausedForBase) {
      isPausedForBase = false;
    }
  }

  /** Whether appending leaves the last free space to a running base. Any thread. */
  public boolean isPausedForBase() {
    return isPausedForBase;
  }

  /**
   * Lets the backlog trim the written bytes. With {@code appendfsync always} the bytes are kept
   * until fsynced, so that they can be rewritten if the fsync fails. Called on the journal or sync
   * thread.
   */
  private synchronized void advanceHold() {
    long done =
        log.options().fsync() == FsyncPolicy.ALWAYS ? log.durableOffset() : log.writtenOffset();
    hold.advance(Math.max(hold.offset(), done));
  }

  private void writeNext() throws IOException {
    writer.raiseBarrier();
    feed.writeNext(pending);
  }

  private void control(JournalControl control, long offset) throws IOException {
    switch (control) {
      case JournalControl.Roll(boolean isForSize) -> {
        health.runWithRetry(() -> roll(isForSize));
        hasRequests = true;
        startRequests();
        retention.start();
      }
      case JournalControl.ChangeHistory(var history) ->
          writer.changeHistory(offset, history, health);
      case JournalControl.Fsync(var listener) -> {
        requestFsync();
        if (listener != null) {
          syncer.fsync(listener);
        }
      }
      case JournalControl.Configure(var options) -> {
        log.configure(options);
        advanceHold();
        requestRetirement();
      }
      case JournalControl.ResyncDecided(var decision) -> log.ledgerEvents().record(decision);
      case JournalControl.ResyncEnded(var end) -> log.ledgerEvents().record(end);
      case JournalControl.Stop(var journal) -> {
        if (journal == this) {
          writer.finish(selectedDb);
          background.complete();
          release(JournalState.STOPPED, "");
        }
      }
    }
  }

  /** Replies wait for the journal, so a brief lack of file descriptors must not stop it. */
  private void roll(boolean isForSize) throws IOException {
    try {
      writer.roll(selectedDb);
    } catch (IOException e) {
      boolean hasRoom = writer.position() < 2 * log.options().segmentBytes();
      if (!isForSize || !hasRoom || !FileErrors.isLackOfDescriptors(e)) {
        throw e;
      }
      LOG.warn("The open AOF segment goes on beyond its size: {}", e.getMessage());
    }
  }

  private void afterBatch() throws IOException {
    long now = nanoClock.getAsLong();
    boolean due =
        switch (log.options().fsync()) {
          case ALWAYS -> true;
          case EVERYSEC -> isFsyncOverdue(now);
          case NO -> false;
        };
    if (due && fsyncRequestedUpTo < writer.written()) {
      requestFsync();
    }
    // A checkpoint is a ledger record that also notes how much of the AOF is fsynced. Queue it
    // before startRequests(), so that it runs in the same batch as the fsync requested above, and
    // can report that fsync.
    if (writer.bytesSinceCheckpoint() >= Ledger.CHECKPOINT_BYTES
        || (now - lastCheckpointNanos >= SECOND_NANOS && writer.bytesSinceCheckpoint() > 0)) {
      writer.checkpoint(selectedDb);
      lastCheckpointNanos = now;
      hasRequests = true;
    }
    if (now - lastRetireNanos >= SECOND_NANOS) {
      requestRetirement();
    }
    startRequests();
  }

  private boolean isFsyncOverdue(long now) {
    return now - lastFsyncNanos >= SECOND_NANOS;
  }

  private void requestFsync() {
    syncer.fsync();
    fsyncRequestedUpTo = writer.written();
    lastFsyncNanos = nanoClock.getAsLong();
    hasRequests = true;
  }

  private void requestRetirement() {
    retention.start();
    lastRetireNanos = nanoClock.getAsLong();
  }

  private void startRequests() throws IOException {
    if (hasRequests) {
      hasRequests = false;
      // With appendfsync always, fsync on this thread: replies wait for the fsync, so handing it to
      // the sync thread would only add latency. Do the same if the sync thread is too far behind.
      if (log.options().fsync() == FsyncPolicy.ALWAYS
          || syncer.waitingRequests() > WAITING_REQUESTS_MAX) {
        background.complete();
      } else {
        background.start();
      }
    }
    background.throwIfFailed();
  }

  private void fail(Throwable cause) {
    if (!health.isTerminated()) {
      failure = FileErrors.osError(cause);
      // release() waits for the sync thread, which may itself be waiting for disk space. Abort the
      // wait for disk space first.
      health.abortWaits();
      // After an I/O error, the kernel may drop pages that it has not written.
      log.ledger().append(new LedgerRecord.PageCache(log.nowMillis(), ""));
      release(
          JournalState.FAILED,
          cause instanceof IOException ? FileErrors.of(cause) : cause.toString());
    }
  }

  private void release(JournalState end, String reason) {
    endOffset = writer.written();
    background.close();
    retention.close();
    reader.close();
    hold.close();
    log.endAppending();
    health.enter(end, reason);
  }
}
