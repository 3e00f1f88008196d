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
import dev.millrace.aof.retention.BaseClaims;
import dev.millrace.aof.retention.Claim;
import dev.millrace.aof.retention.Headroom;
import dev.millrace.aof.retention.Pin;
import dev.millrace.aof.retention.RetentionLimit;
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
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The replication stream on disk: segments in order of offset, each ending where the next begins
 * (L2), the last one open and written by the {@link Journal}; the bases; and the ledger beside
 * them.
 *
 * <p>Always {@code durable <= written} (L2). A segment goes only when no restart needs it, a
 * retention limit asks for it, and no pin is in force on it (L3).
 *
 * <p>This class owns the offsets and the lock under which the log's structure changes. The
 * structure itself is in {@link HeldSegments}, {@link HeldBases} and {@link ManifestFile}.
 *
 * <p>Threads: offsets, {@link #held}, {@link #pin} and {@link #segments} never block and may be
 * used by any thread, the executor included. Everything else does I/O and is for other threads.
 */
public final class SegmentedLog implements AutoCloseable {
  static final Logger LOGGER = LoggerFactory.getLogger(SegmentedLog.class);

  private final SegmentStore store;
  private final Ledger ledger;

  private final LongSupplier clockMillis;
  private final Recovery recovery;
  private final LogNotes notes;
  private final FsyncTimes fsyncs;

  // Guards changes of manifest, segments and bases, and is held during their I/O. Never taken by
  // the executor.
  private final ReentrantLock structure = new ReentrantLock();
  private final Condition changed = structure.newCondition();
  private final ManifestFile manifest;
  private final HeldSegments segments;
  private final HeldBases bases;
  private final BaseDrafts drafts;
  private final FileChecks checks;
  private final SegmentCompression compression;
  private volatile boolean closed;

  // The start of the newest segment that is not provisional.
  private long listedUpTo;
  private @Nullable LogWriter writer;
  // Over what the open segment holds, while it has no writer.
  private int openCrc;

  // Replaced whole, by whoever holds the lock; read by all.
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
    this.notes = new LogNotes(ledger, clockMillis, found.recovery().end());
    this.manifest = new ManifestFile(store, options.name(), found);
    this.bases = new HeldBases(store, ledger, clockMillis, manifest, found.bases());
    this.segments = new HeldSegments(store, ledger, clockMillis, bases, found.segments());
    this.drafts = new BaseDrafts(this, segments);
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
   * Opens the log of a server that recovers from it, creating it when there is none. Cuts a torn
   * tail, finishes whatever a crash interrupted, and reports both in {@link #recovery}.
   *
   * @param directory created when missing; its parent must exist
   * @param clockMillis wall clock
   * @param random for new replication IDs
   * @throws LogDamagedException when there is damage that no crash can cause
   */
  public static SegmentedLog open(
      LogOptions options,
      RecoveryTerms terms,
      Path directory,
      StreamScanner scanner,
      LongSupplier clockMillis,
      RandomGenerator random)
      throws IOException {
    SegmentStore store = new FileSegmentStore(directory);
    Ledger.Source ledger = ChronicleLedger.in(options.environment(), store);
    return new LogRecovery(options, terms, store, ledger, scanner, clockMillis, random).open();
  }

  /** Whether it is kept in memory, for replicas alone. Any thread. */
  public boolean isInMemory() {
    return store.isInMemory();
  }

  /** Where its files are, unless it is kept in memory. Any thread. */
  public Path directory() {
    return store.directory();
  }

  /** What {@link #open} found. */
  public Recovery recovery() {
    return recovery;
  }

  /** The settings in force. Any thread. */
  public LogOptions options() {
    return options;
  }

  /** Changes the settings; the name stays. Any thread. */
  public void configure(LogOptions changedOptions) {
    Check.that(changedOptions.name().equals(options.name()), "a log keeps its name");
    options = changedOptions;
  }

  /** The IDs the stream goes under. Any thread. */
  public ReplicationHistory history() {
    return history;
  }

  /** What is on disk and may be served. Any thread. */
  public OffsetRange held() {
    // End before start: a segment let go in between only makes the range smaller.
    return segments.held(written);
  }

  /**
   * Where the open segment begins; the executor rolls when it has grown long enough. Any thread.
   */
  public long openSegmentStart() {
    return segments.open().start();
  }

  /** Offset up to which the stream is in files, readable by anyone. Never decreases. Any thread. */
  public long writtenOffset() {
    return written;
  }

  /** Offset up to which the stream was forced to the disk. Never decreases. Any thread. */
  public long durableOffset() {
    return durable;
  }

  /** How long its fsyncs take. Any thread. */
  public FsyncTimes fsyncs() {
    return fsyncs;
  }

  /**
   * How much room the volume had for this log at the last look, what is kept for replicas alone
   * counted as room. Any thread.
   */
  public long roomBytes() {
    return segments.roomBytes();
  }

  /** About how many stored bytes are kept for replicas, by all limits now. Any thread. */
  public long retentionBytes() {
    return segments.retentionBytes(written, options);
  }

  /** The limit that deleted a segment last; the size if none has since the start. Any thread. */
  public RetentionLimit lastLimit() {
    return segments.lastLimit();
  }

  /**
   * How far {@code offset} is from being deleted, in a stream that ends at {@code end}. Any thread.
   *
   * @return null when it is not on disk
   */
  public @Nullable Headroom headroom(long offset, long end) {
    return segments.headroom(offset, end, options);
  }

  /** The same for the offset of a claim, while it is claimed. */
  public @Nullable Headroom headroom(Claim claim, long end) {
    return segments.headroom(claim, end, options);
  }

  /** Whether a restart recovers from it: not before its first base, when it began beyond 0. */
  public boolean isRecoverable() {
    return manifest.isListed();
  }

  /** What finds missing and corrupt files. Any thread. */
  public FileChecks checks() {
    return checks;
  }

  /** What keeps a stock server from loading wrong data. Any thread. */
  public StockBarrier stockBarrier() {
    return manifest.barrier();
  }

  /** What compresses older segments. Any thread. */
  public SegmentCompression compression() {
    return compression;
  }

  /** The segments, oldest first. Any thread. */
  public List<SegmentInfo> segments() {
    long end = written;
    return Arrays.stream(segments.all()).map(s -> s.info(end)).toList();
  }

  /** The bases, newest first. Any thread. */
  public List<BaseInfo> bases() {
    return bases.all();
  }

  /**
   * Keeps the log from {@code offset} on until the pin is closed (L3, L4). Lock-free; any thread.
   *
   * @return null when the log does not reach back that far any more
   */
  public @Nullable Pin pin(long offset) {
    return segments.pin(Pin.Holder.SERVER, offset);
  }

  /** The same for a reader outside the server, whose pin is revoked when the volume needs space. */
  public @Nullable Pin pinForReader(long offset) {
    return segments.pin(Pin.Holder.READER, offset);
  }

  /**
   * Keeps the AOF from {@code offset} on for the change stream, beyond the retention size and time
   * but within the free-space limit. Any thread.
   *
   * @param offset {@link Long#MAX_VALUE} when no reader needs it any more
   */
  public void keepFor(long offset) {
    segments.keepFor(offset);
  }

  /** The same for replicas; replaces all earlier claims. Any thread. */
  public void claim(List<Claim> claims) {
    segments.claim(claims);
  }

  /** The same for the bases that replicas are receiving. Any thread. */
  public BaseClaims baseClaims() {
    return bases.claims();
  }

  /** Whether somebody holds a part of the log. */
  public boolean isPinned() {
    return segments.isPinned();
  }

  /**
   * Opens the log for frequent short reads from {@code offset} on; null if that is no longer held.
   * Only sealed segments are verified.
   */
  public @Nullable SegmentSource openTransfer(long offset) {
    return SegmentSource.open(
        this, segments, offset, s -> checks.requireIntact(s, false, read -> {}));
  }

  /**
   * The same for a replica, which is sent no segment unverified (L8). The offset may be beyond what
   * is written.
   *
   * @param verifyingPace called with the size of each piece that is verified, and may wait
   */
  public @Nullable SegmentSource openTransfer(long offset, LongConsumer verifyingPace) {
    return SegmentSource.open(
        this, segments, offset, s -> checks.requireIntact(s, true, verifyingPace));
  }

  /** Begins new bases. */
  public BaseDrafts drafts() {
    return drafts;
  }

  /** Opens a base for sending, unless it is bad (L8). It stays readable when it is retired. */
  public SegmentFile openBase(BaseInfo base) throws IOException {
    checks.requireIntact(base);
    return store.openToRead(new BaseName(base.offset()).fileName());
  }

  /** What its ledger knows of resyncs and times. */
  public LogNotes notes() {
    return notes;
  }

  /**
   * Replaces the whole log by one that begins with {@code draft} (L5: the dataset is complete, and
   * only now is its offset adopted). No journal may be at work and nothing may be pinned. Crash
   * steps: see {@link LogStart}.
   *
   * @param newHistory the history of the dataset
   */
  public void restart(BaseDraft draft, ReplicationHistory newHistory) throws IOException {
    replace(before -> {
      draft.finish();
      return LogStart.replaceAll(options, store, ledger, clockMillis, draft, newHistory);
    });
  }

  /** Goes on with another log. No journal may be at work and nothing may be pinned. */
  void replace(NextLog next) throws IOException {
    structure.lock();
    try {
      Check.that(writer == null, "the journal is still at work");
      Check.that(!isPinned(), "the log is still pinned");
      RecoveredLog found = next.of(segments.all());
      manifest.replace(found);
      segments.replace(found.segments());
      bases.replace(found.bases());
      history = found.recovery().history();
      openCrc = (int) found.openCrc().getValue();
      written = found.recovery().end();
      durable = written;
      listedUpTo = segments.open().start();
      segments.holdAll();
    } finally {
      structure.unlock();
    }
  }

  /** Changes the stream's IDs from {@code offset} on. Journal thread. */
  void changeHistory(long offset, ReplicationHistory newHistory) throws IOException {
    ledger.append(new LedgerRecord.HistoryChanged(offset, nowMillis(), newHistory));
    // L5: another copy of this log may go on under the ID that ends here.
    ledger.sync();
    history = newHistory;
  }

  /** The writer, of which there is one at a time. Journal thread. */
  LogWriter openWriter(LogSyncer.Original original) throws IOException {
    structure.lock();
    try {
      Check.that(writer == null && !closed, "a log has one journal");
      LogWriter opened = new LogWriter(this, segments.open(), openCrc, original);
      writer = opened;
      return opened;
    } finally {
      structure.unlock();
    }
  }

  /** The journal let go of its writer; nobody shall wait for it. */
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

  /** Adds a new open segment, whose file exists, for readers. Takes no lock. Journal thread. */
  void begin(Segment segment) {
    Check.that(
        segment.start() == written,
        "a gap before a segment: found %d, expected %d",
        segment.start(),
        written);
    segments.add(segment);
  }

  /** Lists segments that were begun in the manifest; all before the last are durable. */
  void list(List<SegmentName> begun) throws IOException {
    structure.lock();
    try {
      manifest.addSegments(begun);
      listedUpTo = begun.getLast().startOffset();
      changed.signalAll();
    } finally {
      structure.unlock();
    }
  }

  /** Makes a finished draft the base. Crash steps: see {@link HeldBases#adopt}. */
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

  /** Brings to the disk what had no room there when the log was opened. */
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

  /** Deletes the oldest files that retention lets go; returns whether there were any. */
  boolean retire() throws IOException {
    structure.lock();
    try {
      return segments.retire(() -> written, () -> options, drafts.reservedBytes());
    } finally {
      structure.unlock();
    }
  }

  /** Runs a step while no file is added or deleted, unless the log is closed: then false. */
  boolean whileUnchanged(DiskStep step) throws IOException {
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

  void restoreManifest() throws IOException {
    whileUnchanged(manifest::restore);
  }

  /** The segment that contains the offset; null if it has been deleted. */
  @Nullable Segment segmentAt(long offset) {
    return segments.find(offset);
  }

  /** The same for an offset that the server has pinned. */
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
    structure.lock();
    try {
      Check.that(writer == null, "the journal is still at work");
      if (!closed) {
        closed = true;
        changed.signalAll();
        ledger.close();
        store.delete(Conversion.TEMPORARY);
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
