package dev.millrace.engine.persistence.stream;

import dev.millrace.aof.SegmentedLog;
import dev.millrace.aof.fetch.SegmentImport;
import dev.millrace.aof.files.DiskStep;
import dev.millrace.aof.files.FileErrors;
import dev.millrace.aof.format.TimeMark;
import dev.millrace.backlog.Environment;
import dev.millrace.engine.admin.FileJobs;
import dev.millrace.engine.pipeline.Clock;
import dev.millrace.engine.pipeline.ReplicationStream;
import dev.millrace.engine.recovery.WriteTimesFile;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Records when each part of the replication stream was written, for point-in-time recovery. The
 * timestamps are stored outside the stream (law L1), and a dedicated thread does the I/O (law L6).
 *
 * <p>Owned by: executor thread, except for {@link #prepend} and {@link #awaitWritten}.
 */
public final class WriteTimes {
  private static final Logger LOG = LoggerFactory.getLogger(WriteTimes.class);
  private static final int TASKS_MAX = 4096;

  private final FileJobs jobs;
  private final ReplicationStream stream;
  private final CurrentAof aof;
  private final Consumer<Runnable> executor;
  private final WriteBursts bursts;
  private final LateReceipts late = new LateReceipts();
  private final ExecutorService files;
  // Held while the file is changed, which the fetching of older segments does too.
  private final ReentrantLock writing = new ReentrantLock();

  private volatile long servableFrom;
  private long restartsSeen;
  private long restorableSeen = -1;
  private long firstSeen = -1;

  // Written by the file thread, read by the executor.
  private volatile @Nullable TimeMark oldestRestorable;
  private volatile @Nullable TimeMark oldestServable;

  // Owned by the file thread. Ensures that a failure is logged once, not every second.
  private String lastFailure = "";

  public WriteTimes(FileJobs jobs, StreamStore store, Clock clock, Consumer<Runnable> executor) {
    Environment environment = jobs.environment();
    this.jobs = jobs;
    this.files =
        environment.newPool(
            1,
            new ArrayBlockingQueue<>(TASKS_MAX),
            task -> environment.newThread("millrace-times", task));
    this.stream = store.stream();
    this.aof = store.aof();
    this.executor = executor;
    this.bursts = new WriteBursts(clock::wallMillis, clock, this::store);
  }

  /** A replica updates this before each {@link #observe}. */
  public LateReceipts lateReceipts() {
    return late;
  }

  /** Records the current replication offset. Called at the end of every executor loop iteration. */
  public void observe() {
    SegmentedLog log = aof.current();
    long restorable = log == null ? -1 : log.oldestRestorableOffset();
    if (restartsSeen != stream.restarts()) {
      restartsSeen = stream.restarts();
      bursts.restartAt(stream.restartOffset());
      if (stream.isFollowing() && restorable == stream.restartOffset()) {
        // A full sync has replaced the AOF. The former dataset's times would date the new one.
        update((file, _) -> file.delete());
      } else if (log != null
          && !log.gaps().isEmpty()
          && log.held().start() == stream.restartOffset()) {
        // Without a mark, the base after a gap would pass for as old as the last write before it.
        bursts.markNow(TimeMark.Origin.LATE_RECEIPT);
      }
      restorableSeen = -1;
      firstSeen = -1;
    }
    TimeMark.Origin receipt = late.take() ? TimeMark.Origin.LATE_RECEIPT : TimeMark.Origin.RECEIPT;
    TimeMark.Origin origin = stream.isFollowing() ? receipt : TimeMark.Origin.MASTER;
    bursts.observe(stream.offset(), origin);
    if (restorableSeen != restorable) {
      if (restorableSeen < 0 && restorable == stream.offset()) {
        // A new AOF can be restored from now on, not only from its first write.
        bursts.markNow(origin);
      }
      restorableSeen = restorable;
      update(this::findOldestRestorable);
    }
    long first = log == null ? -1 : log.retention().firstOffset();
    if (firstSeen != first) {
      firstSeen = first;
      update(this::findOldestServable);
    }
  }

  /**
   * Reads the {@link TimeMark}s from an offset on, and passes them to {@code listener} on the
   * executor. The list is empty if there is no AOF on disk or the read fails.
   */
  public void read(long offset, int countMax, Consumer<List<TimeMark>> listener) {
    observe();
    SegmentedLog log = aof.current();
    if (log == null
        || log.isInMemory()
        || !offer(() -> {
          List<TimeMark> marks = readFile(log, offset, countMax);
          executor.accept(() -> listener.accept(marks));
        })) {
      executor.accept(() -> listener.accept(List.of()));
    }
  }

  private List<TimeMark> readFile(SegmentedLog log, long offset, int countMax) {
    try {
      return new WriteTimesFile(log.directory()).read(offset, countMax);
    } catch (IOException e) {
      report(e);
      return List.of();
    }
  }

  /** The oldest Unix time in seconds that can be restored, or -1 if no write has a known time. */
  public long oldestRestorableSeconds() {
    TimeMark oldest = oldestRestorable;
    return oldest == null || restorableSeen < 0 ? -1 : oldest.millis() / 1000;
  }

  private void findOldestRestorable(WriteTimesFile file, SegmentedLog log) throws IOException {
    List<TimeMark> first = file.read(log.oldestRestorableOffset(), 1);
    oldestRestorable = first.isEmpty() ? null : first.getFirst();
  }

  /**
   * When the oldest byte that a replica can get from the AOF was written, in Unix milliseconds; -1
   * if that is not recorded yet.
   */
  public long oldestServableMillis() {
    TimeMark oldest = oldestServable;
    return oldest == null ? -1 : oldest.millis();
  }

  /** Sets the offset before which replicas get a full sync, even if the AOF reaches further. */
  public void servableFrom(long offset) {
    TimeMark oldest = oldestServable;
    boolean isOutdated = offset < servableFrom || (oldest != null && oldest.offset() <= offset);
    servableFrom = offset;
    if (isOutdated) {
      update(this::findOldestServable);
    }
  }

  private long firstServable(SegmentedLog log) {
    return Math.max(log.retention().resumableFrom(), servableFrom);
  }

  private void findOldestServable(WriteTimesFile file, SegmentedLog log) throws IOException {
    // A mark dates the bytes before its offset.
    oldestServable = file.firstFrom(firstServable(log) + 1);
  }

  /**
   * Adds the times of a fetched segment, unless a full sync or a rollback has replaced the AOF
   * meanwhile, and then the segment. In the other order, a crash would leave it without times. Does
   * I/O; any thread but the executor.
   */
  public void prepend(
      WriteTimesFile.Older times, SegmentedLog log, SegmentImport source, DiskStep addSegment)
      throws IOException {
    writing.lock();
    try {
      if (source.isOfCurrentLog()) {
        times.prepend();
      }
      // Under the lock, because appending drops times that precede the first segment.
      addSegment.run();
      WriteTimesFile file = new WriteTimesFile(log.directory());
      findOldestServable(file, log);
      findOldestRestorable(file, log);
    } finally {
      writing.unlock();
    }
  }

  private void store(TimeMark mark) {
    update((file, log) -> {
      file.append(mark, log.oldestOffset());
      TimeMark servable = oldestServable;
      // Appending has dropped any marks beyond the new one.
      if (servable == null
          || servable.offset() <= firstServable(log)
          || servable.offset() > mark.offset()) {
        findOldestServable(file, log);
      }
      TimeMark oldest = oldestRestorable;
      if (oldest == null || oldest.offset() < log.oldestRestorableOffset()) {
        findOldestRestorable(file, log);
      }
    });
  }

  private interface Update {
    void run(WriteTimesFile file, SegmentedLog log) throws IOException;
  }

  private void update(Update update) {
    SegmentedLog log = aof.current();
    if (log != null && !log.isInMemory()) {
      // The queue is bounded (law L7). During a long disk stall, timestamps are dropped.
      offer(() -> {
        writing.lock();
        try {
          update.run(new WriteTimesFile(log.directory()), log);
        } catch (IOException e) {
          report(e);
        } finally {
          writing.unlock();
        }
      });
    }
  }

  private boolean offer(Runnable task) {
    try {
      files.execute(task);
      return true;
    } catch (RejectedExecutionException e) {
      return false;
    }
  }

  private void report(IOException failure) {
    String cause = FileErrors.of(failure);
    if (!cause.equals(lastFailure)) {
      lastFailure = cause;
      LOG.warn(
          "Cannot record write times; the writes of this period can be restored by offset only: {}",
          cause);
    }
  }

  /**
   * Records the time of the last write. The thread that saves the timestamps then finishes its
   * queued work and exits.
   */
  public void end() {
    observe();
    bursts.endBurst();
    files.shutdown();
  }

  /** Waits until all timestamps are written. Call after {@link #end}, and not on the executor. */
  public void awaitWritten() {
    if (!jobs.await(files::isTerminated)) {
      LOG.warn("The disk is too slow to record the last write times before exiting");
    }
  }
}
