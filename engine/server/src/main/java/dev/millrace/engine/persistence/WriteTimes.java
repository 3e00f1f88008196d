package dev.millrace.engine.persistence;

import dev.millrace.aof.SegmentedLog;
import dev.millrace.aof.files.FileTrouble;
import dev.millrace.aof.format.TimeMark;
import dev.millrace.backlog.Environment;
import dev.millrace.engine.pipeline.ReplicationStream;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Records when each part of the replication stream was written, for point-in-time recovery. The
 * times stay out of the stream itself (L1), and a thread of their own does the I/O (L6).
 *
 * <p>Owned by: executor thread, except for {@link #awaitWritten}.
 */
public final class WriteTimes {
  private static final Logger LOG = LoggerFactory.getLogger(WriteTimes.class);
  private static final int TASKS_MAX = 4096;
  private static final int STOP_SECONDS_MAX = 5;

  private final Environment environment;
  private final ReplicationStream stream;
  private final DiskLog disk;
  private final Consumer<Runnable> executor;
  private final WriteBursts bursts;
  private final ExecutorService files;
  private long restartsSeen;

  // Owned by the file thread. Ensures that a failure is logged once, not every second.
  private String lastFailure = "";

  WriteTimes(
      Environment environment,
      StreamStore store,
      LongSupplier clockMillis,
      Consumer<Runnable> executor) {
    this.environment = environment;
    this.files =
        environment.newPool(
            1,
            new ArrayBlockingQueue<>(TASKS_MAX),
            task -> environment.newThread("millrace-times", task));
    this.stream = store.stream();
    this.disk = store.log();
    this.executor = executor;
    this.bursts = new WriteBursts(clockMillis, this::store);
  }

  /** Notes how far the stream has grown. Called at the end of every round. */
  public void observe() {
    if (restartsSeen != stream.restarts()) {
      restartsSeen = stream.restarts();
      bursts.restartAt(stream.restartOffset());
    }
    bursts.observe(
        stream.offset(), stream.isFollowing() ? TimeMark.Origin.RECEIPT : TimeMark.Origin.MASTER);
  }

  /**
   * Reads marks from an offset on, and passes them to {@code listener} on the executor: none if
   * there is no AOF on disk, or its times cannot be read.
   */
  public void read(long offset, int countMax, Consumer<List<TimeMark>> listener) {
    observe();
    SegmentedLog log = disk.log();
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

  private void store(TimeMark mark) {
    SegmentedLog log = disk.log();
    if (log != null && !log.isInMemory()) {
      // L7: when the disk stalls for long, marks are dropped and those times become unknown.
      offer(() -> {
        try {
          new WriteTimesFile(log.directory()).append(mark, log.held().start());
        } catch (IOException e) {
          report(e);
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
    String cause = FileTrouble.of(failure);
    if (!cause.equals(lastFailure)) {
      lastFailure = cause;
      LOG.warn(
          "Cannot record write times; the writes of this period can be restored by offset only: {}",
          cause);
    }
  }

  /** Records the last mark. */
  void end() {
    observe();
    bursts.endBurst();
    files.shutdown();
  }

  /** Waits for the marks to reach the file, after {@link #end}. Any thread but the executor. */
  void awaitWritten() throws InterruptedException {
    if (!environment.awaitTermination(files, TimeUnit.SECONDS.toNanos(STOP_SECONDS_MAX))) {
      LOG.warn("The disk is too slow to record the last write times before exiting");
    }
  }
}
