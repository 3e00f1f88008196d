package dev.millrace.engine.persistence;

import dev.millrace.aof.FsyncPolicy;
import dev.millrace.aof.JournalState;
import dev.millrace.aof.LogOptions;
import dev.millrace.aof.SegmentedLog;
import dev.millrace.backlog.Backlog;
import dev.millrace.backlog.Environment;
import dev.millrace.backlog.Hold;
import dev.millrace.backlog.StreamEvent;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.pipeline.ReplicationStream;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Owns the log that carries the stream, and has another take its place: one for replicas or for
 * good where there was none or one for replicas ({@link LogStarter}), the same one begun anew with
 * another dataset, ours ({@link LogRenewal}) or a master's ({@code FullSync}), or a shorter one
 * ({@code Rollback}). What is appended meanwhile waits in the backlog, which bounds it (L7).
 *
 * <p>What a start finds after a crash behind each step:
 *
 * <pre>
 *                                          a log for good              a log begun anew
 * 1. the segment ends at the offset X,     what there was before:      the log as it was
 *    the backlog is held there, and the    an older log, or the RDB
 *    journal is told to stop               file
 * 2. the journal has written all up to X   the same                    the log as it was, up to X
 * 3. the next log is made, beginning at X  the RDB file: without a     the next log, with the dataset
 *                                          base it is none to go on    at X; half made, the start makes
 *                                          from, and is removed        the rest (LogStart)
 *    (a full copy: dataset and stream                                  the next log
 *    become the master's)
 * 4. the journal writes there, the hold    the same, until the first   the next log
 *    goes                                  base is adopted
 * </pre>
 *
 * <p>A full copy differs in one thing: its log begins where the master's stream goes on, not at X,
 * and so stream and hold have to follow it there. Nothing that came after X is of use then.
 *
 * <p>So does a rollback to a fork F before X, whose steps behind these leave
 *
 * <pre>
 * 1., 2. as above                        the log as it was, up to X
 * 3. what follows F is moved out of      the log as it was, or up to F: half done, the start does
 *    the log                             the rest (LogRollback)
 *    dataset and stream stand at F       the log up to F
 * 4. the journal writes there            the log up to F, and what the master sends after it
 * </pre>
 *
 * <p>No start reads a log for replicas: whatever there is of it is deleted.
 *
 * <p>Owned by: executor thread.
 */
public final class LogKeeper {
  private static final long JOURNAL_POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

  /** In memory a segment that is open cannot go. */
  private static final long MEMORY_SEGMENT_BYTES_MAX = 4 << 20;

  /** What the log is for; while it changes, what the next one is for. */
  public enum State {
    /** There is none, for nobody needs it. */
    NONE,
    /** For replicas only: nothing of a client's depends on it. */
    FOR_REPLICAS,
    /** For the next start. */
    FOR_GOOD
  }

  /** Makes the log that is to carry the stream from a change's offset on. */
  @FunctionalInterface
  interface Next {
    /** Does I/O. The journal before has ended. */
    SegmentedLog open() throws IOException;
  }

  private final Environment environment;
  private final Config config;
  private final DiskLog disk;
  private final Backlog backlog;
  private final ReplicationStream stream;
  private final Runnable flushEffects;
  // Read by the journal's thread too.
  private volatile State state = State.NONE;
  private @Nullable Change underWay;

  /**
   * There is no log yet.
   *
   * @param flushEffects brings what the present unit did so far into the stream
   */
  LogKeeper(
      Config config,
      DiskLog disk,
      Backlog backlog,
      ReplicationStream stream,
      Runnable flushEffects) {
    this.environment = disk.environment();
    this.config = config;
    this.disk = disk;
    this.backlog = backlog;
    this.stream = stream;
    this.flushEffects = flushEffects;
  }

  /** The stream goes on where a log ends that the start has found. */
  public void goOn(SegmentedLog found) throws IOException {
    disk.open(found);
    stream.continueSegment(found.openSegmentStart());
    state = State.FOR_GOOD;
  }

  /** What the log is for. Any thread. */
  public State state() {
    return state;
  }

  /** Whether the log runs for the sake of replicas only. */
  public boolean isForReplicas() {
    return state() == State.FOR_REPLICAS;
  }

  /**
   * Whether it is the log for the next start, and {@code appendonly} has not been turned off. Any
   * thread.
   */
  boolean isNeededByClients() {
    return state == State.FOR_GOOD && config.persistence.appendonly.value();
  }

  /** True from the end of one log until the next carries the stream. */
  public boolean isChanging() {
    return underWay != null;
  }

  /** Whether the log still is that one, or there still is none where that is null. */
  public boolean isStill(@Nullable SegmentedLog known) {
    return disk.log() == known && !isChanging();
  }

  /** How the log fares that clients' writes depend on. */
  public JournalState stateForWrites() {
    return state == State.FOR_REPLICAS ? JournalState.RUNNING : disk.state();
  }

  /** Replication offset up to which clients have no disk to wait for. */
  public long durableOffset() {
    return state == State.FOR_REPLICAS ? Long.MAX_VALUE : disk.durableOffset();
  }

  /** Whether the next start would fail because of a missing or corrupt file. Does I/O. */
  boolean needsBadFile() throws IOException {
    SegmentedLog log = disk.log();
    if (state != State.FOR_GOOD || log == null) {
      return false;
    }
    log.checks().checkStampsForRestart();
    return log.checks().needsRepair();
  }

  /**
   * The offset up to which the stream survives a crash of the process, if the journal is on its way
   * to write the rest; otherwise {@link Long#MAX_VALUE}. Any thread.
   */
  public long awaitedWriteOffset() {
    SegmentedLog log = disk.log();
    return state == State.FOR_GOOD && log != null && disk.state() == JournalState.RUNNING
        ? log.writtenOffset()
        : Long.MAX_VALUE;
  }

  /** Whether all is on disk that is to be there, once the journal is over. */
  public boolean isKept() {
    return disk.state() == JournalState.STOPPED || durableOffset() >= stream.offset();
  }

  /** Bytes of the stream that a journal which cannot write has not written. */
  long unwritableBytes() {
    return state == State.FOR_GOOD && isFailing()
        ? Math.max(0, stream.offset() - disk.require().writtenOffset())
        : 0;
  }

  /** Whether the journal cannot write. */
  boolean isFailing() {
    JournalState now = disk.state();
    return now == JournalState.DISK_FULL || now == JournalState.FAILED;
  }

  /** What a start would read. */
  long bytes() {
    return disk.bytesToRead(stream.offset());
  }

  /** Length of the newest base; 0 when there is none. */
  long baseBytes() {
    return disk.baseBytes();
  }

  /** How long a segment may become; 0 while none may end. */
  long segmentBytes() {
    if (underWay != null) {
      // A segment ended while no journal is at work would be one that nobody has begun.
      return 0;
    }
    long set = config.persistence.aofSegmentSize.value();
    SegmentedLog log = disk.log();
    return log != null && log.isInMemory() ? Math.min(set, MEMORY_SEGMENT_BYTES_MAX) : set;
  }

  /** How the log is to be kept. */
  LogOptions options() {
    LogOptions set = DiskLogSettings.options(environment, config.persistence);
    // Nobody goes back in one for replicas.
    return state == State.FOR_REPLICAS ? set.withFsync(FsyncPolicy.NO).withBasesKept(1) : set;
  }

  /**
   * Takes the first step towards another log, between two units. A change that has failed may be
   * begun again; else none may be under way.
   */
  public Change begin(State next) {
    Change earlier = underWay;
    flushEffects.run();
    long offset = stream.roll();
    stream.publish();
    Change begun = new Change(state, disk.isRunning(), offset);
    underWay = begun;
    stream.segmentBytes(segmentBytes());
    if (earlier != null) {
      earlier.hold.close();
    }
    JournalState now = disk.state();
    // One that waits for room reads nothing before there is some: it is told once.
    if (disk.isRunning()
        && (now == JournalState.RUNNING || (now == JournalState.DISK_FULL && earlier == null))) {
      stream.control(StreamEvent.Kind.STOP, disk.journal());
    }
    state = next;
    return begun;
  }

  /** The stream ends here: the journal writes all there is, and stops. */
  void end() {
    flushEffects.run();
    stream.publish();
    stream.control(StreamEvent.Kind.STOP, disk.journal());
  }

  private boolean isJournalOver() {
    JournalState now = disk.state();
    return now == JournalState.STOPPED || now == JournalState.FAILED;
  }

  /**
   * One log's way into the place of another.
   *
   * <p>Owned by: executor thread, but for what says otherwise.
   */
  public final class Change {
    private final State before;
    private final boolean replaces;
    private final long offset;
    private Hold hold;

    private Change(State before, boolean replaces, long offset) {
      this.before = before;
      this.replaces = replaces;
      this.offset = offset;
      this.hold = backlog.hold(offset);
    }

    /** Where the log before ends and, unless the stream restarts, the next one begins. */
    long offset() {
      return offset;
    }

    /** Whether all up to there is in the log before, if there was one. Any thread. */
    public boolean isFormerWritten() {
      return !replaces || disk.state() == JournalState.STOPPED;
    }

    /** Whether the readers of the stream have taken all of it. */
    public boolean isDrained() {
      return stream.isDrained();
    }

    /**
     * The stream goes on where the next log begins, which is elsewhere. Its readers have taken all
     * there is.
     *
     * @param database what is selected there
     */
    public void restartStream(long at, int database) {
      hold.close();
      stream.restartAt(at, database);
      hold = backlog.hold(at);
    }

    /**
     * Takes the other steps, on a thread that may do I/O. When it fails the backlog is still held:
     * then comes {@link #undo}, or another {@link #begin}.
     */
    void complete(Next next) throws IOException {
      while (replaces && !isJournalOver()) {
        environment.parkNanos(JOURNAL_POLL_NANOS);
      }
      carryOn(next.open());
    }

    /**
     * Takes the last step alone, when the next log is made already. On a thread that may do I/O.
     *
     * @param next null where there was no log and is to be none
     */
    public void carryOn(@Nullable SegmentedLog next) throws IOException {
      if (next != null) {
        disk.open(next);
      }
      hold.close();
    }

    /** The log from before goes on, if there was one and it can. On the same thread. */
    public void undo() throws IOException {
      try {
        if (replaces && disk.state() == JournalState.STOPPED) {
          disk.reopen();
        }
      } finally {
        hold.close();
      }
    }

    /**
     * Goes on with what there is now.
     *
     * @param stands whether that is the next log
     */
    public void ended(boolean stands) {
      if (underWay == this) {
        underWay = null;
        state = stands ? state : before;
        stream.segmentBytes(segmentBytes());
      }
      // Tells the journal how far the stream has come since.
      stream.control(StreamEvent.Kind.CONFIGURE, options());
    }

    /** The next log is not waited for: something else will replace it. */
    public void giveUp() {
      hold.close();
      if (underWay == this) {
        underWay = null;
        stream.segmentBytes(segmentBytes());
      }
    }
  }
}
