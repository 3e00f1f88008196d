package dev.millrace.engine.persistence.stream;

import com.lmax.disruptor.EventHandler;
import dev.millrace.aof.SegmentedLog;
import dev.millrace.aof.append.DurableListener;
import dev.millrace.aof.append.FailureListener;
import dev.millrace.aof.append.Journal;
import dev.millrace.aof.append.JournalControl;
import dev.millrace.aof.append.JournalState;
import dev.millrace.aof.core.BaseInfo;
import dev.millrace.aof.format.Manifest;
import dev.millrace.aof.retention.SpareFiles;
import dev.millrace.backlog.Backlog;
import dev.millrace.backlog.Environment;
import dev.millrace.backlog.Pace;
import dev.millrace.backlog.ReplicationHistory;
import dev.millrace.backlog.StreamEvent;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Holds the current AOF and its writer, the {@link Journal}. This class takes the replication
 * stream's events from the ring buffer and forwards them to the writer. With {@code appendonly no},
 * there is no AOF until the first replica needs one. Until then, the events are dropped.
 *
 * <p>Threads: the thread that starts the AOF calls {@link #open}. The event handler methods run on
 * the journal thread. Any thread may call the other methods.
 */
public final class CurrentAof implements EventHandler<StreamEvent<JournalControl>>, AutoCloseable {
  /**
   * How long the journal thread sleeps while no AOF is being written. The thread still has to wake
   * up and discard events, so that the ring buffer does not fill up.
   */
  private static final long IDLE_SLEEP_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  private final Environment environment;
  private final Backlog backlog;
  private final DurableListener durableListener;
  private volatile FailureListener failureListener = (state, why) -> {};

  // open() sets the field "log" before "journal", so a thread that sees the new journal also sees
  // its AOF.
  private volatile @Nullable SegmentedLog log;
  private volatile @Nullable Journal journal;
  private volatile @Nullable ReplicationHistory historyOfNextJournal;
  private volatile long misread = Manifest.NOT_MISREAD;
  private volatile boolean writesAwaited;
  private volatile boolean isNextWriteAwaited;
  private volatile SpareFiles spareFiles = SpareFiles.NONE;
  private volatile Runnable afterWrite = () -> {};

  // Journal thread only.
  private @Nullable Journal caughtUp;
  private Runnable atThreadStart = () -> {};
  private Runnable atThreadEnd = () -> {};

  // Guarded by this.
  private @Nullable Pace pace;
  private long writingSleepNanos;

  /**
   * Creates an instance that has no AOF yet.
   *
   * @param durableListener notified after each fsync
   */
  public CurrentAof(Environment environment, Backlog backlog, DurableListener durableListener) {
    this.environment = environment;
    this.backlog = backlog;
    this.durableListener = durableListener;
  }

  /**
   * Sets whether the {@link DurableListener} is also notified after each AOF write. Normally it is
   * notified only after an fsync. Enable this while a client is waiting for an AOF write.
   */
  void notifyOfWrites(boolean wanted) {
    writesAwaited = wanted;
  }

  /** Makes the journal notify the {@link DurableListener} once, after its next write. */
  public void notifyOfNextWrite() {
    isNextWriteAwaited = true;
  }

  /** Sets a task that the journal thread runs after each write. Call before {@link #open}. */
  public void afterWrite(Runnable task) {
    afterWrite = task;
  }

  /**
   * Sets how the journal thread sleeps.
   *
   * @param threadPace controls the thread's sleep time
   * @param sleepNanos how long the thread sleeps between AOF writes
   */
  synchronized void pacedBy(Pace threadPace, long sleepNanos) {
    pace = threadPace;
    writingSleepNanos = sleepNanos;
    adjustPace();
  }

  private synchronized void adjustPace() {
    if (pace != null) {
      pace.napNanos(state() == JournalState.STOPPED ? IDLE_SLEEP_NANOS : writingSleepNanos);
      pace.wakeUp();
    }
  }

  /** Sets the files that give way to every AOF. Call before {@link #open}. */
  void spareFiles(SpareFiles files) {
    spareFiles = files;
  }

  /** Sets the listener for journal state changes. Call before {@link #open}. */
  public void reportFailuresTo(FailureListener listener) {
    failureListener = listener;
  }

  /**
   * Starts appending the replication stream to the given AOF. Writing begins at that AOF's end
   * offset, which must still be in the in-memory backlog. If the AOF replaces an earlier one, both
   * must end at the same offset.
   *
   * @throws IOException if the AOF's segment file cannot be opened
   */
  public void open(SegmentedLog opened) throws IOException {
    if (!state().isTerminal()) {
      throw new IllegalStateException("the journal is still running");
    }
    opened.retention().spareFiles(spareFiles);
    Journal writer =
        opened.newJournal(backlog, durableListener, failureListener, environment::nanoTime);
    writer.afterWrite(this::wrote);
    log = opened;
    journal = writer;
    adjustPace();
  }

  /** Gives up the AOF, whose writer must have ended, and returns it. Executor thread. */
  public SegmentedLog release() {
    SegmentedLog released = require();
    journal = null;
    log = null;
    clearMisread();
    return released;
  }

  private void wrote() {
    afterWrite.run();
    if (isNextWriteAwaited) {
      isNextWriteAwaited = false;
      durableListener.durable(durableOffset());
    }
  }

  /**
   * Saves new replication IDs for an AOF writer ({@link Journal}) that has not started yet. New IDs
   * normally reach the writer as a ring buffer event. A writer that starts after the event would
   * miss them, so it records the saved IDs instead.
   */
  public void historyOfNextJournal(@Nullable ReplicationHistory history) {
    historyOfNextJournal = history;
  }

  /**
   * Records that Redis would load the segment at this offset incorrectly. Redis starts each AOF
   * file in database 0, but this segment continues in another database without a SELECT.
   */
  public void misreadAt(long segment) {
    misread = segment;
  }

  /**
   * Clears the offset recorded by {@link #misreadAt}. Called when the replication stream restarts
   * at a different offset, because the recorded one then has no meaning.
   */
  public void clearMisread() {
    misread = Manifest.NOT_MISREAD;
  }

  /** Whether Redis would load part of this AOF into the wrong database; see {@link #misreadAt}. */
  public boolean isMisread() {
    List<BaseInfo> bases = require().bases();
    return Math.max(misread, require().stockBarrier().misread())
        >= (bases.isEmpty() ? 0 : bases.getFirst().offset());
  }

  /** Whether the AOF writer is running and not blocked by an error. */
  public boolean isWriting() {
    return state() == JournalState.RUNNING;
  }

  /** Whether there is an AOF, even if its writer has ended. */
  public boolean isRunning() {
    return journal != null;
  }

  /**
   * The most recent AOF writer, or null if there is none. A stop event carries this object to say
   * which writer must stop.
   */
  public @Nullable Journal journal() {
    return journal;
  }

  /** The AOF; null if there is none. */
  public @Nullable SegmentedLog current() {
    return log;
  }

  /**
   * Returns the AOF, which must exist.
   *
   * @throws IllegalStateException if there is none
   */
  public SegmentedLog require() {
    SegmentedLog open = log;
    if (open == null) {
      throw new IllegalStateException("there is no AOF");
    }
    return open;
  }

  /** Size of the newest base snapshot, or 0 if there is none. */
  public long baseBytes() {
    SegmentedLog open = log;
    List<BaseInfo> bases = open == null ? List.of() : open.bases();
    return bases.isEmpty() ? 0 : bases.getFirst().bytes();
  }

  /**
   * The bytes a restart would read to reach {@code end}: the newest base snapshot and the segments
   * after it.
   */
  public long bytesToRead(long end) {
    SegmentedLog open = log;
    if (open == null) {
      return 0;
    }
    List<BaseInfo> bases = open.bases();
    return bases.isEmpty()
        ? end - open.held().start()
        : bases.getFirst().bytes() + end - bases.getFirst().offset();
  }

  /** The state of the most recent AOF writer; STOPPED if none was ever started. */
  public JournalState state() {
    Journal writer = journal;
    return writer == null ? JournalState.STOPPED : writer.state();
  }

  /** The offset up to which the stream is fsynced; {@code Long.MAX_VALUE} without an AOF. */
  public long durableOffset() {
    SegmentedLog open = log;
    return open == null ? Long.MAX_VALUE : open.durableOffset();
  }

  /** Stops the AOF writer if it is waiting for disk space. May be called from any thread. */
  public void abortSpaceWait() {
    Journal writer = journal;
    if (writer != null) {
      writer.abortWaits();
    }
  }

  @Override
  public void onEvent(StreamEvent<JournalControl> event, long sequence, boolean endOfBatch) {
    Journal writer = preparedJournal();
    if (writer != null) {
      writer.onEvent(event, sequence, endOfBatch);
      if (event.control() instanceof JournalControl.Stop) {
        adjustPace();
      }
      if (endOfBatch && writesAwaited) {
        durableListener.durable(durableOffset());
      }
    }
  }

  /**
   * Passes pending metadata to the AOF, and returns the current AOF writer. The metadata is set by
   * {@link #misreadAt} and {@link #historyOfNextJournal(ReplicationHistory)}. Journal thread only.
   */
  private @Nullable Journal preparedJournal() {
    Journal writer = journal;
    if (writer == null || writer.state().isTerminal()) {
      return writer;
    }
    if (misread != Manifest.NOT_MISREAD) {
      require().stockBarrier().misreadAt(misread);
    }
    ReplicationHistory missed = historyOfNextJournal;
    if (writer != caughtUp && missed != null) {
      writer.recordHistory(missed);
    }
    caughtUp = writer;
    return writer;
  }

  /** See {@link Journal#idleNanos}. Journal thread. */
  long idleNanos() {
    Journal writer = journal;
    return writer == null ? TimeUnit.SECONDS.toNanos(1) : writer.idleNanos();
  }

  @Override
  public void onTimeout(long sequence) {
    Journal writer = preparedJournal();
    if (writer != null) {
      writer.onTimeout(sequence);
    }
  }

  /** Sets the first and the last action of the journal thread. Call before it starts. */
  public void onJournalThread(Runnable first, Runnable last) {
    atThreadStart = first;
    atThreadEnd = last;
  }

  @Override
  public void onStart() {
    atThreadStart.run();
  }

  @Override
  public void onShutdown() {
    atThreadEnd.run();
    Journal writer = journal;
    if (writer != null) {
      writer.onShutdown();
    }
  }

  /**
   * Closes the ledger, which stores the AOF's metadata. Call only after the ring buffer has stopped
   * delivering replication stream events.
   */
  @Override
  public void close() throws IOException {
    SegmentedLog open = log;
    if (open != null) {
      open.close();
    }
  }

  public Environment environment() {
    return environment;
  }
}
