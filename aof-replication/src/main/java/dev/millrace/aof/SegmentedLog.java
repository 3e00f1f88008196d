package dev.millrace.aof;

import dev.millrace.aof.files.DiskStep;
import dev.millrace.aof.files.FileSegmentStore;
import dev.millrace.aof.files.SegmentFile;
import dev.millrace.aof.files.SegmentStore;
import dev.millrace.aof.format.BaseName;
import dev.millrace.aof.format.SegmentName;
import dev.millrace.aof.format.StreamScanner;
import dev.millrace.aof.ledger.ChronicleLedger;
import dev.millrace.aof.ledger.Ledger;
import dev.millrace.aof.ledger.LedgerRecord;
import dev.millrace.aof.retention.Pin;
import dev.millrace.backlog.Check;
import dev.millrace.backlog.Environment;
import dev.millrace.backlog.OffsetRange;
import dev.millrace.backlog.ReplicationHistory;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The AOF, which is the replication stream on disk. It consists of contiguous segments (law L2),
 * base snapshots and a metadata {@link Ledger}. The {@link Journal} appends to the last segment.
 *
 * <p>{@code durable <= written} always holds (law L2). A segment is deleted only if a retention
 * limit is exceeded, a restart does not need the segment, and no {@link Pin} protects it (law L3).
 *
 * <p>This class owns the offsets and the lock for changing the set of files. The files are tracked
 * by {@link HeldSegments}, {@link HeldBases} and {@link ManifestFile}.
 *
 * <p>Threads: the offset getters, {@link #held}, {@link #pin} and {@link #segments} never block and
 * may be used by any thread. Methods that do I/O must not run on the executor.
 */
public final class SegmentedLog implements AutoCloseable {
  static final Logger LOGGER = LoggerFactory.getLogger(SegmentedLog.class);

  private final SegmentStore store;
  private final Ledger ledger;

  private final LongSupplier clockMillis;
  private final Recovery recovery;
  private final LedgerEvents ledgerEvents;
  private final FsyncTimes fsyncs;

  // Guards changes of manifest, segments and bases, and is held during their I/O, except for
  // retention's deletions. Never taken by the executor.
  private final ReentrantLock structure = new ReentrantLock();
  private final Condition changed = structure.newCondition();
  private final PendingDeletions deletions = new PendingDeletions();
  private final ManifestFile manifest;
  private final HeldSegments segments;
  private final HeldBases bases;
  private final BaseDrafts drafts;
  private final LogRetention retention;
  private final FileChecks checks;
  private final SegmentCompression compression;
  private volatile boolean closed;

  // Start offset of the newest segment that has been added to the manifest.
  private long listedUpTo;
  private @Nullable LogWriter writer;
  // Checksum of the open segment, saved for the next LogWriter. Stale while a writer is open.
  private int openCrc;

  // Immutable values that are replaced whole; read by any thread.
  private volatile LogOptions options;
  private volatile ReplicationHistory history;

  // Written by the journal's threads, read by all.
  private volatile long written;
  private volatile long durable;

  SegmentedLog(
      LogOptions options,
      SegmentStore store,
      Ledger ledger,
      StreamScanner scanner,
      LongSupplier clockMillis,
      RecoveredLog found) {
    this.fsyncs = new FsyncTimes(options.environment());
    this.options = options;
    this.store = store;
    this.ledger = ledger;

    this.clockMillis = clockMillis;
    this.ledgerEvents = new LedgerEvents(ledger, clockMillis, found.recovery().end());
    this.manifest = new ManifestFile(store, options.name(), found);
    this.bases =
        new HeldBases(
            store, ledger, clockMillis, options.environment(), manifest, deletions, found);
    this.segments =
        new HeldSegments(store, ledger, clockMillis, bases, deletions, found.segments());
    this.drafts = new BaseDrafts(this, segments);
    this.retention = new LogRetention(this, segments, bases);
    this.checks = new FileChecks(this, scanner, segments, bases);
    this.compression = new SegmentCompression(this, segments);
    this.history = found.recovery().history();
    this.recovery = found.recovery();
    this.openCrc = (int) found.openCrc().getValue();
    this.written = recovery.end();
    this.durable = recovery.end();
    this.listedUpTo = segments.open().start();
  }

  /**
   * Opens and recovers an AOF, creating it if necessary. Truncates a torn tail, finishes operations
   * interrupted by a crash, and reports both in {@link #recovery}.
   *
   * @param directory created if missing; its parent must exist
   * @param clockMillis wall clock
   * @param random for new replication IDs
   * @throws LogDamagedException on corruption that a crash cannot explain
   */
  public static SegmentedLog open(
      LogOptions options,
      RecoveryOptions terms,
      Path directory,
      StreamScanner scanner,
      LongSupplier clockMillis,
      RandomGenerator random)
      throws IOException {
    SegmentStore store = new FileSegmentStore(directory);
    Ledger.Source ledger = ChronicleLedger.in(options.environment(), store);
    return new LogRecovery(options, terms, store, ledger, scanner, clockMillis, random).open();
  }

  /** Whether this is an in-memory AOF that only serves replicas. Any thread. */
  public boolean isInMemory() {
    return store.isInMemory();
  }

  /** The AOF directory; meaningless for an in-memory AOF. Any thread. */
  public Path directory() {
    return store.directory();
  }

  /** The result of the recovery in {@link #open}. */
  public Recovery recovery() {
    return recovery;
  }

  /** The current settings. Any thread. */
  public LogOptions options() {
    return options;
  }

  /** Updates the settings; the name must not change. Any thread. */
  public void configure(LogOptions changedOptions) {
    Check.that(changedOptions.name().equals(options.name()), "a log keeps its name");
    options = changedOptions;
  }

  /** The current and earlier replication IDs. Any thread. */
  public ReplicationHistory history() {
    return history;
  }

  /** The offset range that can be served from disk. Any thread. */
  public OffsetRange held() {
    // Read the end before the start, so that a concurrent deletion only shrinks the range.
    return segments.held(written);
  }

  /** Start offset of the open segment, used by the executor to decide when to roll. Any thread. */
  public long openSegmentStart() {
    return segments.open().start();
  }

  /** Offset up to which the stream is written. Only replacing the AOF lowers it. Any thread. */
  public long writtenOffset() {
    return written;
  }

  /** Offset up to which the stream is fsynced. Only replacing the AOF lowers it. Any thread. */
  public long durableOffset() {
    return durable;
  }

  /** Fsync latency statistics. Any thread. */
  public FsyncTimes fsyncs() {
    return fsyncs;
  }

  /**
   * Returns the object through which replicas and other readers protect AOF files from deletion.
   * Any thread.
   */
  public LogRetention retention() {
    return retention;
  }

  /**
   * Whether a restart would load this AOF. An AOF that starts after offset 0 is loadable only once
   * it has a base snapshot.
   */
  public boolean isRecoverable() {
    return manifest.isListed();
  }

  /** Whether the AOF reaches back to a dataset that is known to have been empty. Any thread. */
  public boolean startsEmpty() {
    return segments.startsEmpty();
  }

  /** The oldest offset that the files can restore, or -1. Does not allocate. Any thread. */
  public long oldestRestorableOffset() {
    return segments.oldestRestorableOffset();
  }

  /** The checker for missing and corrupt files. Any thread. */
  public FileChecks checks() {
    return checks;
  }

  /** The guard that makes stock Redis refuse this AOF instead of loading wrong data. Any thread. */
  public StockBarrier stockBarrier() {
    return manifest.barrier();
  }

  /** The compressor for older segments. Any thread. */
  public SegmentCompression compression() {
    return compression;
  }

  /** The segments, oldest first. Any thread. */
  public List<SegmentInfo> segments() {
    long end = written;
    return Arrays.stream(segments.all()).map(s -> s.info(end)).toList();
  }

  /** The base snapshots, newest first. Any thread. */
  public List<BaseInfo> bases() {
    return bases.all();
  }

  /**
   * Protects the AOF from {@code offset} on against deletion until the returned {@link Pin} is
   * closed (laws L3, L4). Lock-free; any thread.
   *
   * @return null if the offset has been deleted
   */
  public @Nullable Pin pin(long offset) {
    return segments.pin(Pin.Holder.SERVER, offset);
  }

  /** Like {@link #pin}, for an external reader. The pin is revoked when disk space runs low. */
  public @Nullable Pin pinForReader(long offset) {
    return segments.pin(Pin.Holder.READER, offset);
  }

  /** Whether an open {@link Pin} protects any part of the AOF from deletion. */
  public boolean isPinned() {
    return segments.isPinned();
  }

  /**
   * Opens the AOF for reading at {@code offset}. Returns null if the AOF no longer contains that
   * offset. The segment that is still being written is not verified, so that frequent short reads
   * stay cheap.
   */
  public @Nullable SegmentSource openTransfer(long offset) {
    return SegmentSource.open(this, segments, offset, SendCheck.Scope.COMPLETE_FILES);
  }

  /**
   * Opens the AOF for a replica, verifying every segment before it is sent (law L8). The offset may
   * exceed the written offset.
   */
  public @Nullable SegmentSource openForReplica(long offset) {
    return SegmentSource.open(this, segments, offset, SendCheck.Scope.ALL_FILES);
  }

  /** Returns the factory for writing new base snapshots. */
  public BaseDrafts drafts() {
    return drafts;
  }

  /**
   * Verifies a base snapshot (law L8) and opens it for sending. The handle stays readable if the
   * file is later deleted.
   */
  public SegmentFile openBase(BaseInfo base) throws IOException {
    checks.requireIntact(base);
    return store.openToRead(new BaseName(base.offset()).fileName());
  }

  /** Gives access to past resyncs, and to the times at which offsets were written. */
  public LedgerEvents ledgerEvents() {
    return ledgerEvents;
  }

  /**
   * Replaces the AOF with a new one whose base snapshot is {@code draft}. The AOF's offset changes
   * only here, once the snapshot is complete (law L5). The journal must be stopped and no {@link
   * Pin} may be open. See {@link LogStart} for crash safety.
   *
   * @param newHistory the replication IDs of the dataset
   */
  public void restart(BaseDraft draft, ReplicationHistory newHistory) throws IOException {
    replace(before -> {
      draft.finish();
      retention.idsBeganAt(0);
      return LogStart.replaceAll(options, store, ledger, clockMillis, draft, newHistory);
    });
  }

  /** Switches to a replacement AOF. The journal must be stopped and no {@link Pin} may be open. */
  void replace(AofFactory next) throws IOException {
    deletions.runExclusively(() -> replaceFiles(next));
  }

  private void replaceFiles(AofFactory next) throws IOException {
    structure.lock();
    try {
      Check.that(writer == null, "the journal is still at work");
      Check.that(!isPinned(), "the log is still pinned");
      // The next AOF may reuse the name of a file that is still to be deleted.
      deletions.finish();
      RecoveredLog found = next.of(segments.all());
      manifest.replace(found);
      segments.replace(found.segments());
      bases.replace(found);
      recordPageCache();
      history = found.recovery().history();
      openCrc = (int) found.openCrc().getValue();
      written = found.recovery().end();
      durable = written;
      listedUpTo = segments.open().start();
      segments.resetFirstHeld();
    } finally {
      structure.unlock();
    }
  }

  /** Records a change of replication ID at {@code offset}. Journal thread. */
  void changeHistory(long offset, ReplicationHistory newHistory, JournalHealth health)
      throws IOException {
    LedgerRecord change = new LedgerRecord.HistoryChanged(offset, nowMillis(), newHistory);
    // Twice, because a corrupt last record cannot be told from one that a crash has torn.
    ledger.append(change);
    ledger.append(change);
    // Fsync the new replication ID before the next write. Otherwise, after a crash, that write
    // could appear to belong to the old ID. This is unsafe, because a server started from a copy of
    // this AOF may have written different data under the old ID (law L5).
    health.runWithRetry(ledger::sync);
    history = newHistory;
  }

  /** Opens the writer; only one may be open at a time. Journal thread. */
  LogWriter openWriter(LogSyncer.RewriteSource rewriteSource) throws IOException {
    structure.lock();
    try {
      Check.that(writer == null && !closed, "a log has one journal");
      LogWriter opened = new LogWriter(this, segments.open(), openCrc, rewriteSource);
      writer = opened;
      return opened;
    } finally {
      structure.unlock();
    }
  }

  /**
   * Records that the journal has closed its writer, and wakes the threads that wait for a new
   * segment.
   */
  void writerClosed() {
    structure.lock();
    try {
      if (writer != null) {
        openCrc = writer.writtenCrc();
      }
      writer = null;
      changed.signalAll();
    } finally {
      structure.unlock();
    }
  }

  void publishWritten(long offset) {
    written = offset;
  }

  void publishDurable(long offset) {
    Check.that(offset <= written, "durable past written: found %d, expected %d", offset, written);
    durable = offset;
  }

  /**
   * Makes a new open segment visible to readers. The file must already exist. Called by the journal
   * thread, without the lock.
   */
  void addSegment(Segment segment) {
    Check.that(
        segment.start() == written,
        "a gap before a segment: found %d, expected %d",
        segment.start(),
        written);
    segments.add(segment);
  }

  /** Adds new segments to the manifest. All but the last must be durable. */
  void addToManifest(List<SegmentName> added) throws IOException {
    structure.lock();
    try {
      manifest.addSegments(added);
      listedUpTo = added.getLast().startOffset();
      changed.signalAll();
    } finally {
      structure.unlock();
    }
  }

  /**
   * Installs a finished snapshot as the AOF's base. See {@link HeldBases#adopt} for crash safety.
   */
  void adopt(BaseDraft draft) throws IOException {
    structure.lock();
    try {
      awaitSegmentAt(draft.offset());
      bases.adopt(draft, listedSegments());
      segments.retireBases(written, options);
    } finally {
      structure.unlock();
    }
    retire();
  }

  /** Lets the next start tell a crash of the process from one of the machine. */
  void recordPageCache() {
    String id = store.pageCacheId();
    if (!id.isEmpty()) {
      ledger.append(new LedgerRecord.PageCache(nowMillis(), id));
    }
  }

  /** Runs the startup steps that were deferred because the disk was full. */
  void finishStart() throws IOException {
    if (!manifest.hasLateSteps()) {
      return;
    }
    structure.lock();
    try {
      manifest.finishLateSteps();
    } finally {
      structure.unlock();
    }
  }

  private Segment[] listedSegments() {
    return Arrays.stream(segments.all())
        .filter(s -> s.start() <= listedUpTo)
        .toArray(Segment[]::new);
  }

  private void awaitSegmentAt(long offset) throws IOException {
    while (Arrays.stream(listedSegments()).noneMatch(s -> s.start() == offset)) {
      if (closed || writer == null || offset < segments.all()[0].start()) {
        throw new IOException(
            "no segment starts at offset " + offset + ", and none will be created");
      }
      try {
        environment().await(changed, TimeUnit.SECONDS.toNanos(1));
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new java.io.InterruptedIOException("interrupted while waiting for a segment");
      }
    }
  }

  /** Applies retention, and returns once the files are deleted. Not for a thread of the journal. */
  void retire() throws IOException {
    newRetentionPass().complete();
  }

  RetentionPass newRetentionPass() {
    return newRetentionPass(0);
  }

  RetentionPass newRetentionPass(long wantedBytes) {
    return new RetentionPass(this, segments, deletions, wantedBytes);
  }

  /**
   * Runs a step under the lock that guards the set of files. If the AOF is closed, skips the step
   * and returns false.
   */
  boolean runLocked(DiskStep step) throws IOException {
    structure.lock();
    try {
      if (!closed) {
        step.run();
      }
      return !closed;
    } finally {
      structure.unlock();
    }
  }

  /** Runs a step once retention's pending deletions are done, and before it begins another. */
  void afterDeletions(DiskStep step) throws IOException {
    deletions.runExclusively(() -> {
      deletions.finish();
      step.run();
    });
  }

  HeldSegments heldSegments() {
    return segments;
  }

  void restoreManifest() throws IOException {
    runLocked(manifest::restore);
  }

  /** The segment that contains the offset; null if it has been deleted. */
  @Nullable Segment segmentAt(long offset) {
    return segments.find(offset);
  }

  /**
   * Returns the segment that contains the offset. The caller must hold a {@link Pin} on that
   * offset.
   */
  Segment requireSegmentAt(long offset) {
    return Check.present(segments.find(offset), "the segment of a pinned offset");
  }

  List<Base> baseFiles() {
    return bases.files();
  }

  boolean isClosed() {
    return closed;
  }

  SegmentStore store() {
    return store;
  }

  Ledger ledger() {
    return ledger;
  }

  long nowMillis() {
    return clockMillis.getAsLong();
  }

  /** Closes the ledger. The journal must have stopped. */
  @Override
  public void close() throws IOException {
    // Another AOF may take over the directory and its names, so no deletion may still be running.
    deletions.runExclusively(this::closeFiles);
  }

  private void closeFiles() throws IOException {
    structure.lock();
    try {
      Check.that(writer == null, "the journal is still at work");
      if (!closed) {
        closed = true;
        changed.signalAll();
        ledger.close();
        store.delete(CompressionJob.TEMPORARY);
        store.delete(SegmentImport.TEMPORARY);
        store.close();
      }
    } finally {
      structure.unlock();
    }
  }

  public Environment environment() {
    return options.environment();
  }
}
