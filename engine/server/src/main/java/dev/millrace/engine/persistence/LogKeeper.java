package dev.millrace.engine.persistence;

import dev.millrace.aof.FsyncPolicy;
import dev.millrace.aof.Journal;
import dev.millrace.aof.JournalState;
import dev.millrace.aof.LogOptions;
import dev.millrace.aof.SegmentedLog;
import dev.millrace.backlog.Backlog;
import dev.millrace.backlog.Check;
import dev.millrace.backlog.Hold;
import dev.millrace.backlog.ReplicationHistory;
import dev.millrace.backlog.StreamEvent;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.pipeline.ReplicationStream;
import java.io.IOException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Owns the {@link LogState} of the AOF, and answers the questions that depend on it. {@link
 * BaseRequests} decides when it changes. Every replacement of the AOF is a {@link Change}:
 *
 * <pre>
 *                                         a start after a crash finds
 * 1. the segment ends at the offset X,    the former AOF, or the RDB file
 *    and the backlog is held there (L7)
 * 2. the journal writes up to X and stops the same, up to X
 * 3. the next AOF is made                 the former or the next one; it completes what is half made
 *                                         ({@code LogStart}, {@code LogRollback}), and deletes an AOF
 *                                         that has no base yet
 * 4. a new journal writes there           the next one
 * </pre>
 *
 * <p>Owned by: executor thread, except where a method says otherwise.
 */
public final class LogKeeper implements KeptLog {

  private static final Logger LOG = LoggerFactory.getLogger(LogKeeper.class);

  /** In memory, an open segment cannot be deleted. */
  private static final long MEMORY_SEGMENT_BYTES_MAX = 4 << 20;

  /** What the AOF is for; during a change, what the next one is for. */
  enum Purpose {
    NONE,
    /** No start reads it, and no client waits for it. */
    REPLICAS,
    RESTART
  }

  private final Config config;
  private final DiskLog disk;
  private final Backlog backlog;
  private final ReplicationStream stream;
  private final Runnable flushEffects;

  // Read by the snapshot thread too.
  private volatile LogState state = LogState.OFF;

  /** The last state that was not a change. */
  private LogState settled = LogState.OFF;

  /** Where the stream's part in the AOF ends while a switch gives the files other offsets. */
  private long switchedAt = Long.MAX_VALUE;

  // Read by the journal's thread too.
  private volatile Purpose purpose = Purpose.NONE;

  /**
   * There is no AOF yet.
   *
   * @param flushEffects appends what the current unit has done so far to the stream
   */
  LogKeeper(
      Config config,
      DiskLog disk,
      Backlog backlog,
      ReplicationStream stream,
      Runnable flushEffects) {
    this.config = config;
    this.disk = disk;
    this.backlog = backlog;
    this.stream = stream;
    this.flushEffects = flushEffects;
    stream.onMisread(disk::misreadAt);
  }

  private void enter(LogState next, Purpose nextPurpose, String reason) {
    Check.that(state.leadsTo(next), "the AOF cannot go from %s to %s", state, next);
    LOG.debug("AOF state: {} -> {}, because {}", state, next, reason);
    state = next;
    settled = next.isChanging() ? settled : next;
    purpose = nextPurpose;
    stream.segmentBytes(segmentBytes());
  }

  /** The stream continues where the AOF ends that the start has found. */
  public void goOn(SegmentedLog found) throws IOException {
    disk.open(found);
    stream.continueSegment(found.openSegmentStart());
    enter(LogState.RUNNING, Purpose.RESTART, "the start has found it");
  }

  /** Follows what other threads have done. */
  void update() {
    if (state.hasJournal() && disk.state() == JournalState.FAILED) {
      enter(LogState.FAILED, purpose, "its journal has failed");
    } else if (state == LogState.AWAITS_BASE && disk.require().isRecoverable()) {
      enter(LogState.RUNNING, purpose, "it has its first base");
    }
  }

  /** Lets nothing more into the AOF, if anything still gets there. */
  void detach(String reason) {
    if (state.hasJournal()) {
      end();
      enter(LogState.DETACHED, purpose, reason);
    }
  }

  /** The journal writes all there is, and stops. */
  void end() {
    flushEffects.run();
    stream.publish();
    stream.control(StreamEvent.Kind.STOP, disk.journal());
  }

  /** The stream goes under other IDs from here on. */
  public void historyChanged(ReplicationHistory changed) {
    disk.historyOfNextJournal(changed);
    stream.control(StreamEvent.Kind.REPLICATION_ID, changed);
  }

  LogState state() {
    return state;
  }

  Purpose purpose() {
    return purpose;
  }

  /** Whether there is an AOF that a start reads, or will be once it has a base. */
  public boolean isForRestart() {
    return purpose == Purpose.RESTART;
  }

  /** The same, and {@code appendonly} has not been turned off since. Any thread. */
  boolean isNeededByClients() {
    return isForRestart() && isWanted();
  }

  @Override
  public boolean isWanted() {
    return config.persistence.appendonly.value();
  }

  /** Whether a start would read the AOF. */
  boolean isReadAtStart() {
    return isNeededByClients() && state != LogState.STARTING && disk.require().isRecoverable();
  }

  @Override
  public long durableOffset() {
    return isReadAtStart() && settled.hasJournal() ? acknowledgeableOffset() : -1;
  }

  /** The offset up to which replies need not wait for an fsync. */
  long acknowledgeableOffset() {
    return purpose == Purpose.REPLICAS
        ? Long.MAX_VALUE
        : Math.min(disk.durableOffset(), switchedAt);
  }

  /** The offset up to which replies need not wait for a write. */
  long crashSafeOffset() {
    return isReadAtStart() ? Math.min(disk.require().writtenOffset(), switchedAt) : Long.MAX_VALUE;
  }

  /** The offset up to which replicas may be sent the stream. Any thread. */
  public long sendableOffset() {
    SegmentedLog log = disk.log();
    return isForRestart() && log != null && disk.isWriting() ? log.writtenOffset() : Long.MAX_VALUE;
  }

  /** Why writes must be refused; null if they need not be. */
  public @Nullable JournalState obstacleToWrites() {
    return !isFailing() || !isNeededByClients()
        ? null
        : hasFailed() ? JournalState.FAILED : disk.state();
  }

  /** Whether the AOF cannot be written. */
  public boolean isFailing() {
    return settled == LogState.FAILED || disk.state().isFailing();
  }

  /** Whether only another AOF can help. */
  boolean hasFailed() {
    return settled == LogState.FAILED || disk.state() == JournalState.FAILED;
  }

  /** Whether a base may begin. It needs a journal to begin its segment, if there is an AOF. */
  boolean mayBeginBase() {
    return state == LogState.OFF || state.hasJournal();
  }

  /** Whether a base of the AOF, with the stream after it, leads to the dataset. */
  public boolean maySendBase() {
    return state.hasJournal();
  }

  /** Whether the AOF can keep what a rollback discards. */
  public boolean mayRollBack() {
    return isForRestart() && state.hasJournal();
  }

  /** Whether the AOF still is that one, or there still is none where that is null. */
  public boolean isStill(@Nullable SegmentedLog known) {
    return disk.log() == known && !state.isChanging();
  }

  /** Whether all is on disk that is to be there, once the journal is over. */
  boolean isKept() {
    return disk.state() == JournalState.STOPPED || acknowledgeableOffset() >= stream.offset();
  }

  /** Bytes of the stream that a failing journal has not written. */
  long unwritableBytes() {
    return obstacleToWrites() == null
        ? 0
        : Math.max(0, stream.offset() - disk.require().writtenOffset());
  }

  /** What a start would read. */
  long bytesToRead() {
    return disk.bytesToRead(stream.offset());
  }

  /** How long a segment may become; 0 while no journal would begin the next one. */
  long segmentBytes() {
    long set = state.hasJournal() ? config.persistence.aofSegmentSize.value() : 0;
    return set > 0 && disk.require().isInMemory() ? Math.min(set, MEMORY_SEGMENT_BYTES_MAX) : set;
  }

  /** How the AOF is to be kept. */
  LogOptions options() {
    LogOptions set = DiskLogSettings.options(disk.environment(), config.persistence);
    // An AOF for replicas is never rolled back.
    return purpose == Purpose.REPLICAS ? set.withFsync(FsyncPolicy.NO).withBasesKept(1) : set;
  }

  /** Begins the change of a full sync or a rollback; null while another one is under way. */
  public @Nullable Change beginSwitch() {
    return state.isChanging()
        ? null
        : begin(LogState.SWITCHING, purpose, "the dataset is being replaced");
  }

  /** Takes step 1, between two units. */
  Change begin(LogState through, Purpose next, String reason) {
    flushEffects.run();
    Change change = new Change(stream.roll());
    if (state.hasJournal()) {
      end();
    }
    if (through == LogState.SWITCHING && state != LogState.OFF) {
      switchedAt = Math.min(switchedAt, change.offset);
    }
    disk.historyOfNextJournal(null);
    enter(through, next, reason);
    return change;
  }

  /**
   * One replacement of the AOF. It ends with {@link #done}, {@link #undone} or {@link #failed}.
   *
   * <p>Owned by: executor thread, except where a method says otherwise.
   */
  public final class Change {

    private final LogState before = state;
    private final Purpose purposeBefore = purpose;
    private final @Nullable Journal formerJournal = disk.journal();
    private final long offset;
    private Hold hold;

    private Change(long offset) {
      this.offset = offset;
      this.hold = backlog.hold(offset);
    }

    /** Where the former AOF ends and, unless the stream restarts, the next one begins. */
    long offset() {
      return offset;
    }

    /** Whether step 2 is over, well or not. Any thread. */
    public boolean hasJournalEnded() {
      return disk.state().isOver();
    }

    /** Whether the former AOF has the whole stream. Any thread. */
    public boolean isFormerComplete() {
      return before.hasJournal() && disk.state() == JournalState.STOPPED;
    }

    /** Whether the readers of the stream have taken all of it. */
    public boolean isDrained() {
      return stream.isDrained();
    }

    /**
     * The stream continues where the next AOF begins. It must be drained.
     *
     * @param database what is selected there
     */
    public void restartStream(long at, int database) {
      hold.close();
      stream.restartAt(at, database);
      switchedAt = Long.MAX_VALUE;
      disk.forgetMisread();
      hold = backlog.hold(at);
    }

    /** Takes step 4 in the next AOF, if there is one. On a thread that may do I/O. */
    public void startJournal(@Nullable SegmentedLog next) throws IOException {
      if (next != null) {
        disk.open(next);
      }
    }

    /** Takes step 4 in the former AOF, if that can continue. On a thread that may do I/O. */
    public void resumeFormer() throws IOException {
      if (isFormerComplete()) {
        disk.open(disk.require());
      }
    }

    /** The next AOF is in place. */
    public void done() {
      settle(purpose, LogState.FAILED, "the next AOF is in place");
    }

    /** The next AOF is not wanted any more, or another one will be made. */
    public void undone(String reason) {
      settle(purposeBefore, hasFailed() ? LogState.FAILED : LogState.DETACHED, reason);
    }

    /** The next AOF cannot be made, and the former one may be gone. */
    public void failed(String cause) {
      settle(purposeBefore, LogState.FAILED, cause);
    }

    private void settle(Purpose reached, LogState withoutJournal, String reason) {
      hold.close();
      SegmentedLog log = disk.log();
      LogState next;
      if (log == null) {
        next = LogState.OFF;
      } else if (disk.journal() == formerJournal) {
        next = withoutJournal;
      } else {
        boolean lacksBase = reached == Purpose.RESTART && !log.isRecoverable();
        next = lacksBase ? LogState.AWAITS_BASE : LogState.RUNNING;
      }
      enter(next, reached, reason);
      if (next.hasJournal()) {
        switchedAt = Long.MAX_VALUE;
        // Also tells the journal how far the stream has come meanwhile.
        stream.control(StreamEvent.Kind.CONFIGURE, options());
      }
    }
  }
}
