package dev.millrace.aof;

import dev.millrace.aof.append.DurableListener;
import dev.millrace.aof.append.FailureListener;
import dev.millrace.aof.append.Journal;
import dev.millrace.aof.base.BaseDraft;
import dev.millrace.aof.base.BaseDrafts;
import dev.millrace.aof.check.FileChecks;
import dev.millrace.aof.check.SendCheck;
import dev.millrace.aof.compression.SegmentCompression;
import dev.millrace.aof.core.BaseInfo;
import dev.millrace.aof.core.Catalog;
import dev.millrace.aof.core.FinishedBase;
import dev.millrace.aof.core.FsyncTimes;
import dev.millrace.aof.core.LogOptions;
import dev.millrace.aof.core.Pin;
import dev.millrace.aof.core.Recovery;
import dev.millrace.aof.core.SegmentInfo;
import dev.millrace.aof.core.StockBarrier;
import dev.millrace.aof.fetch.SegmentExport;
import dev.millrace.aof.fetch.SegmentImport;
import dev.millrace.aof.fetch.SegmentOffer;
import dev.millrace.aof.files.DiskStep;
import dev.millrace.aof.files.FileSegmentStore;
import dev.millrace.aof.files.SegmentFile;
import dev.millrace.aof.files.SegmentStore;
import dev.millrace.aof.format.BaseName;
import dev.millrace.aof.format.StreamScanner;
import dev.millrace.aof.ledger.ChronicleLedger;
import dev.millrace.aof.ledger.Ledger;
import dev.millrace.aof.ledger.LedgerEvents;
import dev.millrace.aof.read.BoundaryScan;
import dev.millrace.aof.read.ReplayTarget;
import dev.millrace.aof.read.SegmentReplay;
import dev.millrace.aof.read.SegmentSource;
import dev.millrace.aof.retention.LogRetention;
import dev.millrace.aof.start.LogCut;
import dev.millrace.aof.start.LogGap;
import dev.millrace.aof.start.LogRecovery;
import dev.millrace.aof.start.LogStart;
import dev.millrace.aof.start.RecoveryOptions;
import dev.millrace.backlog.Backlog;
import dev.millrace.backlog.DivergencePoint;
import dev.millrace.backlog.Environment;
import dev.millrace.backlog.OffsetRange;
import dev.millrace.backlog.ReplicationHistory;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The AOF, which is the replication stream on disk. It consists of contiguous segments (law L2),
 * base snapshots and a metadata {@link Ledger}. This class joins the {@link Catalog} of those files
 * with the jobs that use it, and is the server's only way to either.
 *
 * <p>Threads: the offset getters, {@link #held}, {@link #pin} and {@link #segments} never block and
 * may be used by any thread. Methods that do I/O must not run on the executor.
 */
public final class SegmentedLog implements AutoCloseable {
  private final Catalog catalog;
  private final LogRetention retention;
  private final BaseDrafts drafts;
  private final FileChecks checks;
  private final SegmentCompression compression;

  SegmentedLog(Catalog catalog, StreamScanner scanner) {
    this.catalog = catalog;
    this.retention = new LogRetention(catalog);
    this.drafts = new BaseDrafts(catalog, retention);
    this.checks = new FileChecks(catalog, scanner);
    this.compression = new SegmentCompression(catalog, checks);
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
    return open(options, terms, store, ledger, scanner, clockMillis, random);
  }

  static SegmentedLog open(
      LogOptions options,
      RecoveryOptions terms,
      SegmentStore store,
      Ledger.Source ledgers,
      StreamScanner scanner,
      LongSupplier clockMillis,
      RandomGenerator random)
      throws IOException {
    return new LogRecovery(options, terms, store, ledgers, scanner, clockMillis, random)
        .open((catalog, idsBeganAt) -> {
          SegmentedLog log = new SegmentedLog(catalog, scanner);
          log.checks.readDoubts();
          log.retention.resume(idsBeganAt);
          return log;
        });
  }

  Catalog catalog() {
    return catalog;
  }

  /** Whether this is an in-memory AOF that only serves replicas. Any thread. */
  public boolean isInMemory() {
    return catalog.isInMemory();
  }

  /** The AOF directory; meaningless for an in-memory AOF. Any thread. */
  public Path directory() {
    return catalog.store().directory();
  }

  /** The result of the recovery in {@link #open}. */
  public Recovery recovery() {
    return catalog.recovery();
  }

  /** The current settings. Any thread. */
  public LogOptions options() {
    return catalog.options();
  }

  /** Updates the settings; the name must not change. Any thread. */
  public void configure(LogOptions changedOptions) {
    catalog.configure(changedOptions);
  }

  public Environment environment() {
    return catalog.environment();
  }

  /** The current and earlier replication IDs. Any thread. */
  public ReplicationHistory history() {
    return catalog.history();
  }

  /** The offset range that can be served from disk. Any thread. */
  public OffsetRange held() {
    return catalog.held();
  }

  /**
   * The parts of the stream that a replica has yet to fetch, oldest first. Nothing before the last
   * of them is {@link #held}. Any thread.
   */
  public List<OffsetRange> gaps() {
    return catalog.gaps();
  }

  /** The offset from which the AOF would be held without its {@link #gaps}. Any thread. */
  public long oldestOffset() {
    return catalog.oldestOffset();
  }

  /** Start offset of the open segment, used by the executor to decide when to roll. Any thread. */
  public long openSegmentStart() {
    return catalog.openSegment().start();
  }

  /** Offset up to which the stream is written. Only replacing the AOF lowers it. Any thread. */
  public long writtenOffset() {
    return catalog.writtenOffset();
  }

  /** Offset up to which the stream is fsynced. Only replacing the AOF lowers it. Any thread. */
  public long durableOffset() {
    return catalog.durableOffset();
  }

  /** Fsync latency statistics. Any thread. */
  public FsyncTimes fsyncs() {
    return catalog.fsyncs();
  }

  /**
   * Whether a restart would load this AOF. An AOF that starts after offset 0 is loadable only once
   * it has a base snapshot.
   */
  public boolean isRecoverable() {
    return catalog.isRecoverable();
  }

  /** Whether the AOF reaches back to a dataset that is known to have been empty. Any thread. */
  public boolean startsEmpty() {
    return catalog.startsEmpty();
  }

  /** The oldest offset that the files can restore, or -1. Does not allocate. Any thread. */
  public long oldestRestorableOffset() {
    return catalog.oldestRestorableOffset();
  }

  /** The guard that makes stock Redis refuse this AOF instead of loading wrong data. Any thread. */
  public StockBarrier stockBarrier() {
    return catalog.stockBarrier();
  }

  /** Gives access to past resyncs, and to the times at which offsets were written. */
  public LedgerEvents ledgerEvents() {
    return catalog.ledgerEvents();
  }

  /** The segments, oldest first. Any thread. */
  public List<SegmentInfo> segments() {
    return catalog.segmentInfos();
  }

  /** The base snapshots, newest first. Any thread. */
  public List<BaseInfo> bases() {
    return catalog.bases();
  }

  /**
   * Protects the AOF from {@code offset} on against deletion until the returned {@link Pin} is
   * closed (laws L3, L4). Lock-free; any thread.
   *
   * @return null if the offset has been deleted
   */
  public @Nullable Pin pin(long offset) {
    return catalog.pin(offset);
  }

  /** Like {@link #pin}, for an external reader. The pin is revoked when disk space runs low. */
  public @Nullable Pin pinForReader(long offset) {
    return catalog.pinForReader(offset);
  }

  /** Whether an open {@link Pin} protects any part of the AOF from deletion. */
  public boolean isPinned() {
    return catalog.pinnedFrom() != Long.MAX_VALUE;
  }

  /**
   * Returns the object through which replicas and other readers protect AOF files from deletion.
   * Any thread.
   */
  public LogRetention retention() {
    return retention;
  }

  /** The checker for missing and corrupt files. Any thread. */
  public FileChecks checks() {
    return checks;
  }

  /** The compressor for older segments. Any thread. */
  public SegmentCompression compression() {
    return compression;
  }

  /** Returns the factory for writing new base snapshots. */
  public BaseDrafts drafts() {
    return drafts;
  }

  /**
   * Creates a journal that appends at the AOF's end offset, which must be in the backlog. Register
   * the journal as a consumer of the stream ring; that consumer's thread becomes the journal
   * thread.
   *
   * @param durableListener called on any thread when the durable offset advances
   * @param nanoClock as {@link System#nanoTime}
   */
  public Journal newJournal(
      Backlog backlog,
      DurableListener durableListener,
      FailureListener failureListener,
      LongSupplier nanoClock)
      throws IOException {
    return new Journal(
        catalog,
        retention,
        backlog,
        durableListener,
        failureListener,
        nanoClock,
        environment().newWorker("journal-sync"),
        environment().newWorker("aof-retention"));
  }

  /**
   * Opens the AOF for reading at {@code offset}. Returns null if the AOF no longer contains that
   * offset. The segment that is still being written is not verified, so that frequent short reads
   * stay cheap.
   */
  public @Nullable SegmentSource openTransfer(long offset) {
    return SegmentSource.open(catalog, checks, offset, SendCheck.Scope.COMPLETE_FILES);
  }

  /**
   * Opens the AOF for a replica, verifying every segment before it is sent (law L8). The offset may
   * exceed the written offset.
   */
  public @Nullable SegmentSource openForReplica(long offset) {
    return SegmentSource.open(catalog, checks, offset, SendCheck.Scope.ALL_FILES);
  }

  /**
   * Verifies a base snapshot (law L8) and opens it for sending. The handle stays readable if the
   * file is later deleted.
   */
  public SegmentFile openBase(BaseInfo base) throws IOException {
    checks.requireIntact(base);
    return catalog.store().openToRead(new BaseName(base.offset()).fileName());
  }

  /** Replays the range {@code [from, to)}, which must begin at the start of a segment. */
  public void replay(long from, long to, ReplayTarget target) throws IOException {
    SegmentReplay.of(catalog, from, to, target);
  }

  /** Begins a search for the last boundary of a command at or before an offset that is pinned. */
  public BoundaryScan scanForBoundary(StreamScanner scanner, long offset) throws IOException {
    return new BoundaryScan(catalog, scanner, offset);
  }

  /** Runs {@link #scanForBoundary} to its end. */
  public long lastBoundary(StreamScanner scanner, long offset) throws IOException {
    return BoundaryScan.lastBoundary(catalog, scanner, offset);
  }

  /** The segment that leads up to {@code end}; null if the AOF cannot serve it. */
  public @Nullable SegmentOffer offerBefore(long end) {
    return SegmentExport.offerBefore(catalog, end);
  }

  /** Pins what {@link #offerBefore} describes, but nothing before {@code from}; null if none. */
  public @Nullable SegmentExport openExport(long from, long end) {
    return SegmentExport.open(catalog, checks, from, end);
  }

  /**
   * Begins to extend the AOF backwards, within the history that it has now.
   *
   * @param proceed called between steps; throws to cancel the import
   */
  public SegmentImport newImport(DiskStep proceed) {
    return new SegmentImport(catalog, retention, proceed);
  }

  /** Prepares a rollback to a boundary of a command, once the whole stream is written. */
  public LogCut prepareCut(DivergencePoint fork) throws IOException {
    return new LogCut(catalog, compression, checks, fork);
  }

  /**
   * Replaces the AOF with a new one whose base snapshot is {@code draft}. The AOF's offset changes
   * only here, once the snapshot is complete (law L5). The journal must be stopped and no {@link
   * Pin} may be open. See {@link LogStart} for crash safety.
   *
   * @param newHistory the replication IDs of the dataset
   */
  public void restart(BaseDraft draft, ReplicationHistory newHistory) throws IOException {
    catalog.replace(_ -> {
      FinishedBase base = draft.finish();
      retention.idsBeganAt(0);
      return LogStart.replaceAll(catalog, base, draft.isRenewal(), newHistory);
    });
    if (!draft.isRenewal()) {
      checks.forgetDoubtsFrom(0);
    }
  }

  /**
   * Continues the AOF at a later base of its own history, and leaves a gap before that ({@link
   * LogGap}). The journal must have ended its last segment and stopped.
   */
  public void continueAt(BaseDraft draft, ReplicationHistory history) throws IOException {
    catalog.extend(before -> LogGap.open(catalog, before, draft.finish(), history));
  }

  /** Closes the ledger. The journal must have stopped. */
  @Override
  public void close() throws IOException {
    catalog.close();
  }
}
