package dev.millrace.aof.ledger;

import dev.millrace.aof.files.DiskFullException;
import dev.millrace.aof.files.FileErrors;
import dev.millrace.aof.files.SegmentStore;
import dev.millrace.backlog.Environment;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A {@link Ledger} stored in Chronicle Queue. At each startup, and again after many records, the
 * ledger copies the records that still matter into a new queue, called a {@link LedgerFiles
 * generation}. Disk usage, heap usage and startup time therefore do not grow with the AOF's age.
 *
 * <p>One thread does all I/O. Other threads enqueue records, and block only to read ({@link
 * #records}) or fsync ({@link #sync}). If too many records are waiting, checkpoints are dropped,
 * which only makes recovery less precise.
 *
 * <p>Nothing is written on a nearly full disk, because a write to a mapped page fails without disk
 * space. The records on disk can then become wrong, for example if an AOF truncation cannot be
 * recorded. In that case the ledger's directory is renamed to {@code ledger.old}, so that recovery
 * does not use those records.
 *
 * <p>The records that still matter are also kept in memory. If the files are deleted, truncated or
 * corrupted, a new generation is written from memory. If that fails too, the directory is renamed
 * to {@code ledger.old}. The AOF then continues without a ledger, while this class retries
 * periodically.
 *
 * <p>Owned by: ledger thread; the waiting records are guarded by the monitor.
 */
public final class ChronicleLedger implements Ledger {
  private static final Logger LOG = LoggerFactory.getLogger(ChronicleLedger.class);

  private static final int GENERATION_RECORDS_MAX = 20_000;
  private static final long RECHECK_MILLIS = 1000;
  private static final long UNTIL_NOTIFIED = 0;

  private static final int WAITING_MAX = 10_000;
  private static final long FREE_BYTES_MIN = 8L << 20;
  private static final long SPACE_POLL_MILLIS = 200;
  private static final long CREATE_DELAY_MILLIS = 2_000;
  private static final long RETRY_MILLIS = 10_000;
  private static final long STALE_RETRY_MILLIS = 1_000;

  private final Environment environment;
  private final SegmentStore store;
  private final LedgerFiles files;
  private final Thread thread;
  private LedgerDigest digest = new LedgerDigest();
  // Consecutive failures to write the ledger.
  private int failures;
  // Whether the ledger's unavailability has been logged.
  private boolean outageLogged;

  // Guarded by this.
  private final ArrayDeque<LedgerRecord> waiting = new ArrayDeque<>();
  private @Nullable List<LedgerRecord> found;
  private @Nullable IOException readFailure;
  private @Nullable IOException writeFailure;
  // Running totals of the records that were queued, dequeued and fsynced. An fsync is pending while
  // synced is less than syncRequested.
  private long appended;
  private long taken;
  private long synced;
  private long syncRequested;
  // The total number of records appended before the last sync() call. These records must reach the
  // disk. If they cannot, the ledger is renamed to ledger.old so that recovery ignores it.
  private long requiredUpTo;
  private boolean suspended;
  private boolean closing;

  private ChronicleLedger(Environment environment, SegmentStore store, boolean fresh)
      throws IOException {
    this.environment = environment;
    this.store = store;
    this.files = new LedgerFiles(store.directory());
    if (fresh) {
      files.renameToOld();
    }
    thread = environment.newThread("millrace-ledger", this::run);
    thread.start();
  }

  /** Returns a factory that opens the ledger in the given AOF directory. */
  public static Ledger.Source in(Environment environment, SegmentStore store) {
    return fresh -> new ChronicleLedger(environment, store, fresh);
  }

  @Override
  public synchronized List<LedgerRecord> records() throws IOException {
    await(() -> found != null || readFailure != null);
    List<LedgerRecord> read = found;
    if (read == null) {
      throw new IOException("the ledger cannot be read", readFailure);
    }
    return read;
  }

  @Override
  public synchronized void append(LedgerRecord record) {
    if (waiting.size() >= WAITING_MAX) {
      if (record instanceof LedgerRecord.Checkpoint || record.isResyncRecord()) {
        return;
      }
      // Make room for an essential record by dropping a checkpoint, of which there are always many.
      var iterator = waiting.iterator();
      while (iterator.hasNext()) {
        if (iterator.next() instanceof LedgerRecord.Checkpoint) {
          iterator.remove();
          taken++;
          break;
        }
      }
    }
    waiting.addLast(record);
    appended++;
    notifyAll();
  }

  @Override
  public synchronized void sync() throws IOException {
    requiredUpTo = appended;
    fsync();
  }

  @Override
  public synchronized void syncUnlessDiskFull() throws IOException {
    try {
      fsync();
    } catch (DiskFullException e) {
      LOG.warn("Cannot sync the ledger, so it lags behind the AOF: {}", e.getMessage());
    }
  }

  private synchronized void fsync() throws IOException {
    long upTo = appended;
    syncRequested = Math.max(syncRequested, upTo);
    writeFailure = null;
    notifyAll();
    await(() -> synced >= upTo || writeFailure != null || suspended || !thread.isAlive());
    if (synced >= upTo || suspended) {
      return;
    }
    // Callers recognize a full disk by the exception's type, so do not wrap it.
    if (writeFailure instanceof DiskFullException) {
      throw writeFailure;
    }
    throw new IOException("the ledger cannot be written", writeFailure);
  }

  private interface Condition {
    boolean holds();
  }

  /** Waits with periodic rechecks, for a condition that can become true without a notification. */
  private void await(Condition condition) {
    await(condition, RECHECK_MILLIS);
  }

  private void await(Condition condition, long recheckMillis) {
    boolean interrupted = false;
    while (!condition.holds()) {
      try {
        if (recheckMillis == UNTIL_NOTIFIED) {
          wait();
        } else {
          environment.waitOn(this, TimeUnit.MILLISECONDS.toNanos(recheckMillis));
        }
      } catch (InterruptedException e) {
        interrupted = true;
      }
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
  }

  private void run() {
    if (!read()) {
      delayCreation();
    }
    boolean running = true;
    while (running) {
      try {
        running = writeGeneration();
      } catch (IOException | RuntimeException | Error e) {
        running = recoverFrom(e);
      }
    }
  }

  /** Reads every existing {@link LedgerGeneration}. Returns false if there are none. */
  private boolean read() {
    List<Path> generations = List.of();
    IOException failure = null;
    try {
      generations = files.generations();
      for (Path generation : generations) {
        LedgerGeneration.read(generation, digest::add);
      }
    } catch (CorruptLedgerException e) {
      // Not a read failure, after which recovery would discard the intact write times too.
      LOG.error(
          "The ledger is corrupt and is discarded: {}. No data is lost, but the replication IDs are, so this server's next resync with its master or replicas is a full sync",
          e.getMessage());
      digest = new LedgerDigest();
    } catch (IOException | RuntimeException | Error e) {
      failure = e instanceof IOException io ? io : new IOException(e);
      // Do not use a partly read ledger. One of the unreadable records may have invalidated the
      // records read so far.
      digest = new LedgerDigest();
    }
    synchronized (this) {
      if (failure == null) {
        found = digest.records();
      }
      readFailure = failure;
      notifyAll();
    }
    return !generations.isEmpty();
  }

  /**
   * For a new AOF, waits before the ledger's files are created. Records stay in memory meanwhile.
   * The wait speeds up startup, because loading Chronicle Queue keeps two cores busy for about 0.3
   * s.
   *
   * <p>The first checkpoint record ends the wait early, so that the ledger is ready before the
   * first segment is full.
   */
  private synchronized void delayCreation() {
    long until = environment.nanoTime() + TimeUnit.MILLISECONDS.toNanos(CREATE_DELAY_MILLIS);
    await(() ->
        syncRequested > synced
            || closing
            || environment.nanoTime() - until >= 0
            || waiting.stream().anyMatch(LedgerRecord.Checkpoint.class::isInstance));
  }

  /**
   * Starts a new on-disk queue ({@link LedgerGeneration}), and writes records until that queue is
   * full. Returns false if the ledger was closed.
   */
  private boolean writeGeneration() throws IOException {
    try (LedgerGeneration current = nextGeneration()) {
      while (current.count() < GENERATION_RECORDS_MAX && !isSuspended()) {
        if (!writeBatch(current)) {
          return false;
        }
        succeeded();
      }
      return true;
    }
  }

  /**
   * Starts a new {@link LedgerGeneration} with a copy of all live records, and deletes the older
   * generations.
   */
  private LedgerGeneration nextGeneration() throws IOException {
    if (!awaitSpace()) {
      throw new IOException("closed while waiting for disk space for the ledger");
    }
    synchronized (this) {
      // Collect the queued records, so that they are written below. Then mark the ledger as
      // writable, so that sync() waits for the fsync instead of returning immediately.
      take();
      suspended = false;
    }
    List<Path> old = files.generations();
    LedgerGeneration generation = LedgerGeneration.create(files.next(old));
    boolean done = false;
    try {
      for (LedgerRecord record : digest.records()) {
        generation.append(record);
      }
      generation.complete();
      files.sync();
      generation.requireIntact();
      for (Path path : old) {
        LedgerFiles.delete(path);
      }
      done = true;
      return generation;
    } finally {
      if (!done) {
        generation.close();
      }
    }
  }

  /** Writes the queued records and fsyncs if requested; returns false once closed. */
  private boolean writeBatch(LedgerGeneration current) throws IOException {
    synchronized (this) {
      await(() -> !waiting.isEmpty() || syncRequested > synced || closing, UNTIL_NOTIFIED);
    }
    if (!awaitSpace()) {
      return false;
    }
    if (isSuspended()) {
      return true;
    }
    boolean fsync;
    boolean last;
    long upTo;
    List<LedgerRecord> batch;
    synchronized (this) {
      fsync = syncRequested > synced;
      last = closing;
      batch = take();
      upTo = taken;
    }
    current.requireIntact();
    for (LedgerRecord record : batch) {
      current.append(record);
    }
    if (fsync) {
      current.sync();
      files.sync();
    }
    synchronized (this) {
      if (fsync) {
        synced = upTo;
      }
      notifyAll();
      return !(last && waiting.isEmpty());
    }
  }

  /**
   * Removes and returns all queued records. Also adds them to the in-memory {@link LedgerDigest},
   * from which the ledger is rebuilt if its files are lost.
   */
  private synchronized List<LedgerRecord> take() {
    List<LedgerRecord> batch = new ArrayList<>(waiting);
    waiting.clear();
    taken += batch.size();
    batch.forEach(digest::add);
    return batch;
  }

  private synchronized boolean isSuspended() {
    return suspended;
  }

  private void succeeded() {
    failures = 0;
    if (outageLogged && !isSuspended()) {
      outageLogged = false;
      LOG.warn("Ledger {} is being written again", files.directory());
    }
  }

  /**
   * Prepares a retry after a write failure. After the first failure, the retry uses the same ledger
   * directory. From the second failure on, that directory is first renamed to {@code ledger.old}.
   * From the third failure on, this method also waits before the retry.
   *
   * @return false if the ledger is closed
   */
  private boolean recoverFrom(Throwable failure) {
    synchronized (this) {
      if (closing) {
        return false;
      }
    }
    failures++;
    if (failures == 1) {
      LOG.warn(
          "Ledger {} was lost and is being recreated: {}", files.directory(), failure.toString());
      return true;
    }
    IOException stale = null;
    if (FileErrors.isLackOfDescriptors(failure)) {
      // The process only ran out of file descriptors, so the ledger's files are intact. Keep them,
      // because a restart reads the replication IDs from them.
      stale = new IOException(FileErrors.of(failure), failure);
    } else {
      try {
        files.renameToOld();
      } catch (IOException e) {
        stale = e;
      }
    }
    if (failures > 2) {
      suspend(failure, stale);
    }
    return true;
  }

  private void suspend(Throwable failure, @Nullable IOException stale) {
    if (failures == 3) {
      outageLogged = true;
      LOG.error(
          "Cannot write ledger {}; the AOF continues without it: {}",
          files.directory(),
          failure.toString());
    }
    synchronized (this) {
      suspended = stale == null;
      writeFailure = stale;
      notifyAll();
    }
    awaitRetry();
  }

  private synchronized void awaitRetry() {
    long backoffMillis = suspended ? RETRY_MILLIS : STALE_RETRY_MILLIS;
    long until = environment.nanoTime() + TimeUnit.MILLISECONDS.toNanos(backoffMillis);
    while (!closing && environment.nanoTime() - until < 0) {
      await(() ->
          closing || environment.nanoTime() - until >= 0 || waiting.size() >= WAITING_MAX / 2);
      take();
    }
  }

  /**
   * Waits for free disk space; returns false if the ledger is closed first.
   *
   * <p>A caller of {@link #sync} must not wait for disk space. If a sync is pending, this method
   * gives up on the ledger's files and unblocks that caller. The files are now outdated, so they
   * are moved to {@code ledger.old}, where recovery ignores them. Writing must then resume in a new
   * {@link LedgerGeneration}.
   */
  private boolean awaitSpace() throws IOException {
    while (true) {
      long freeBytes = store.usableBytes();
      if (freeBytes >= FREE_BYTES_MIN) {
        return true;
      }
      synchronized (this) {
        if (requiredUpTo > synced && !suspended) {
          files.renameToOld();
          suspended = true;
          outageLogged = true;
          LOG.warn(
              "Not enough disk space for ledger {}; the AOF continues without it until space"
                  + " is freed: {} bytes free",
              files.directory(),
              freeBytes);
        }
        writeFailure =
            new DiskFullException(
                "not enough disk space for the ledger: " + freeBytes + " bytes free",
                new IOException("volume of " + files.directory()));
        notifyAll();
        if (closing) {
          return false;
        }
        try {
          environment.waitOn(this, TimeUnit.MILLISECONDS.toNanos(SPACE_POLL_MILLIS));
        } catch (InterruptedException e) {
          throw new IOException("the ledger's thread was interrupted", e);
        }
      }
    }
  }

  @Override
  public void close() throws IOException {
    synchronized (this) {
      closing = true;
      notifyAll();
    }
    boolean interrupted = false;
    while (thread.isAlive()) {
      try {
        thread.join();
      } catch (InterruptedException e) {
        interrupted = true;
      }
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
  }
}
