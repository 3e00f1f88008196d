package dev.millrace.engine.persistence.lifecycle;

import dev.millrace.aof.SegmentedLog;
import dev.millrace.aof.append.Journal;
import dev.millrace.aof.append.JournalControl;
import dev.millrace.aof.append.JournalState;
import dev.millrace.aof.core.FsyncPolicy;
import dev.millrace.aof.core.LogOptions;
import dev.millrace.backlog.Backlog;
import dev.millrace.backlog.Check;
import dev.millrace.backlog.Hold;
import dev.millrace.backlog.ReplicationHistory;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.persistence.stream.AofSettings;
import dev.millrace.engine.persistence.stream.CurrentAof;
import dev.millrace.engine.pipeline.ReplicationStream;
import dev.millrace.engine.pipeline.ReplyOrder;
import java.io.IOException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Owns the {@link LogState} of the AOF and answers the queries that depend on that state. {@link
 * BaseRequests} decides when the state changes. Replacing the AOF is a {@link Change}, with these
 * steps:
 *
 * <pre>
 * step                                    after a crash, startup finds
 * 1. end the segment at offset X, and     the old AOF, or the RDB file
 *    retain the backlog from X (law L7)
 * 2. write the old AOF up to X and stop   the same, up to X
 * 3. create the new AOF                   the old or the new AOF; startup finishes an interrupted
 *                                         change ({@code LogStart}, {@code LogRollback}), and
 *                                         deletes an AOF that has no base snapshot yet
 * 4. start appending to the new AOF       the new AOF
 * </pre>
 *
 * <p>Owned by: executor thread, unless a method states otherwise.
 */
public final class AofLifeCycle implements AofDurability, ReplyOrder.Aof {

  private static final Logger LOG = LoggerFactory.getLogger(AofLifeCycle.class);

  /**
   * Segment size limit for an in-memory AOF. It is small because retention cannot free the segment
   * being written.
   */
  private static final long MEMORY_SEGMENT_BYTES_MAX = 4 << 20;

  /** What the AOF is used for. While the AOF is being replaced, this refers to the new AOF. */
  enum Purpose {
    NONE,
    /** The AOF only serves replicas. A restart does not load it, and replies do not wait for it. */
    REPLICAS,
    RESTART
  }

  private final Config config;
  private final CurrentAof aof;
  private final Backlog backlog;
  private final ReplicationStream stream;
  private final Runnable flushEffects;

  // Read by the snapshot thread too.
  private volatile LogState state = LogState.OFF;

  /**
   * Normally the same as {@link #state}. While the AOF is being created or replaced, it keeps the
   * state from before that change.
   */
  private LogState settled = LogState.OFF;

  /**
   * The end offset of the old AOF, while a full sync or rollback is replacing that AOF. This class
   * reports no higher offset as written or fsynced. Otherwise progress in the new AOF would make
   * writes to the old AOF look durable.
   */
  private volatile long switchedAt = Long.MAX_VALUE;

  /** Why the last attempt to replace the AOF failed; empty once a journal runs again. */
  private String changeFailure = "";

  private Runnable beforeRestart = () -> {};

  // Read by the journal's thread too.
  private volatile Purpose purpose = Purpose.NONE;
  private volatile boolean isAnyAofAwaited;

  /**
   * Starts without an AOF.
   *
   * @param flushEffects appends the pending writes of the running command or transaction to the
   *     replication stream
   */
  public AofLifeCycle(
      Config config,
      CurrentAof aof,
      Backlog backlog,
      ReplicationStream stream,
      Runnable flushEffects) {
    this.config = config;
    this.aof = aof;
    this.backlog = backlog;
    this.stream = stream;
    this.flushEffects = flushEffects;
    stream.onMisread(aof::misreadAt);
  }

  private void enter(LogState next, Purpose nextPurpose, String reason) {
    Check.that(state.canTransitionTo(next), "the AOF cannot go from %s to %s", state, next);
    LOG.debug("AOF state: {} -> {}, because {}", state, next, reason);
    state = next;
    settled = next.isChanging() ? settled : next;
    purpose = nextPurpose;
    stream.segmentBytes(segmentBytes());
  }

  /** Resumes appending to the AOF recovered at startup. */
  public void resume(SegmentedLog recovered) throws IOException {
    aof.open(recovered);
    stream.continueSegment(recovered.openSegmentStart());
    enter(LogState.RUNNING, Purpose.RESTART, "the start has found it");
  }

  /**
   * Updates the state for events from other threads: a failure of the AOF writer, or completion of
   * the first base snapshot.
   */
  void update() {
    if (state.hasJournal() && aof.state() == JournalState.FAILED) {
      enter(LogState.FAILED, purpose, "its journal has failed");
    } else if (state == LogState.AWAITS_BASE && aof.require().isRecoverable()) {
      enter(LogState.RUNNING, purpose, "it has its first base");
    }
  }

  /** Stops the AOF writer, if there is one, so that nothing more is appended to the AOF. */
  void detach(String reason) {
    if (state.hasJournal()) {
      stopJournal();
      enter(LogState.DETACHED, purpose, reason);
    }
  }

  /** Tells the AOF writer to write all pending data and stop. */
  public void stopJournal() {
    flushEffects.run();
    stream.publish();
    stream.control(new JournalControl.Stop(aof.journal()));
  }

  /** Records new replication IDs at the current offset. */
  public void historyChanged(ReplicationHistory changed) {
    aof.historyOfNextJournal(changed);
    stream.control(new JournalControl.ChangeHistory(changed));
  }

  public LogState state() {
    return state;
  }

  Purpose purpose() {
    return purpose;
  }

  /**
   * Whether the AOF is kept for recovery after a restart, and not only for replicas. This is
   * already true before its first base snapshot is written.
   */
  public boolean isForRestart() {
    return purpose == Purpose.RESTART;
  }

  /**
   * Whether clients rely on the AOF for durability: {@link #isForRestart} is true and {@code
   * appendonly} is still on. May be called from any thread.
   */
  public boolean isNeededByClients() {
    return isForRestart() && isAppendonlyOn();
  }

  @Override
  public boolean isAppendonlyOn() {
    return config.persistence.appendonly.value();
  }

  @Override
  public boolean isAwaited() {
    return takesWrites() || (isAnyAofAwaited && state.hasJournal());
  }

  /**
   * Makes replies and senders wait even for an AOF in memory, so that the warm-up runs that code.
   */
  public void awaitAnyAof() {
    isAnyAofAwaited = true;
  }

  /** Whether clients' writes belong in an AOF that a restart loads, now or after its base. */
  public boolean takesWrites() {
    // Also before the first base, which another thread completes at any moment.
    return isNeededByClients() && state != LogState.STARTING;
  }

  /** Whether a restart would load the AOF. */
  public boolean isReadAtStart() {
    return takesWrites() && aof.require().isRecoverable();
  }

  /** Whether the journal waits for a base: for its space, or for the new AOF of a promotion. */
  public boolean isHeldUpByBase() {
    Journal journal = aof.journal();
    return !isFailing() && (!state.hasJournal() || (journal != null && journal.isPausedForBase()));
  }

  /** Sets what runs before the stream restarts at an unrelated offset. Only during startup. */
  public void beforeRestart(Runnable action) {
    beforeRestart = action;
  }

  @Override
  public long durableOffset() {
    return isReadAtStart() && settled.hasJournal() ? acknowledgeableOffset() : -1;
  }

  @Override
  public boolean hasStored(long offset) {
    boolean needsFsync = isReadAtStart() && aof.require().options().fsync() == FsyncPolicy.ALWAYS;
    return offset <= (needsFsync ? acknowledgeableOffset() : crashSafeOffset());
  }

  /**
   * Returns the offset up to which the AOF is fsynced. Replies that need an fsync wait for this
   * offset. Returns {@link Long#MAX_VALUE} if the AOF only serves replicas.
   */
  public long acknowledgeableOffset() {
    return purpose == Purpose.REPLICAS || !isAppendonlyOn()
        ? Long.MAX_VALUE
        : Math.min(aof.durableOffset(), switchedAt);
  }

  /**
   * Returns the offset up to which writes are in the AOF, and thus survive a process crash. If a
   * restart would not load the AOF, returns {@link Long#MAX_VALUE}, so that no reply waits for the
   * AOF.
   */
  public long crashSafeOffset() {
    return isReadAtStart() ? writtenOffset() : Long.MAX_VALUE;
  }

  @Override
  public long writtenOffset() {
    long written = aof.require().writtenOffset();
    Journal journal = aof.journal();
    // During a switch, the files may already be those of another history.
    return switchedAt == Long.MAX_VALUE || journal == null
        ? written
        : Math.min(written, journal.endOffset());
  }

  /**
   * The offset up to which the replication stream may be sent to replicas. May be called from any
   * thread.
   */
  public long sendableOffset() {
    SegmentedLog log = aof.current();
    return (isNeededByClients() || isAnyAofAwaited) && log != null && aof.isWriting()
        ? log.writtenOffset()
        : Long.MAX_VALUE;
  }

  /**
   * The AOF error state that forces client writes to be rejected, or null if writes are allowed.
   */
  public @Nullable JournalState writeError() {
    return !isFailing() || !isNeededByClients()
        ? null
        : hasFailed() ? JournalState.FAILED : aof.state();
  }

  /** The cause of {@link #writeError} in the operating system's words, or null. */
  public @Nullable String writeErrorText() {
    JournalState error = writeError();
    if (error == null) {
      return null;
    }
    return switch (error) {
      case DISK_FULL -> "No space left on device";
      case NO_DESCRIPTORS -> "Too many open files";
      case FAILED -> failure();
      // The journal has just recovered.
      case RUNNING, STOPPED -> null;
    };
  }

  private String failure() {
    Journal journal = aof.journal();
    return changeFailure.isEmpty() && journal != null ? journal.failure() : changeFailure;
  }

  /** Whether a restart would load the AOF, which is being written and needs no repair. */
  public boolean isSound() {
    return isReadAtStart() && !isFailing() && !isLost() && !aof.require().checks().needsRepair();
  }

  /** Whether the AOF has failed for good, or is being replaced. */
  public boolean isLost() {
    return state != LogState.RUNNING || hasFailed();
  }

  /** Whether the AOF cannot be written. */
  public boolean isFailing() {
    return settled == LogState.FAILED || aof.state().isFailing();
  }

  /** Whether the AOF has failed permanently and must be replaced. */
  public boolean hasFailed() {
    return settled == LogState.FAILED || aof.state() == JournalState.FAILED;
  }

  /**
   * Whether a base snapshot may start. If there is an AOF, its writer must be running, because the
   * writer has to open a new segment at the snapshot's offset.
   */
  public boolean mayBeginBase() {
    return state == LogState.OFF || state.hasJournal();
  }

  /**
   * Whether the AOF can serve a full sync, that is, replaying it from a base snapshot reproduces
   * the dataset.
   */
  public boolean maySendBase() {
    return state.hasJournal();
  }

  /**
   * Whether a rollback is possible. A rollback saves the discarded writes in the AOF directory, so
   * it needs an AOF that is kept across restarts and is still being written.
   */
  public boolean mayRollBack() {
    return isForRestart() && state.hasJournal();
  }

  /**
   * Whether the given AOF is still the current one, and is not being replaced. Null stands for
   * having no AOF.
   */
  public boolean isCurrent(@Nullable SegmentedLog known) {
    return aof.current() == known && !state.isChanging();
  }

  /** Whether all required data reached the disk. Valid once the AOF writer has stopped. */
  public boolean isFullyPersisted() {
    return aof.state() == JournalState.STOPPED || acknowledgeableOffset() >= stream.offset();
  }

  /** Bytes of the replication stream that remain unwritten because of an AOF error. */
  public long unwritableBytes() {
    return writeError() == null ? 0 : Math.max(0, stream.offset() - aof.require().writtenOffset());
  }

  /** The number of bytes a restart would read. */
  public long bytesToRead() {
    return aof.bytesToRead(stream.offset());
  }

  /**
   * Returns the size at which a segment is ended. Returns 0 (no limit) while the AOF writer is
   * stopped, because only the writer can open the next segment.
   */
  public long segmentBytes() {
    long configured = state.hasJournal() ? config.persistence.aofSegmentSize.value() : 0;
    return configured > 0 && aof.require().isInMemory()
        ? Math.min(configured, MEMORY_SEGMENT_BYTES_MAX)
        : configured;
  }

  /** The AOF options, adjusted if the AOF only serves replicas. */
  public LogOptions options() {
    LogOptions configured = AofSettings.options(aof.environment(), config.persistence);
    // An AOF that only serves replicas is never rolled back, so one base snapshot is enough.
    return purpose == Purpose.REPLICAS
        ? configured.withFsync(FsyncPolicy.NO).withBasesKept(1)
        : configured;
  }

  /**
   * Starts replacing the AOF for a full sync or rollback. Returns null if another replacement is in
   * progress.
   */
  public @Nullable Change beginSwitch() {
    return state.isChanging()
        ? null
        : begin(LogState.SWITCHING, purpose, "the dataset is being replaced");
  }

  /**
   * Starts replacing the AOF, and ends the current segment (step 1 in the class comment). Call only
   * between commands, outside a transaction.
   */
  Change begin(LogState transition, Purpose next, String reason) {
    flushEffects.run();
    Change change = new Change(stream.roll());
    if (state.hasJournal()) {
      stopJournal();
    }
    if (transition == LogState.SWITCHING && state != LogState.OFF) {
      switchedAt = Math.min(switchedAt, change.offset);
    }
    aof.historyOfNextJournal(null);
    enter(transition, next, reason);
    return change;
  }

  /**
   * One replacement of the AOF. It ends with {@link #done}, {@link #cancel} or {@link #failed}.
   *
   * <p>Owned by: executor thread, except where a method says otherwise.
   */
  public final class Change {

    private final LogState before = state;
    private final Purpose purposeBefore = purpose;
    private final @Nullable Journal formerJournal = aof.journal();
    private final long offset;
    private Hold hold;

    private Change(long offset) {
      this.offset = offset;
      this.hold = backlog.hold(offset);
    }

    /**
     * The offset at which the old AOF ends. The new AOF begins there too, unless {@link
     * #restartStream} is called.
     */
    long offset() {
      return offset;
    }

    /**
     * Whether the old AOF's writer has stopped or failed (step 2 in {@link AofLifeCycle}). May be
     * called from any thread.
     */
    public boolean hasJournalEnded() {
      return aof.state().isTerminal();
    }

    /**
     * Whether the old AOF's writer wrote all pending data before it stopped. May be called from any
     * thread.
     */
    public boolean isFormerComplete() {
      return before.hasJournal() && aof.state() == JournalState.STOPPED;
    }

    /**
     * Whether the threads that write the AOF and feed the replicas have processed the whole
     * replication stream.
     */
    public boolean isDrained() {
      return stream.isDrained();
    }

    /**
     * Restarts the stream at the new AOF's first offset. The stream must be drained.
     *
     * @param database the database selected at that offset
     */
    public void restartStream(long at, int database) {
      beforeRestart.run();
      hold.close();
      stream.restartAt(at, database);
      switchedAt = Long.MAX_VALUE;
      aof.clearMisread();
      hold = backlog.hold(at);
    }

    /**
     * Starts appending to the new AOF, if any (step 4 in {@link AofLifeCycle}). Call on a thread
     * that may do I/O.
     */
    public void startJournal(@Nullable SegmentedLog next) throws IOException {
      if (next != null) {
        aof.open(next);
      }
    }

    /**
     * Resumes appending to the old AOF, if that AOF is complete. Call on a thread that may do I/O.
     */
    public void resumeFormer() throws IOException {
      if (isFormerComplete()) {
        aof.open(aof.require());
      }
    }

    /** Completes the change: the new AOF is in place. */
    public void done() {
      settle(purpose, LogState.FAILED, "the next AOF is in place");
    }

    /**
     * Cancels this AOF replacement, because it is no longer needed or another one supersedes it.
     */
    public void cancel(String reason) {
      settle(purposeBefore, hasFailed() ? LogState.FAILED : LogState.DETACHED, reason);
    }

    /**
     * Ends the replacement with a failure: the new AOF could not be created, and the old one may be
     * lost.
     *
     * @param cause what clients are told while their writes are refused
     */
    public void failed(String cause) {
      changeFailure = cause;
      settle(purposeBefore, LogState.FAILED, cause);
    }

    private void settle(Purpose reached, LogState withoutJournal, String reason) {
      hold.close();
      SegmentedLog log = aof.current();
      LogState next;
      if (log == null) {
        next = LogState.OFF;
      } else if (aof.journal() == formerJournal) {
        next = withoutJournal;
      } else {
        boolean lacksBase = reached == Purpose.RESTART && !log.isRecoverable();
        next = lacksBase ? LogState.AWAITS_BASE : LogState.RUNNING;
      }
      enter(next, reached, reason);
      if (next.hasJournal()) {
        changeFailure = "";
        switchedAt = Long.MAX_VALUE;
        // Send the options to the new AOF writer. The event also tells the writer the current
        // replication offset.
        stream.control(new JournalControl.Configure(options()));
      }
    }
  }
}
