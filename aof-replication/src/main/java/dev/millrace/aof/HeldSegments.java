package dev.millrace.aof;

import dev.millrace.aof.directory.SegmentFiles;
import dev.millrace.aof.files.SegmentStore;
import dev.millrace.aof.ledger.Ledger;
import dev.millrace.aof.ledger.LedgerRecord;
import dev.millrace.aof.retention.BaseClaim;
import dev.millrace.aof.retention.Claim;
import dev.millrace.aof.retention.Headroom;
import dev.millrace.aof.retention.Pin;
import dev.millrace.aof.retention.PinSet;
import dev.millrace.aof.retention.RetentionLimit;
import dev.millrace.backlog.Check;
import dev.millrace.backlog.OffsetRange;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks the segments of an open AOF, oldest first, and the {@link Pin}s that protect segments from
 * deletion (law L3).
 *
 * <p>Pinning is lock-free. It relies on {@code firstHeld}, the lowest offset that may still be
 * pinned. {@link #retireNext} raises that offset and then checks the pins, while {@link #pin} adds
 * its pin and then checks the offset. In a race, at least one thread sees the other's write, so no
 * pin is granted on a segment that is being deleted. {@link #prepend} lowers the offset only after
 * it has listed the segment, so a pin that is granted always finds its segment.
 *
 * <p>Owned by: the holder of {@link SegmentedLog}'s lock, for {@link #replace}, {@link
 * #resetFirstHeld}, {@link #exchange}, {@link #prepend} and the {@code retire…} methods. The other
 * methods are thread-safe and never block.
 */
final class HeldSegments {
  private static final Logger LOG = LoggerFactory.getLogger(HeldSegments.class);

  private final SegmentStore store;
  private final Ledger ledger;
  private final LongSupplier clockMillis;
  private final HeldBases bases;
  private final PendingDeletions deletions;
  private final PinSet pins = new PinSet();

  // This array is never empty. It is copy-on-write, so that readers need no lock.
  private volatile Segment[] segments;
  private volatile SegmentIndex index = new SegmentIndex(new Segment[0]);
  private volatile long followedFrom = Long.MAX_VALUE;
  private volatile List<Claim> claims = List.of();
  private volatile long absentFrom = Long.MAX_VALUE;
  // firstHeld is the lowest offset that a reader may still pin (protect from deletion). It is
  // raised before a segment is deleted.
  private volatile long firstHeld;
  private volatile long roomBytes = Long.MAX_VALUE;
  private final AtomicLong generation = new AtomicLong();
  private volatile long fullOffset = Long.MAX_VALUE;
  private volatile RetentionLimit lastLimit = RetentionLimit.SIZE;

  HeldSegments(
      SegmentStore store,
      Ledger ledger,
      LongSupplier clockMillis,
      HeldBases bases,
      PendingDeletions deletions,
      List<Segment> found) {
    this.store = store;
    this.ledger = ledger;
    this.clockMillis = clockMillis;
    this.bases = bases;
    this.deletions = deletions;
    this.segments = found.toArray(Segment[]::new);
    this.firstHeld = segments[0].start();
  }

  /** Returns the current segments. The caller must not change the array. */
  Segment[] all() {
    return segments;
  }

  /** The last segment, which the journal appends to. */
  Segment open() {
    Segment[] all = segments;
    return all[all.length - 1];
  }

  /** Returns the segment that contains the offset, or null if the offset precedes all segments. */
  @Nullable Segment find(long offset) {
    return index().find(offset);
  }

  /** The index of the current segments. It is rebuilt at the first use after a change. */
  private SegmentIndex index() {
    Segment[] all = segments;
    SegmentIndex known = index;
    if (!known.isOf(all)) {
      known = new SegmentIndex(all);
      index = known;
    }
    return known;
  }

  /**
   * Returns the offset range that readers can be served from. The range starts after the last
   * missing or corrupt segment.
   */
  OffsetRange held(long end) {
    long start = firstHeld;
    for (Segment segment : segments) {
      if (segment.isBad()) {
        start = Math.max(start, segment.end(end));
      }
    }
    return new OffsetRange(Math.min(start, end), end);
  }

  /** See {@link SegmentedLog#startsEmpty}. */
  boolean startsEmpty() {
    return bases.beganEmpty() && segments[0].start() == 0;
  }

  /** See {@link SegmentedLog#oldestRestorableOffset}. */
  long oldestRestorableOffset() {
    if (startsEmpty()) {
      return 0;
    }
    List<BaseInfo> all = bases.all();
    for (int i = all.size() - 1; i >= 0 && !store.isInMemory(); i--) {
      if (all.get(i).offset() >= segments[0].start()) {
        return all.get(i).offset();
      }
    }
    return -1;
  }

  /** See {@link LogRetention#roomBytes}. */
  long roomBytes() {
    return roomBytes;
  }

  /** The offset at which the stream would have used up {@link #roomBytes}. */
  long fullOffset() {
    return fullOffset;
  }

  /** Dates the free space in {@link #roomBytes} by the written offset at which it was read. */
  void roomMeasuredAt(long offset) {
    fullOffset = offset + roomBytes;
  }

  /** See {@link LogRetention#retentionBytes}. */
  long retentionBytes(long written, LogOptions options) {
    List<BaseInfo> all = bases.all();
    return Math.min(
        Retention.sizeLimit(all, options), Retention.volumeLimit(all, written, roomBytes));
  }

  /** See {@link LogRetention#streamBytes}. */
  long streamBytes(long written, LogOptions options) {
    List<BaseInfo> all = bases.all();
    long storable =
        Math.min(
            Retention.segmentsLimit(all, options), Retention.volumeLimit(all, written, roomBytes));
    long first = segments[0].start();
    long stored = index().storedBytes(first, written);
    return stored == 0 ? storable : (long) ((double) storable * (written - first) / stored);
  }

  /** See {@link LogRetention#lastLimit}. */
  RetentionLimit lastLimit() {
    return Arrays.stream(segments).anyMatch(Segment::isBad)
        ? RetentionLimit.BAD_SEGMENT
        : lastLimit;
  }

  /** See {@link LogRetention#headroom}. */
  @Nullable Headroom headroom(long offset, long end, LogOptions options) {
    Segment segment = find(offset);
    return store.isInMemory() || segment == null
        ? null
        : Retention.headroom(
            segment,
            index(),
            bases.all(),
            end,
            roomBytes,
            options,
            options.environment().monotonicMillis());
  }

  /**
   * Returns how far the replication stream can grow before data that a replica still needs is
   * deleted. The {@link Claim} gives the replica's offset.
   */
  @Nullable Headroom headroom(Claim claim, long end, LogOptions options) {
    if (store.isInMemory()) {
      return claim.isConnected() ? Retention.headroomInMemory(claim.offset(), end) : null;
    }
    Segment segment = find(claim.offset());
    return segment == null
        ? null
        : Retention.headroom(claim, segment, index(), bases.all(), end, roomBytes, options);
  }

  /**
   * Protects the segments from {@code offset} on against deletion. Returns null if that offset is
   * already deleted.
   */
  @Nullable Pin pin(Pin.Holder holder, long offset) {
    Pin pin = pins.add(holder, offset);
    if (offset < firstHeld) {
      pin.close();
      return null;
    }
    return pin;
  }

  /** Returns a no-op {@link Pin}, which protects no segment. */
  Pin emptyPin() {
    return pins.add(Pin.Holder.SERVER, Long.MAX_VALUE);
  }

  boolean isPinned() {
    return pins.leastOffset() != Long.MAX_VALUE;
  }

  /** See {@link LogRetention#keepFor}. */
  void keepFor(long offset) {
    followedFrom = offset;
  }

  /** See {@link LogRetention#claim}. */
  void claim(List<Claim> all) {
    claims = all;
  }

  /** See {@link LogRetention#absentFrom}. */
  void absentFrom(long offset) {
    absentFrom = offset;
  }

  /** Appends a new open segment. Called by the journal thread, without the AOF's lock. */
  synchronized void add(Segment segment) {
    Segment[] all = Arrays.copyOf(segments, segments.length + 1);
    all[all.length - 1] = segment;
    segments = all;
  }

  /** Adds a sealed segment that ends where the first one begins (law L2). */
  synchronized void prepend(Segment older) {
    Check.that(
        older.end(0) == segments[0].start(),
        "a gap after a segment: found %d, expected %d",
        older.end(0),
        segments[0].start());
    segments = withOlder(older);
    firstHeld = older.start();
    bases.extendedBy(older.start(), older.end(0));
  }

  private Segment[] withOlder(Segment older) {
    return Stream.concat(Stream.of(older), Arrays.stream(segments)).toArray(Segment[]::new);
  }

  /** The limit for which retention would delete a segment after {@link #prepend}, or null. */
  @Nullable RetentionLimit limitAgainst(
      Segment older, long written, LogOptions options, long freeBytes) {
    Retention.Reason reason =
        reason(
            withOlder(older),
            spareBases(written, options),
            written,
            neededFrom(written, options),
            freeBytes,
            options);
    return reason == null ? null : reason.limit();
  }

  /** How often {@link #replace} has run. */
  long generation() {
    return generation.get();
  }

  /**
   * Finds the segment at the offset and registers a reader. A segment with readers is not
   * compressed.
   */
  synchronized @Nullable Segment addReader(long offset) {
    Segment segment = find(offset);
    if (segment != null) {
      segment.addReader();
    }
    return segment;
  }

  /** Replaces a segment with its compressed or plain form. */
  synchronized void exchange(Segment old, Segment other) {
    segments = Arrays.stream(segments).map(s -> s.equals(old) ? other : s).toArray(Segment[]::new);
  }

  /** Like {@link #exchange}, but does nothing and returns false if the segment has a reader. */
  synchronized boolean exchangeUnlessRead(Segment old, Segment other) {
    if (old.hasReaders()) {
      return false;
    }
    exchange(old, other);
    return true;
  }

  private synchronized void dropOldest() {
    segments = Arrays.copyOfRange(segments, 1, segments.length);
  }

  /**
   * Replaces the segment list after a full sync, rollback or other replacement of the AOF. The
   * caller must next set the AOF's written and durable offsets, and then call {@link
   * #resetFirstHeld}.
   */
  void replace(List<Segment> found) {
    generation.incrementAndGet();
    segments = found.toArray(Segment[]::new);
  }

  /**
   * Resets the lowest offset that {@link #pin} accepts to the start of the first segment. Call
   * after {@link #replace}.
   */
  void resetFirstHeld() {
    firstHeld = segments[0].start();
  }

  /** Begins a {@link RetentionPass}: deletes the bases that are corrupt or no longer needed. */
  void retireUselessBases(long written, LogOptions options) throws IOException {
    deleteFor(RetentionLimit.BAD_SEGMENT, bases::deleteBadOldBases);
    if (store.isInMemory()) {
      bases.deleteBefore(pins.leastOffset());
    } else {
      retireBases(written, options);
      bases.claims().writeMarkers();
    }
  }

  /**
   * Takes the oldest segment or an old base out of the AOF, and adds it to {@link
   * PendingDeletions}. A base goes before the segment that follows it, because it is useless
   * without that.
   *
   * @param free the free space once the pending deletions are done
   * @param reservedBytes the disk space that an unfinished base snapshot still needs
   * @return false if the {@link Retention} limits are met, or a {@link Pin} prevents the deletion
   */
  boolean retireNext(long written, LogOptions limits, long free, long reservedBytes) {
    roomBytes = free + Retention.bytesForReplicas(segments, bases.all());
    Segment oldest = segments[0];
    long end = oldest.end(written);
    long neededFrom = neededFrom(written, limits);
    List<BaseInfo> spare = spareBases(written, limits);
    Retention.Reason reason =
        reason(segments, spare, written, neededFrom, free < reservedBytes ? 0 : free, limits);
    if (reason == null) {
      return false;
    }
    if (reason.limit() == RetentionLimit.VOLUME && !spare.isEmpty()) {
      // The oldest goes last, because the restorable period begins there.
      deleteFor(reason.limit(), () -> bases.delete(spare.getLast()));
    } else if (!store.isInMemory()
        && (Retention.isBaseFirst(reason, end, bases.all(), written, limits)
            || (end > neededFrom && bases.all().size() > 1))) {
      // A segment that a reader still needs is worth more than an old base.
      deleteFor(reason.limit(), () -> bases.deleteLeastNeeded(claimedBases(written, limits)));
    } else if (release(oldest, end, written, reason.limit())) {
      if (oldest.start() <= neededFrom && neededFrom < end && !store.isInMemory()) {
        LOG.warn(
            "A replica or a reader of the change stream loses its position at offset {}: {}",
            neededFrom,
            reason.text());
      }
      deleteFor(reason.limit(), () -> delete(oldest, end, reason));
    } else {
      return false;
    }
    return true;
  }

  /** Deletes the bases that serve neither replication nor a restore. */
  void retireBases(long written, LogOptions options) {
    List<BaseInfo> spare = spareBases(written, options);
    long budgetBytes = RestoreBases.budgetBytes(segments, basesWithout(spare), written, options);
    List<BaseInfo> surplus =
        options.basesKept() == 1
            ? spare
            : RestoreBases.surplus(spare, segments, written, budgetBytes);
    deleteFor(RetentionLimit.SIZE, () -> surplus.forEach(bases::delete));
  }

  private List<BaseInfo> spareBases(long written, LogOptions options) {
    return bases.spare(options.basesKept(), claimedBases(written, options));
  }

  private List<BaseInfo> basesWithout(List<BaseInfo> spare) {
    return bases.all().stream().filter(base -> !spare.contains(base)).toList();
  }

  /** Runs a deletion. If that shortens the restorable period, records the cause for the tools. */
  private void deleteFor(RetentionLimit limit, Runnable deletion) {
    long before = oldestRestorableOffset();
    deletion.run();
    long after = oldestRestorableOffset();
    if (after != before) {
      ledger.append(new LedgerRecord.Shortened(after, clockMillis.getAsLong(), limit));
    }
  }

  /**
   * Returns the offsets of the bases that replicas have reserved ({@link BaseClaim}). Ignores
   * expired reservations and deleted bases.
   */
  private Set<Long> claimedBases(long written, LogOptions options) {
    List<BaseInfo> all = bases.all();
    long sizeLimit = Retention.sizeLimit(all, options);
    return bases.claims().all().stream()
        .filter(claim -> Retention.isActive(claim.stream(), segments, written, sizeLimit))
        .map(BaseClaim::offset)
        .filter(offset -> all.stream().anyMatch(base -> base.offset() == offset))
        .collect(Collectors.toSet());
  }

  private long neededFrom(long written, LogOptions options) {
    long claimed =
        Retention.claimedFrom(claims, segments, written, Retention.sizeLimit(bases.all(), options));
    for (long base : claimedBases(written, options)) {
      claimed = Math.min(claimed, base);
    }
    return Math.min(Math.min(followedFrom, claimed), pins.leastOffset());
  }

  private Retention.@Nullable Reason reason(
      Segment[] all,
      List<BaseInfo> spare,
      long written,
      long neededFrom,
      long freeBytes,
      LogOptions options) {
    long nowMillis = options.environment().monotonicMillis();
    // Spare bases count towards the free-space limit, but not towards the retention size.
    long spareBytes = spare.stream().mapToLong(BaseInfo::bytes).sum();
    long oldestEnd = all[0].end(written);
    // The second case is a segment that is about to be fetched.
    boolean isFetched = oldestEnd <= bases.fetchedUpTo() || all[0].start() < segments[0].start();
    boolean outlastsSize =
        RestoreBases.needsOldest(all, bases.all(), startsEmpty(), written, options)
            || (isFetched
                && absentFrom < oldestEnd
                && Retention.isWithinPeakSize(all, bases.all(), written, options));
    return store.isInMemory()
        ? Retention.reasonToRetireInMemory(all, written, nowMillis)
        : Retention.reasonToRetire(
            all,
            basesWithout(spare),
            written,
            neededFrom,
            freeBytes - spareBytes,
            outlastsSize
                ? options.withRetention(Long.MAX_VALUE, options.retentionMillis())
                : options,
            nowMillis);
  }

  /**
   * Prepares the oldest segment for deletion. Returns false if a {@link Pin} protects the segment
   * and cannot be revoked.
   */
  private boolean release(Segment oldest, long end, long written, RetentionLimit limit) {
    firstHeld = end;
    if (pins.leastOffset() >= end) {
      return true;
    }
    boolean overrides =
        store.isInMemory() ? Retention.exceedsMemoryLimit(end, written) : limit.overridesReaders();
    if (!overrides || pins.hasServerPinBefore(end)) {
      firstHeld = oldest.start();
      return false;
    }
    pins.revokeBefore(end, limit);
    return true;
  }

  /**
   * Deletes the oldest segment. A crash may bring the file back, which is harmless because the
   * manifest does not list it.
   */
  private void delete(Segment oldest, long end, Retention.Reason reason) {
    dropOldest();
    lastLimit = reason.limit();
    ledger.append(
        new LedgerRecord.Retired(oldest.start(), end, clockMillis.getAsLong(), reason.text()));
    deletions.add(oldest.storedBytes(), () -> SegmentFiles.delete(store, oldest.name()));
  }
}
