package dev.millrace.engine.persistence.lifecycle;

import dev.millrace.aof.SegmentedLog;
import dev.millrace.aof.base.BaseDraft;
import dev.millrace.aof.files.FileErrors;
import dev.millrace.backlog.Environment;
import dev.millrace.backlog.ReplicationHistory;
import dev.millrace.engine.admin.FileJobs;
import dev.millrace.engine.persistence.lifecycle.AofLifeCycle.Change;
import dev.millrace.engine.persistence.lifecycle.AofLifeCycle.Purpose;
import dev.millrace.engine.persistence.rdb.RdbHeaders;
import dev.millrace.engine.persistence.rdb.Snapshots;
import dev.millrace.engine.persistence.stream.CurrentAof;
import dev.millrace.engine.pipeline.ExecutorCalls;
import dev.millrace.engine.snapshot.SnapshotOutcome.Result;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Does the I/O of a {@link Change} that starts a new AOF or replaces the current one.
 *
 * <p>Threads: called by the executor, unless noted otherwise. Success or failure is reported on the
 * executor too.
 */
public final class AofCreator {

  private static final Logger LOG = LoggerFactory.getLogger(AofCreator.class);
  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(1);
  private static final long READERS_POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  private final Environment environment;
  private final AofLifeCycle lifeCycle;
  private final CurrentAof aof;
  private final LogLocations places;
  private final Snapshots snapshots;
  private final RdbHeaders headers;
  private final FileJobs jobs;
  private final Executor executor;
  private Runnable disconnectReaders = () -> {};

  /** Whether the settings, and not a failing disk, have put the latest AOF in memory. */
  private boolean isMemoryChosen;

  /** Replaced AOFs that readers still keep from being deleted. */
  private final AtomicInteger undeleted = new AtomicInteger();

  public AofCreator(
      AofLifeCycle lifeCycle,
      CurrentAof aof,
      LogLocations places,
      Snapshots snapshots,
      RdbHeaders headers,
      FileJobs jobs,
      Executor executor) {
    this.environment = aof.environment();
    this.lifeCycle = lifeCycle;
    this.aof = aof;
    this.places = places;
    this.snapshots = snapshots;
    this.headers = headers;
    this.jobs = jobs;
    this.executor = executor;
  }

  /**
   * Sets the callback that disconnects replicas. An AOF cannot be replaced while replicas are
   * reading it.
   */
  public void setDisconnectReaders(Runnable action) {
    disconnectReaders = action;
  }

  /**
   * Starts an AOF without a base snapshot. If the disk is failing and the AOF is needed only to
   * serve replicas, the AOF is kept in memory.
   */
  void start(Purpose purpose, String reason, Consumer<Boolean> ended) {
    SegmentedLog former = aof.current();
    boolean isOnDisk = purpose == Purpose.RESTART || !lifeCycle.isFailing();
    Change change = lifeCycle.begin(LogState.STARTING, purpose, reason);
    if (!isOnDisk) {
      aof.abortSpaceWait();
    }
    LogLocations.StartPoint startPoint = places.at(change.offset(), lifeCycle.options());
    isMemoryChosen = purpose == Purpose.REPLICAS && places.isMemoryOnly();
    Opener opener =
        purpose == Purpose.RESTART
            ? places::forRestart
            : isMemoryChosen ? places::inMemory : from -> places.forReplicas(from, isOnDisk);
    undeleted.incrementAndGet();
    Runnable steps =
        () -> {
          String failure = open(change, startPoint, opener);
          executor.execute(() -> {
            if (failure == null) {
              change.done();
            } else {
              change.failed(failure);
            }
            ended.accept(failure == null);
          });
          if (failure == null && former != null) {
            delete(former);
          }
          undeleted.decrementAndGet();
        };
    jobs.start("log-start", steps);
  }

  @FunctionalInterface
  private interface Opener {
    SegmentedLog open(LogLocations.StartPoint from) throws IOException;
  }

  /** Whether changed settings want the AOF to move from the disk to memory, or back. */
  boolean isMisplaced() {
    if (lifeCycle.isAppendonlyOn() || !lifeCycle.state().hasJournal()) {
      return false;
    }
    // The way back waits for earlier AOFs, one of which may still be in the same directory.
    return places.isMemoryOnly()
        ? !aof.require().isInMemory()
        : isMemoryChosen && aof.require().isInMemory() && undeleted.get() == 0;
  }

  /** See {@link LogLocations#retirePrevious}. */
  void retirePrevious() {
    places.retirePrevious(jobs);
  }

  /** Opens the new AOF and starts its journal. Returns an error message, or null on success. */
  private @Nullable String open(Change change, LogLocations.StartPoint startPoint, Opener opener) {
    endJournalOfReplicaLog(change);
    SegmentedLog next = null;
    try {
      next = opener.open(startPoint);
      change.startJournal(next);
      return null;
    } catch (IOException | RuntimeException e) {
      LOG.error(
          "cannot start the AOF in {}: {}",
          startPoint.directory().resolveSibling(""),
          FileErrors.of(e),
          e);
      try (SegmentedLog _ = next) {
        change.resumeFormer();
      } catch (IOException again) {
        LOG.error("cannot continue the former AOF: {}", FileErrors.of(again));
      }
      return FileErrors.osError(e);
    }
  }

  private void endJournalOfReplicaLog(Change change) {
    while (!change.hasJournalEnded()) {
      if (aof.state().isWaiting()) {
        // The old AOF's writer is waiting for the disk. Make it discard its unwritten bytes and
        // stop. This is safe because the old AOF only serves replicas, so a restart does not need
        // it.
        aof.abortSpaceWait();
      }
      environment.parkNanos(POLL_NANOS);
    }
  }

  /**
   * Deletes an AOF that only serves replicas, and disconnects them. Blocks the calling thread,
   * which must not be the executor. After a crash, the start deletes what is left.
   *
   * @param change a change to {@link LogState#DELETING}, which this method ends
   */
  void deleteReplicaLog(Change change, ExecutorCalls calls)
      throws IOException, InterruptedException {
    try {
      calls.run(disconnectReaders);
      endJournalOfReplicaLog(change);
      try (SegmentedLog former = calls.call(aof::release)) {
        LogReaders.awaitNone(environment, former, () -> {});
      } finally {
        places.deleteReplicaLog();
      }
    } finally {
      calls.run(change::done);
    }
  }

  private void delete(SegmentedLog former) {
    try {
      while (former.isPinned() && !jobs.isClosed()) {
        environment.parkNanos(READERS_POLL_NANOS);
      }
      former.close();
      if (!former.isInMemory()) {
        places.deleteReplicaLog();
      }
    } catch (IOException e) {
      LOG.warn("cannot delete the AOF that was kept only for replicas", e);
    }
  }

  /**
   * Replaces the AOF with a new one that starts from a snapshot of the dataset. The snapshot is
   * written and fsynced before the old AOF is replaced. Call only while no other snapshot is
   * running.
   */
  void renew(String reason, Consumer<Result> ended) {
    SegmentedLog log = aof.require();
    Change change = lifeCycle.begin(LogState.RENEWING, lifeCycle.purpose(), reason);
    ReplicationHistory history = places.at(change.offset(), lifeCycle.options()).history();
    long expectedBytes = Math.min(snapshots.datasetBytes(), aof.bytesToRead(change.offset()));
    DraftStore store =
        new DraftStore(() -> log.drafts().newRenewalBase(change.offset(), expectedBytes));
    snapshots.start(
        store,
        Path.of("base-" + change.offset() + ".rdb"),
        headers.ofBase(change.offset()),
        () -> store.adopt(draft -> replace(log, change, draft, history)),
        outcome -> {
          if (outcome.result() == Result.DONE) {
            LOG.info("started a new AOF with a base of {} keys", outcome.keys());
            change.done();
          } else if (outcome.result() == Result.ABORTED) {
            change.cancel(Bases.reason(outcome));
          } else {
            LOG.error("cannot start a new AOF, will retry: {}", Bases.reason(outcome));
            change.failed(FileErrors.osError(Objects.requireNonNull(outcome.failure())));
          }
          ended.accept(outcome.result());
        });
  }

  /**
   * Replaces the AOF's contents with the snapshot that was just written. Runs on the snapshot
   * thread.
   */
  private void replace(SegmentedLog log, Change change, BaseDraft draft, ReplicationHistory history)
      throws IOException {
    while (!change.hasJournalEnded()) {
      if (aof.state().isWaiting()) {
        // The old AOF's writer is waiting for the disk. It might wait forever, because the new
        // snapshot may have used up the free space. So fail instead of waiting for the writer.
        throw new IOException("cannot finish writing the previous AOF: " + aof.state());
      }
      environment.parkNanos(POLL_NANOS);
    }
    LogReaders.awaitNone(environment, log, () -> executor.execute(disconnectReaders));
    log.restart(draft, history);
    change.startJournal(log);
  }
}
