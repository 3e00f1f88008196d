package dev.millrace.aof.core;

import dev.millrace.aof.ledger.RetentionLimit;
import dev.millrace.backlog.Check;
import dev.millrace.backlog.OffsetRange;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the segments of an open AOF, oldest first, and the {@link Pin}s that protect segments from
 * deletion (law L3).
 *
 * <p>Pinning is lock-free. It relies on {@code firstHeld}, the lowest offset that may still be
 * pinned. {@link #dropOldest} raises that offset and then checks the pins, while {@link #pin} adds
 * its pin and then checks the offset. In a race, at least one thread sees the other's write, so no
 * pin is granted on a segment that is being deleted. {@link #prepend} lowers the offset only after
 * it has listed the segment, so a pin that is granted always finds its segment.
 *
 * <p>Segments before a {@link Segment#isGap gap} are only stored: nothing can find or pin them
 * until the gap is closed.
 *
 * <p>Owned by: the holder of the {@link Catalog}'s lock, for {@link #replace}, {@link
 * #resetFirstHeld}, {@link #exchange}, {@link #prepend} and {@link #dropOldest}. The other methods
 * are thread-safe and never block.
 */
final class HeldSegments {
  private final PinSet pins = new PinSet();
  private final AtomicLong generation = new AtomicLong();

  // This array is never empty. It is copy-on-write, so that readers need no lock.
  private volatile Segment[] segments;
  // The segments that precede those, up to and including the newest gap.
  private volatile List<Segment> former = List.of();
  private volatile SegmentIndex index = new SegmentIndex(new Segment[0]);
  private volatile long firstHeld;

  HeldSegments(List<Segment> found) {
    this.former = formerOf(found);
    this.segments = after(former, found);
    this.firstHeld = segments[0].start();
  }

  private static List<Segment> formerOf(List<Segment> stored) {
    return stored.reversed().stream().dropWhile(each -> !each.isGap()).toList().reversed();
  }

  private static Segment[] after(List<Segment> former, List<Segment> stored) {
    return stored.stream().skip(former.size()).toArray(Segment[]::new);
  }

  /** The segments and gaps before {@link #all}; empty if there is no gap. */
  List<Segment> former() {
    return former;
  }

  /** Returns {@link #former} and {@link #all}. Call under the {@link Catalog}'s lock. */
  Segment[] stored() {
    return former.isEmpty()
        ? segments
        : Stream.concat(former.stream(), Arrays.stream(segments)).toArray(Segment[]::new);
  }

  /** The first of {@link #stored}. Does not allocate. */
  Segment oldest() {
    List<Segment> before = former;
    return before.isEmpty() ? segments[0] : before.getFirst();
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
  SegmentIndex index() {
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

  long pinnedFrom() {
    return pins.leastOffset();
  }

  /** Appends a new open segment. Called by the journal thread, without the AOF's lock. */
  synchronized void add(Segment segment) {
    Segment[] all = Arrays.copyOf(segments, segments.length + 1);
    all[all.length - 1] = segment;
    segments = all;
  }

  /**
   * Adds a sealed segment that ends where the first one begins (law L2). If that closes a gap, the
   * segments before the gap come with it.
   */
  synchronized void prepend(Segment older) {
    Check.that(
        older.end(0) == segments[0].start(),
        "a gap after a segment: found %d, expected %d",
        older.end(0),
        segments[0].start());
    List<Segment> stored = new ArrayList<>(former);
    if (!stored.isEmpty()) {
      Segment gap = stored.removeLast();
      Check.that(gap.start() <= older.start(), "a segment overlaps the one before a gap");
      if (gap.start() < older.start()) {
        stored.add(gap.gapUpTo(older.start()));
      }
    }
    stored.add(older);
    stored.addAll(Arrays.asList(segments));
    List<Segment> before = formerOf(stored);
    segments = after(before, stored);
    firstHeld = segments[0].start();
    // Last, so that a reader who finds no gap any more also finds the segments.
    former = before;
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

  /** Unlists the oldest segment, which ends at {@code end}, unless a pin keeps it. */
  boolean dropOldest(long end, RetentionLimit limit, boolean overridesReaders) {
    if (!former.isEmpty()) {
      former = List.copyOf(former.subList(1, former.size()));
      return true;
    }
    firstHeld = end;
    if (pins.leastOffset() < end) {
      if (!overridesReaders || pins.hasServerPinBefore(end)) {
        firstHeld = segments[0].start();
        return false;
      }
      pins.revokeBefore(end, limit);
    }
    synchronized (this) {
      segments = Arrays.copyOfRange(segments, 1, segments.length);
    }
    return true;
  }

  /**
   * Replaces the segment list after a full sync, rollback or other replacement of the AOF. The
   * caller must next set the AOF's written and durable offsets, and then call {@link
   * #resetFirstHeld}.
   */
  void replace(List<Segment> found) {
    generation.incrementAndGet();
    former = formerOf(found);
    segments = after(former, found);
  }

  /**
   * Resets the lowest offset that {@link #pin} accepts to the start of the first segment. Call
   * after {@link #replace}.
   */
  void resetFirstHeld() {
    firstHeld = segments[0].start();
  }
}
