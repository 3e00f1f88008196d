package dev.millrace.aof.core;

import dev.millrace.aof.directory.TemporaryNames;
import dev.millrace.aof.files.DiskStep;
import dev.millrace.aof.files.SegmentStore;
import dev.millrace.aof.ledger.Ledger;
import dev.millrace.aof.ledger.LedgerEvents;
import dev.millrace.aof.ledger.LedgerRecord;
import dev.millrace.backlog.Check;
import dev.millrace.backlog.Environment;
import dev.millrace.backlog.OffsetRange;
import dev.millrace.backlog.ReplicationHistory;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Says which files an open AOF consists of, and owns the lock for changing them. Anyone may read
 * and pin. There are three ways to change: the one writer's {@link Tail}, an {@link Edit}, and
 * {@link #replace}.
 *
 * <p>Threads: the getters and the pins never block, and may be used by any thread. Methods that do
 * I/O must not run on the executor.
 */
public final class Catalog implements AutoCloseable {
  private final SegmentStore store;
  private final Ledger ledger;
  private final LongSupplier clockMillis;
  private final Recovery recovery;
  private final LedgerEvents ledgerEvents;
  private final FsyncTimes fsyncs;

  // Guards changes of manifest, segments and bases, and is held during their I/O, except for
  // retention's deletions. Never taken by the executor.
  private final ReentrantLock structure = new ReentrantLock();
  private final PendingDeletions deletions = new PendingDeletions();
  private final ManifestFile manifest;
  private final HeldSegments segments;
  private final HeldBases bases;
  private final Tail tail;
  private final Edit edit;

  private volatile LogOptions options;
  private volatile SpaceReservation reservation = SpaceReservation.NONE;
  private volatile boolean closed;

  /** Takes over the files that a start has found, and their ledger. */
  public Catalog(
      LogOptions options,
      SegmentStore store,
      Ledger ledger,
      LongSupplier clockMillis,
      RecoveredLog found) {
    this.options = options;
    this.store = store;
    this.ledger = ledger;
    this.clockMillis = clockMillis;
    this.recovery = found.recovery();
    this.ledgerEvents = new LedgerEvents(ledger, clockMillis, recovery.end());
    this.fsyncs = new FsyncTimes(options.environment());
    this.manifest = new ManifestFile(store, options.name(), found);
    this.bases =
        new HeldBases(
            store, ledger, clockMillis, options.environment(), manifest, deletions, found);
    this.segments = new HeldSegments(found.segments());
    bases.follow(segments.former());
    this.tail = new Tail(this, structure, segments, manifest, found);
    this.edit = new Edit(this, segments, bases, tail, deletions);
  }

  public SegmentStore store() {
    return store;
  }

  public Ledger ledger() {
    return ledger;
  }

  public long nowMillis() {
    return clockMillis.getAsLong();
  }

  public Environment environment() {
    return options.environment();
  }

  /** Gives access to past resyncs, and to the times at which offsets were written. */
  public LedgerEvents ledgerEvents() {
    return ledgerEvents;
  }

  /** Fsync latency statistics. */
  public FsyncTimes fsyncs() {
    return fsyncs;
  }

  /** Whether this is an in-memory AOF that only serves replicas. */
  public boolean isInMemory() {
    return store.isInMemory();
  }

  /** What the start has found. */
  public Recovery recovery() {
    return recovery;
  }

  /** The current settings. */
  public LogOptions options() {
    return options;
  }

  /** Updates the settings; the name must not change. */
  public void configure(LogOptions changedOptions) {
    Check.that(changedOptions.name().equals(options.name()), "a log keeps its name");
    options = changedOptions;
  }

  public boolean isClosed() {
    return closed;
  }

  /**
   * Whether a restart would load this AOF. An AOF that starts after offset 0 is loadable only once
   * it has a base snapshot.
   */
  public boolean isRecoverable() {
    return manifest.isListed();
  }

  /** The guard that makes stock Redis refuse this AOF instead of loading wrong data. */
  public StockBarrier stockBarrier() {
    return manifest.barrier();
  }

  /** The current and earlier replication IDs. */
  public ReplicationHistory history() {
    return tail.history();
  }

  /** Offset up to which the stream is written. Only replacing the AOF lowers it. */
  public long writtenOffset() {
    return tail.written();
  }

  /** Offset up to which the stream is fsynced. Only replacing the AOF lowers it. */
  public long durableOffset() {
    return tail.durable();
  }

  /** The offset range that can be served from disk. */
  public OffsetRange held() {
    // Read the end before the start, so that a concurrent deletion only shrinks the range.
    return segments.held(tail.written());
  }

  /** The parts of the stream that a replica has yet to fetch, oldest first. */
  public List<OffsetRange> gaps() {
    List<Segment> former = segments.former();
    return former.isEmpty()
        ? List.of()
        : former.stream()
            .filter(Segment::isGap)
            .map(gap -> new OffsetRange(gap.start(), gap.end(0)))
            .toList();
  }

  /** The start of the oldest segment or gap. Does not allocate. */
  public long oldestOffset() {
    return segments.oldest().start();
  }

  /** The segments and gaps that precede {@link #segments}, oldest first. */
  public List<Segment> formerSegments() {
    return segments.former();
  }

  /** All that retention counts: {@link #formerSegments} and {@link #segments}. */
  public Segment[] storedSegments() {
    return segments.stored();
  }

  /**
   * The segments after the last gap, oldest first; never empty. The caller must not change the
   * array.
   */
  public Segment[] segments() {
    return segments.all();
  }

  /** Describes the segments, oldest first. */
  public List<SegmentInfo> segmentInfos() {
    long end = tail.written();
    List<SegmentInfo> infos = new ArrayList<>();
    for (Segment segment : segments.all()) {
      infos.add(segment.info(end));
    }
    return infos;
  }

  /** The segments with their sums, for searches by offset. */
  public SegmentIndex index() {
    return segments.index();
  }

  /** The last segment, which the journal appends to. */
  public Segment openSegment() {
    return segments.open();
  }

  /** The segment that contains the offset; null if it has been deleted. */
  public @Nullable Segment segmentAt(long offset) {
    return segments.find(offset);
  }

  /**
   * Returns the segment that contains the offset. The caller must hold a {@link Pin} on that
   * offset.
   */
  public Segment requireSegmentAt(long offset) {
    return Check.present(segments.find(offset), "the segment of a pinned offset");
  }

  /** The base snapshots after the last gap, newest first. */
  public List<BaseInfo> bases() {
    return bases.afterGaps();
  }

  /** All base snapshots, newest first. */
  public List<BaseInfo> storedBases() {
    return bases.all();
  }

  /** The same, with the state of their files. */
  public List<Base> baseFiles() {
    return bases.files();
  }

  /** Whether the AOF reaches back to a dataset that is known to have been empty. */
  public boolean startsEmpty() {
    return bases.beganEmpty() && segments.all()[0].start() == 0;
  }

  /** As {@link #startsEmpty}, but there may be gaps on the way. */
  public boolean storesEmptyStart() {
    return bases.beganEmpty() && oldestOffset() == 0;
  }

  /** The oldest offset that the files can restore, or -1. Does not allocate. */
  public long oldestRestorableOffset() {
    if (storesEmptyStart()) {
      return 0;
    }
    List<BaseInfo> all = bases.all();
    for (int i = all.size() - 1; i >= 0 && !store.isInMemory(); i--) {
      if (all.get(i).offset() >= oldestOffset()) {
        return all.get(i).offset();
      }
    }
    return -1;
  }

  /** The offset at which this AOF was created, or to which fetched segments have extended it. */
  public long beganAt() {
    return bases.beganAt();
  }

  /** The segments before this offset were fetched from another server. */
  public long fetchedUpTo() {
    return bases.fetchedUpTo();
  }

  /** How often {@link #replace} has run. */
  public long generation() {
    return segments.generation();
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

  /** Returns a {@link Pin} that protects no segment. */
  public Pin emptyPin() {
    return segments.emptyPin();
  }

  /** The lowest offset that is pinned; {@link Long#MAX_VALUE} if there is none. */
  public long pinnedFrom() {
    return segments.pinnedFrom();
  }

  /** Finds the segment at the offset, and keeps it from being compressed while it is read. */
  public @Nullable Segment addReader(long offset) {
    return segments.addReader(offset);
  }

  /** Replaces the reservation of disk space; there is one base in progress at a time. */
  public void reserve(SpaceReservation space) {
    reservation = space;
  }

  public SpaceReservation reservation() {
    return reservation;
  }

  /** Opens the writer; only one may be open at a time. Journal thread. */
  public <W extends Tail.Writer> W beginAppending(Tail.Opener<W> opener) throws IOException {
    return tail.begin(opener);
  }

  /** Records that the journal has closed its writer. */
  public void endAppending() {
    tail.end();
  }

  /** Runs a step under the lock. If the AOF is closed, skips the step and returns false. */
  public boolean edit(Edit.Step step) throws IOException {
    structure.lock();
    try {
      if (!closed) {
        step.run(edit);
      }
      return !closed;
    } finally {
      structure.unlock();
    }
  }

  /**
   * Like {@link #edit}, and then deletes the retired files without the lock. One such call runs at
   * a time. The caller must not hold the lock.
   */
  public boolean editAndDelete(Edit.Step step) throws IOException {
    deletions.runExclusively(() -> {
      if (edit(step)) {
        deletions.finish();
      }
    });
    return !closed;
  }

  /** The size of all files that were ever retired, whether or not they are deleted yet. */
  public long retiredBytes() {
    return deletions.addedBytes();
  }

  /** The part of {@link #retiredBytes} that is deleted. Only in {@link #editAndDelete}. */
  public long deletedBytes() {
    return deletions.deletedBytes();
  }

  /** Runs a step once retention's pending deletions are done, and before it begins another. */
  public void afterDeletions(DiskStep step) throws IOException {
    deletions.runExclusively(() -> {
      deletions.finish();
      step.run();
    });
  }

  /** Switches to a replacement AOF. The journal must be stopped and no {@link Pin} may be open. */
  public void replace(AofFactory next) throws IOException {
    Check.that(pinnedFrom() == Long.MAX_VALUE, "the log is still pinned");
    extend(next);
  }

  /** As {@link #replace}, for an AOF that keeps all files, so a reader's pin does no harm. */
  public void extend(AofFactory next) throws IOException {
    deletions.runExclusively(() -> replaceFiles(next));
  }

  private void replaceFiles(AofFactory next) throws IOException {
    structure.lock();
    try {
      tail.requireNoWriter();
      // The next AOF may reuse the name of a file that is still to be deleted.
      deletions.finish();
      RecoveredLog found = next.of(segments.stored());
      manifest.replace(found);
      segments.replace(found.segments());
      bases.replace(found);
      bases.follow(segments.former());
      recordPageCache();
      tail.reset(found);
      segments.resetFirstHeld();
    } finally {
      structure.unlock();
    }
  }

  /** Writes the manifest again if another program has deleted or changed it. */
  public void restoreManifest() throws IOException {
    edit(_ -> manifest.restore());
  }

  /** Lets the next start tell a crash of the process from one of the machine. */
  public void recordPageCache() {
    String id = store.pageCacheId();
    if (!id.isEmpty()) {
      ledger.append(new LedgerRecord.PageCache(nowMillis(), id));
    }
  }

  /** Closes the ledger. The journal must have stopped. */
  @Override
  public void close() throws IOException {
    // Another AOF may take over the directory and its names, so no deletion may still be running.
    deletions.runExclusively(this::closeFiles);
  }

  private void closeFiles() throws IOException {
    edit(_ -> {
      tail.requireNoWriter();
      closed = true;
      // Wakes those who wait for a segment.
      tail.end();
      ledger.close();
      store.delete(TemporaryNames.COMPRESSING);
      for (String name : TemporaryNames.FETCHING) {
        store.delete(name);
      }
      store.close();
    });
  }
}
