package dev.millrace.aof;

import dev.millrace.backlog.OffsetRange;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The segments of an open log, oldest first, and the pins that keep them (L3).
 *
 * <p>Pinning takes no lock. {@link #retire} first raises {@code firstHeld} and then checks the
 * pins; {@link #pin} first adds its pin and then checks {@code firstHeld}. So at least one of the
 * two sees the other, and no pin is granted on a segment that is being deleted.
 *
 * <p>Owned by: the holder of {@link SegmentedLog}'s lock, for {@link #replace}, {@link #holdAll}
 * and {@link #retire}. Everything else never blocks and is for any thread.
 */
final class HeldSegments {
  private final SegmentStore store;
  private final Ledger ledger;
  private final LongSupplier clockMillis;
  private final HeldBases bases;
  private final PinSet pins = new PinSet();

  // Never empty, and replaced whole, so that readers need no lock.
  private volatile Segment[] segments;
  private volatile long followedFrom = Long.MAX_VALUE;
  // Written before a segment is deleted; the room after it.
  private volatile long firstHeld;
  private volatile long roomBytes = Long.MAX_VALUE;
  private volatile RetentionLimit lastLimit = RetentionLimit.SIZE;

  HeldSegments(
      SegmentStore store,
      Ledger ledger,
      LongSupplier clockMillis,
      HeldBases bases,
      List<Segment> found) {
    this.store = store;
    this.ledger = ledger;
    this.clockMillis = clockMillis;
    this.bases = bases;
    this.segments = found.toArray(Segment[]::new);
    this.firstHeld = segments[0].start();
  }

  /** The segments now; the caller must not change the array. */
  Segment[] all() {
    return segments;
  }

  /** The last segment, which the journal appends to. */
  Segment open() {
    Segment[] all = segments;
    return all[all.length - 1];
  }

  /** The segment that contains the offset. */
  Segment at(long offset) {
    Segment[] all = segments;
    for (int i = all.length - 1; i >= 0; i--) {
      if (all[i].start() <= offset) {
        return all[i];
      }
    }
    throw new IllegalStateException("offset " + offset + " is before the log");
  }

  /** What may be served of a log written up to {@code end}: nothing before a corrupt segment. */
  OffsetRange held(long end) {
    long start = firstHeld;
    for (Segment segment : segments) {
      if (segment.isRotten()) {
        start = Math.max(start, segment.end(end));
      }
    }
    return new OffsetRange(Math.min(start, end), end);
  }

  /** See {@link SegmentedLog#roomBytes}. */
  long roomBytes() {
    return roomBytes;
  }

  /** See {@link SegmentedLog#lastLimit}. */
  RetentionLimit lastLimit() {
    return lastLimit;
  }

  /** See {@link SegmentedLog#headroom}. */
  @Nullable Headroom headroom(long offset, long end, LogOptions options) {
    Segment[] all = segments;
    if (store.isInMemory() || offset < all[0].start()) {
      return null;
    }
    int i = all.length - 1;
    while (all[i].start() > offset) {
      i--;
    }
    return Retention.headroom(
        all[i], bases.all(), end, roomBytes, options, clockMillis.getAsLong());
  }

  /** Keeps the segments from {@code offset} on; null if that offset is no longer held. */
  @Nullable Pin pin(long offset) {
    Pin pin = pins.add(offset);
    if (offset < firstHeld) {
      pin.close();
      return null;
    }
    return pin;
  }

  /** A pin that keeps nothing. */
  Pin emptyPin() {
    return pins.add(Long.MAX_VALUE);
  }

  boolean isPinned() {
    return pins.leastOffset() != Long.MAX_VALUE;
  }

  /** See {@link SegmentedLog#keepFor}. */
  void keepFor(long offset) {
    followedFrom = offset;
  }

  /** Appends a new open segment. Journal thread, which does not wait for the lock of the AOF. */
  synchronized void add(Segment segment) {
    Segment[] all = Arrays.copyOf(segments, segments.length + 1);
    all[all.length - 1] = segment;
    segments = all;
  }

  private synchronized void dropOldest() {
    segments = Arrays.copyOfRange(segments, 1, segments.length);
  }

  /**
   * Continues with the segments of a log that has replaced this one on disk. The caller publishes
   * the new log's offsets and then calls {@link #holdAll}.
   */
  void replace(List<Segment> found) {
    segments = found.toArray(Segment[]::new);
  }

  /** Allows pins from the first segment on. */
  void holdAll() {
    firstHeld = segments[0].start();
  }

  /**
   * Deletes the oldest segments, and the bases that need them, while {@link Retention} gives a
   * reason and no pin forbids it.
   *
   * @param written where the log ends; the journal may advance it meanwhile
   * @param options the retention limits; CONFIG SET may change them meanwhile
   */
  void retire(LongSupplier written, Supplier<LogOptions> options) throws IOException {
    boolean inMemory = store.isInMemory();
    // Not asked again after each: some file systems give room back only a while later.
    // Half of no limit, for what goes is added.
    long free = Math.min(store.usableBytes(), Long.MAX_VALUE >> 1);
    if (inMemory) {
      bases.forgetBefore(pins.leastOffset());
    }
    while (true) {
      Segment[] all = segments;
      Retention.Reason reason =
          inMemory
              ? Retention.reasonToForget(all, written.getAsLong(), clockMillis.getAsLong())
              : Retention.reasonToRetire(
                  all,
                  bases.all(),
                  written.getAsLong(),
                  followedFrom,
                  free,
                  options.get(),
                  clockMillis.getAsLong());
      if (reason == null) {
        break;
      }
      Segment oldest = all[0];
      long end = oldest.end(written.getAsLong());
      if (!inMemory
          && Retention.isBaseFirst(reason, end, bases.all(), written.getAsLong(), options.get())) {
        free += bases.deleteOldest();
        continue;
      }
      firstHeld = end;
      if (pins.leastOffset() < end
          && !(inMemory && Retention.isTooMuch(end, written.getAsLong()))) {
        firstHeld = oldest.start();
        break;
      }
      // Crash: it is gone or it is there again; in front of the first listed one both are good.
      dropOldest();
      lastLimit = reason.limit();
      ledger.append(
          new LedgerRecord.Retired(oldest.start(), end, clockMillis.getAsLong(), reason.text()));
      store.delete(oldest.name().fileName());
      free += end - oldest.start();
    }
    roomBytes = free + Retention.bytesForReplicas(segments, bases.all());
  }
}
