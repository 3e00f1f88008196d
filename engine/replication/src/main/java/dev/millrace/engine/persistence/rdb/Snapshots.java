package dev.millrace.engine.persistence.rdb;

import dev.millrace.backlog.Environment;
import dev.millrace.engine.admin.FileJobs;
import dev.millrace.engine.keyspace.Database;
import dev.millrace.engine.keyspace.Keyspace;
import dev.millrace.engine.keyspace.SnapshotWalk;
import dev.millrace.engine.pipeline.RequestRing;
import dev.millrace.engine.pipeline.Slice;
import dev.millrace.engine.snapshot.RdbHeader;
import dev.millrace.engine.snapshot.SnapshotChannel;
import dev.millrace.engine.snapshot.SnapshotEntries;
import dev.millrace.engine.snapshot.SnapshotFile;
import dev.millrace.engine.snapshot.SnapshotOutcome;
import dev.millrace.engine.snapshot.SnapshotStore;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The executor's side of a snapshot: fixes the snapshot point, scans the dataset, and passes the
 * entries to the snapshot thread. The scan takes at most one step per round. One snapshot runs at a
 * time.
 *
 * <p>The executor never waits (law L6): a step ends after {@value Slice#STEP_NANOS} ns, and does
 * nothing while the snapshot thread's queue is full. That thread wakes the executor when there is
 * room again.
 *
 * <p>Owned by: executor thread.
 */
public final class Snapshots implements Slice {
  private static final int BUCKETS_PER_SLICE = 1024;

  private final Environment environment;
  private final Keyspace keyspace;
  private final BooleanSupplier hasPartialWrites;
  private final RequestRing ring;
  private final FileJobs jobs;
  private final Supplier<SnapshotFile.Options> options;
  private @Nullable SnapshotChannel channel;
  // The channel to the snapshot thread, after the keyspace scan has queued its last entry. Null
  // during the scan, and again after the snapshot ends.
  private @Nullable SnapshotChannel finished;
  private @Nullable SnapshotWalk walk;
  private @Nullable SnapshotEntries entries;
  private boolean running;
  private long emittedByWalk; // set when the keyspace scan has finished
  private long startCount;
  private final AtomicLong consumedBytes = new AtomicLong();
  private final AtomicLong steps = new AtomicLong();
  private long bytesAtStart;
  private long lastStartPauseNanos;
  private Supplier<List<byte[]>> libraries = List::of;

  /**
   * Takes snapshots of the keyspace.
   *
   * @param hasPartialWrites whether the keyspace holds partial writes of an abandoned script, which
   *     must not be saved
   */
  public Snapshots(
      Keyspace keyspace,
      BooleanSupplier hasPartialWrites,
      RequestRing ring,
      FileJobs jobs,
      Supplier<SnapshotFile.Options> options) {
    this.environment = ring.environment();
    this.keyspace = keyspace;
    this.hasPartialWrites = hasPartialWrites;
    this.ring = ring;
    this.jobs = jobs;
    this.options = options;
  }

  /** Sets the supplier of the function libraries' source code, called at each snapshot. */
  public void libraries(Supplier<List<byte[]>> sources) {
    libraries = sources;
  }

  /** The dataset's memory usage, which is usually an upper bound on its RDB size. */
  public long datasetBytes() {
    return keyspace.usedBytes();
  }

  public boolean hasExpiringFields() {
    return IntStream.range(0, keyspace.databases())
        .anyMatch(i -> keyspace.database(i).withExpiringFields() > 0);
  }

  /** The source code of all function libraries. */
  public List<byte[]> libraries() {
    return libraries.get();
  }

  /** True from the start of a snapshot until its file is complete or has failed. */
  public boolean isRunning() {
    return running;
  }

  /**
   * Whether the snapshot thread's queue is so long that expiry and lazy freeing should pause. Both
   * can grow the queue: if the snapshot has not saved a key yet, the key is queued before it is
   * deleted.
   */
  public boolean isAboveSoftLimit() {
    SnapshotChannel open = channel;
    return open != null && open.isCrowded();
  }

  /** Whether so much data is queued for the snapshot thread that write commands should wait. */
  public boolean isCongested() {
    SnapshotChannel open = channel;
    return open != null && open.isCongested();
  }

  /** The number of entries that the running snapshot has emitted; 0 if none is running. */
  public long emittedEntries() {
    return walk == null ? emittedByWalk : walk.emittedEntries();
  }

  /**
   * Starts a point-in-time snapshot of the dataset.
   *
   * @param whenWritten post-processes the finished file on the snapshot thread; throwing fails the
   *     snapshot
   * @param whenEnded called with the outcome on the executor thread
   */
  public void start(
      SnapshotStore store,
      Path path,
      RdbHeader header,
      Completion whenWritten,
      Consumer<SnapshotOutcome> whenEnded) {
    assert !running;
    long startNanos = environment.nanoTime();
    List<SnapshotFile.DatabaseSize> sizes = new ArrayList<>();
    for (int i = 0; i < keyspace.databases(); i++) {
      Database database = keyspace.database(i);
      sizes.add(new SnapshotFile.DatabaseSize(database.size(), database.expiring()));
    }
    running = true;
    bytesAtStart = consumedBytes.get();
    SnapshotFile file =
        new SnapshotFile(
            store,
            path,
            header,
            sizes,
            options.get(),
            environment::nanoTime,
            outcome -> {
              SnapshotOutcome last = complete(whenWritten, outcome);
              jobs.end();
              ring.submit(() -> {
                ended();
                whenEnded.accept(last);
              });
            });
    jobs.begin();
    SnapshotChannel output = file.libraries(libraries.get()).whenConsumed(this::consumed).start();
    channel = output;
    SnapshotEntries entryWriter = new SnapshotEntries(output, keyspace);
    entries = entryWriter;
    walk = keyspace.startWalk(entryWriter);
    startCount++;
    lastStartPauseNanos = environment.nanoTime() - startNanos;
    if (hasPartialWrites.getAsBoolean()) {
      cancel();
    }
  }

  private void consumed(int bytes) {
    consumedBytes.addAndGet(bytes);
    steps.incrementAndGet();
    ring.wake();
  }

  /** A counter that increases while a snapshot is making progress. Any thread. */
  public long progress() {
    return steps.get();
  }

  /** The running snapshot's output before compression, with the chunk that is being written. */
  public long savedBytes() {
    return consumedBytes.get() - bytesAtStart + SnapshotChannel.CHUNK_BYTES;
  }

  /** The number of snapshots begun since startup or the last {@link #resetStatistics}. */
  public long startCount() {
    return startCount;
  }

  /** How long the last {@link #start} blocked the executor, in nanoseconds. */
  public long lastStartPauseNanos() {
    return lastStartPauseNanos;
  }

  /** Resets the counters, for CONFIG RESETSTAT. */
  public void resetStatistics() {
    startCount = 0;
    lastStartPauseNanos = 0;
  }

  /** Post-processing of a finished snapshot file. */
  @FunctionalInterface
  public interface Completion {
    /** Post-processes the finished snapshot file. Called on the snapshot thread. */
    void run() throws java.io.IOException;
  }

  private static SnapshotOutcome complete(Completion completion, SnapshotOutcome outcome) {
    if (outcome.result() != SnapshotOutcome.Result.DONE) {
      return outcome;
    }
    try {
      completion.run();
      return outcome;
    } catch (java.io.IOException | RuntimeException | AssertionError e) {
      return new SnapshotOutcome(
          SnapshotOutcome.Result.FAILED,
          outcome.path(),
          outcome.bytes(),
          outcome.keys(),
          outcome.durationNanos(),
          e);
    }
  }

  private void ended() {
    stopWalk();
    finished = null;
    running = false;
    emittedByWalk = 0;
  }

  @Override
  public boolean run(long nowMillis) {
    SnapshotWalk activeWalk = walk;
    SnapshotEntries entryWriter = entries;
    SnapshotChannel output = channel;
    if (activeWalk == null || entryWriter == null || output == null) {
      return false;
    }
    if (output.hasFailed()) {
      stopWalk();
      return false;
    }
    if (!output.hasRoom()) {
      return false;
    }
    if (entryWriter.isWritingValues()) {
      entryWriter.advance(environment::nanoTime, STEP_NANOS);
      return true;
    }
    if (activeWalk.advance(BUCKETS_PER_SLICE, STEP_NANOS) || entryWriter.isWritingValues()) {
      return true;
    }
    emittedByWalk = activeWalk.emittedEntries();
    walk = null;
    entries = null;
    channel = null;
    finished = output;
    output.finish();
    return false;
  }

  /** Cancels the running snapshot. Its outcome is still reported. */
  public void cancel() {
    stopWalk();
    SnapshotChannel last = finished;
    finished = null;
    if (last != null) {
      last.abort();
    }
  }

  private void stopWalk() {
    SnapshotWalk activeWalk = walk;
    SnapshotEntries entryWriter = entries;
    SnapshotChannel output = channel;
    walk = null;
    entries = null;
    channel = null;
    if (activeWalk != null) {
      activeWalk.cancel();
    }
    if (entryWriter != null) {
      entryWriter.cancel();
    }
    if (output != null) {
      output.abort();
    }
  }
}
