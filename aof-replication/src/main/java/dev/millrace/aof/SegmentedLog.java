package dev.millrace.aof;

import dev.millrace.backlog.OffsetRange;
import dev.millrace.backlog.ReplicationHistory;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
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
 * retention limit asks for it, and no pin refers to it (L3).
 *
 * <p>Threads: offsets, {@link #held}, {@link #pin} and {@link #segments} never block and may be
 * used by any thread, the executor included. Everything else does I/O and is for other threads.
 */
public final class SegmentedLog implements AutoCloseable {
  static final Logger LOGGER = LoggerFactory.getLogger(SegmentedLog.class);

  private final SegmentStore store;
  private final Ledger ledger;
  private final StreamScanner scanner;
  private final LongSupplier clockMillis;
  private final Recovery recovery;
  private final LogNotes notes;
  private final PinSet pins = new PinSet();

  // Guards changes of manifest, segments and bases, and is held during their I/O. Never taken by
  // the executor.
  private final ReentrantLock structure = new ReentrantLock();
  private final Condition changed = structure.newCondition();
  private Manifest manifest;
  private LateSteps late;
  // Set once; read by all.
  private volatile boolean listed;
  private boolean closed;
  private @Nullable LogWriter writer;
  // Over what the open segment holds, while it has no writer.
  private int openCrc;

  // Replaced whole, by whoever holds the lock; read by all.
  private volatile Segment[] segments;
  private volatile List<BaseInfo> bases;
  private volatile LogOptions options;
  private volatile ReplicationHistory history;
  private volatile long followedFrom = Long.MAX_VALUE;

  // Written by the journal thread, read by all.
  private volatile long written;
  private volatile long durable;
  // Written before a segment is deleted, see retire(); the room after it.
  private volatile long firstHeld;
  private volatile long roomBytes = Long.MAX_VALUE;
  private volatile @Nullable BaseDraft draft;

  SegmentedLog(
      LogOptions options,
      SegmentStore store,
      Ledger ledger,
      StreamScanner scanner,
      LongSupplier clockMillis,
      RecoveredLog found) {
    this.options = options;
    this.store = store;
    this.ledger = ledger;
    this.scanner = scanner;
    this.clockMillis = clockMillis;
    this.notes = new LogNotes(ledger, clockMillis);
    this.manifest = found.manifest();
    this.late = found.late();
    this.listed = found.listed();
    this.segments = found.segments().toArray(Segment[]::new);
    this.bases = found.bases();
    this.history = found.recovery().history();
    this.recovery = found.recovery();
    this.openCrc = (int) found.openCrc().getValue();
    this.written = recovery.end();
    this.durable = recovery.end();
    this.firstHeld = segments[0].start();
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
    return open(options, terms, store, ChronicleLedger.in(store), scanner, clockMillis, random);
  }

  /** The same over any store and ledger. */
  public static SegmentedLog open(
      LogOptions options,
      RecoveryTerms terms,
      SegmentStore store,
      Ledger.Source ledgers,
      StreamScanner scanner,
      LongSupplier clockMillis,
      RandomGenerator random)
      throws IOException {
    return new LogRecovery(options, terms, store, ledgers, scanner, clockMillis, random).open();
  }

  /** Whether it is kept in memory, for replicas alone. Any thread. */
  public boolean isInMemory() {
    return store.isInMemory();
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
    long end = written;
    long start = firstHeld;
    for (Segment segment : segments) {
      if (segment.isRotten()) {
        start = Math.max(start, segment.end(end));
      }
    }
    return new OffsetRange(Math.min(start, end), end);
  }

  /**
   * Where the open segment begins; the executor rolls when it has grown long enough. Any thread.
   */
  public long openSegmentStart() {
    Segment[] all = segments;
    return all[all.length - 1].start();
  }

  /** Offset up to which the stream is in files, readable by anyone. Never decreases. Any thread. */
  public long writtenOffset() {
    return written;
  }

  /** Offset up to which the stream was forced to the disk. Never decreases. Any thread. */
  public long durableOffset() {
    return durable;
  }

  /**
   * How much room the volume had for this log at the last look, what is kept for replicas alone
   * counted as room. Any thread.
   */
  public long roomBytes() {
    return roomBytes;
  }

  /** Whether a restart recovers from it: not before its first base, when it began beyond 0. */
  public boolean isRecoverable() {
    return listed;
  }

  /** The segments, oldest first. Any thread. */
  public List<SegmentInfo> segments() {
    long end = written;
    return Arrays.stream(segments).map(s -> s.info(end)).toList();
  }

  /** The bases, newest first. Any thread. */
  public List<BaseInfo> bases() {
    return bases;
  }

  /**
   * Keeps the log from {@code offset} on until the pin is closed (L3, L4). Lock-free; any thread.
   *
   * @return null when the log does not reach back that far any more
   */
  public @Nullable Pin pin(long offset) {
    Pin pin = pins.add(offset);
    // After it was added: retire() first says what it wants to delete, then looks for pins, so one
    // of the two sees the other.
    if (offset < firstHeld) {
      pin.close();
      return null;
    }
    return pin;
  }

  /**
   * Asks that what is at or after {@code offset} be kept for somebody who follows the stream,
   * beyond the limits that are for replicas. It is no pin: where the volume has no room it goes all
   * the same. Any thread.
   *
   * @param offset {@link Long#MAX_VALUE} when nobody follows any more
   */
  public void keepFor(long offset) {
    followedFrom = offset;
  }

  /** Whether somebody holds a part of the log. */
  public boolean isPinned() {
    return pins.leastOffset() != Long.MAX_VALUE;
  }

  /** Opens the log for sending from {@code offset} on; null when that is not held (any more). */
  public @Nullable SegmentSource openTransfer(long offset) {
    return openTransfer(offset, read -> {});
  }

  /**
   * The same.
   *
   * @param verifyingPace told how many bytes were read, piece by piece, while a segment is shown to
   *     be whole before it is sent (L8); may wait, so that this takes no processor from others
   */
  public @Nullable SegmentSource openTransfer(long offset, LongConsumer verifyingPace) {
    Pin pin = pin(offset);
    if (pin == null) {
      return null;
    }
    if (!held().serves(offset)) {
      pin.close();
      return null;
    }
    return new SegmentSource(this, pin, offset, verifyingPace);
  }

  /**
   * Begins a base at {@code offset}, where a segment begins or soon will (the executor cut it with
   * a BASE_CUT event). The log is pinned there until the draft is adopted or closed.
   *
   * @param expectedBytes how long it may become; on a short volume the log leaves it that room
   */
  public BaseDraft newBase(long offset, long expectedBytes) throws IOException {
    Pin pin = Check.present(pin(offset), "the log at its base");
    BaseDraft begun = new BaseDraft(this, offset, pin, expectedBytes);
    draft = begun;
    return begun;
  }

  @Nullable BaseDraft lastDraft() {
    return draft;
  }

  /**
   * Begins the dataset that a replica receives in a full sync, for {@link #restart}. Nothing of the
   * log changes before that.
   *
   * @param offset where the master says the dataset stands
   */
  public BaseDraft newRestartBase(long offset) throws IOException {
    return new BaseDraft(this, offset, pins.add(Long.MAX_VALUE), 0);
  }

  /** Opens a base for sending; it stays readable when it is retired meanwhile. */
  public SegmentFile openBase(BaseInfo base) throws IOException {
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
      RecoveredLog found = next.of(segments);
      manifest = found.manifest();
      late = found.late();
      listed = true;
      segments = found.segments().toArray(Segment[]::new);
      bases = found.bases();
      history = found.recovery().history();
      openCrc = (int) found.openCrc().getValue();
      written = found.recovery().end();
      durable = written;
      firstHeld = segments[0].start();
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
  LogWriter openWriter() throws IOException {
    structure.lock();
    try {
      Check.that(writer == null && !closed, "a log has one journal");
      Segment[] all = segments;
      LogWriter opened = new LogWriter(this, all[all.length - 1], openCrc);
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
    Check.that(offset <= written, "durable past written", offset, written);
    durable = offset;
  }

  /** Lists a new open segment, whose file exists. Journal thread. */
  void begin(Segment segment) throws IOException {
    structure.lock();
    try {
      Check.that(segment.start() == written, "a gap before a segment", segment.start(), written);
      if (listed) {
        write(manifest.plus(segment.name()));
      }
      Segment[] all = Arrays.copyOf(segments, segments.length + 1);
      all[all.length - 1] = segment;
      segments = all;
      changed.signalAll();
    } finally {
      structure.unlock();
    }
    retire();
  }

  /**
   * Makes a finished draft the base.
   *
   * <pre>
   * 1. the draft is forced           crash: a leftover temporary file, removed at start
   * 2. unlearn one of that offset    crash: the old one stands; its length is not known any more
   * 3. rename, force the directory   crash: a base that the manifest does not list, removed at start
   * 4. replace the manifest          crash: the new base stands; the older one is retired at start
   * 5. note it in the ledger         crash: its length is not known, so not compared
   * 6. retire older bases, then segments
   * </pre>
   */
  void adopt(BaseDraft draft) throws IOException {
    BaseName name = new BaseName(draft.offset());
    structure.lock();
    try {
      awaitSegmentAt(draft.offset());
      if (bases.stream().anyMatch(b -> b.offset() == draft.offset())) {
        // It takes that one's name: what the ledger says of its length must not outlive it.
        ledger.append(new LedgerRecord.BaseRetired(draft.offset(), nowMillis()));
        ledger.sync();
      }
      store.rename(draft.temporaryName(), name.fileName());
      store.syncDirectory();
      Manifest with = LogFiles.manifestOf(manifest, name, segments);
      try {
        write(with);
      } catch (IOException e) {
        if (!name.equals(manifest.base())) {
          store.delete(name.fileName());
        }
        throw e;
      }
      if (!listed) {
        listed = true;
        store.delete(LogFiles.REPLICAS_ONLY);
      }
      ledger.append(
          new LedgerRecord.BaseAdopted(
              draft.offset(), draft.bytesWritten(), nowMillis(), draft.crc32c()));
      ledger.syncWhereThereIsRoom();
      retireBases(LogFiles.baseInfo(store, name, draft.bytesWritten()));
    } finally {
      structure.unlock();
    }
    retire();
  }

  /** Brings to the disk what had no room there when the log was opened. */
  void finishStart() throws IOException {
    structure.lock();
    try {
      late.finish();
    } finally {
      structure.unlock();
    }
  }

  private void write(Manifest with) throws IOException {
    // One may be an older manifest.
    late.finish();
    with.write(store, options.name());
    manifest = with;
  }

  private void awaitSegmentAt(long offset) throws IOException {
    while (Arrays.stream(segments).noneMatch(s -> s.start() == offset)) {
      if (closed || writer == null || offset < segments[0].start()) {
        throw new IOException("no segment starts at offset " + offset + ", and none will be created");
      }
      try {
        var _ = changed.await(1, TimeUnit.SECONDS);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new java.io.InterruptedIOException("interrupted while waiting for a segment");
      }
    }
  }

  private void retireBases(BaseInfo newest) throws IOException {
    List<BaseInfo> all = new ArrayList<>(bases);
    all.removeIf(b -> b.offset() == newest.offset());
    all.add(newest);
    all.sort(Comparator.comparingLong(BaseInfo::offset).reversed());
    bases = List.copyOf(all);
    while (bases.size() > options.basesKept()) {
      deleteOldestBase();
    }
  }

  private long deleteOldestBase() throws IOException {
    BaseInfo oldest = bases.getLast();
    bases = List.copyOf(bases.subList(0, bases.size() - 1));
    store.delete(new BaseName(oldest.offset()).fileName());
    ledger.append(new LedgerRecord.BaseRetired(oldest.offset(), nowMillis()));
    return oldest.bytes();
  }

  /** Deletes the oldest segments that nothing needs and a retention limit lets go. Not executor. */
  void retire() throws IOException {
    structure.lock();
    try {
      // Not asked again after each: some file systems give room back only a while later.
      // Half of no limit, for what goes is added.
      long free = Math.min(store.usableBytes(), Long.MAX_VALUE >> 1);
      if (isInMemory()) {
        forgetBases();
      }
      while (true) {
        Segment[] all = segments;
        String reason =
            isInMemory()
                ? Retention.reasonToForget(all, written, nowMillis())
                : Retention.reasonToRetire(
                    all, bases, written, followedFrom, free, options, nowMillis());
        if (reason == null) {
          break;
        }
        Segment oldest = all[0];
        long end = oldest.end(written);
        if (!isInMemory() && end > bases.getLast().offset()) {
          free += deleteOldestBase();
          continue;
        }
        firstHeld = end;
        if (pins.leastOffset() < end && !(isInMemory() && Retention.isTooMuch(end, written))) {
          firstHeld = oldest.start();
          break;
        }
        // Crash: it is gone or it is there again; in front of the first listed one both are good.
        segments = Arrays.copyOfRange(all, 1, all.length);
        ledger.append(new LedgerRecord.Retired(oldest.start(), end, nowMillis(), reason));
        store.delete(oldest.name().fileName());
        free += end - oldest.start();
      }
      roomBytes = free + Retention.bytesForReplicas(segments, bases);
    } finally {
      structure.unlock();
    }
  }

  /**
   * A base in memory goes with the last replica that is sent it. Nobody begins to read one later:
   * whoever needs one has held the log there since before it was written.
   */
  private void forgetBases() throws IOException {
    long needed = pins.leastOffset();
    for (BaseInfo base : bases) {
      if (base.offset() < needed) {
        store.delete(new BaseName(base.offset()).fileName());
      }
    }
    bases = bases.stream().filter(b -> b.offset() >= needed).toList();
  }

  Segment segmentAt(long offset) {
    Segment[] all = segments;
    for (int i = all.length - 1; i >= 0; i--) {
      if (all[i].start() <= offset) {
        return all[i];
      }
    }
    throw new IllegalStateException("offset " + offset + " is before the log");
  }

  void requireVerified(Segment segment, LongConsumer pace) throws IOException {
    segment.requireVerified(store, scanner, ledger, pace);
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
        store.close();
      }
    } finally {
      structure.unlock();
    }
  }
}
