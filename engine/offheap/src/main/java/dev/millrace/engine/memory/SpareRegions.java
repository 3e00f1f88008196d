package dev.millrace.engine.memory;

import java.util.ArrayDeque;

/**
 * Regions that somebody is done with, kept for the next who needs one of about that length: the
 * system takes longer to find a fresh page than most commands do with what is written there.
 *
 * <p>Bounded: at most {@link #BYTES_MAX} in all, the oldest going first.
 *
 * <p>Owned by: one thread at a time.
 */
public final class SpareRegions implements AutoCloseable {
  private static final long BYTES_MAX = 16L << 20;

  /** A region may be so many times as long as what is asked for. */
  private static final int LENGTHS = 4;

  private final ArrayDeque<Region> kept = new ArrayDeque<>();
  private long keptBytes;

  /** A region of at least that length; what it holds is anybody's. */
  public Region take(long bytes) {
    // The one given back last is the one whose pages may still be in the processor's caches.
    for (var newest = kept.descendingIterator(); newest.hasNext(); ) {
      Region region = newest.next();
      if (region.bytes() >= bytes && region.bytes() <= LENGTHS * bytes) {
        newest.remove();
        keptBytes -= region.bytes();
        return region;
      }
    }
    // A little more, so that it serves those of nearly the same length as well.
    long step = Math.max(1, Long.highestOneBit(bytes) / 8);
    return new Region(bytes > BYTES_MAX ? bytes : Math.ceilDiv(bytes, step) * step);
  }

  /** Takes a region that nobody uses any more. */
  public void give(Region region) {
    kept.addLast(region);
    keptBytes += region.bytes();
    while (keptBytes > BYTES_MAX) {
      Region oldest = kept.removeFirst();
      keptBytes -= oldest.bytes();
      oldest.close();
    }
  }

  /** Unmaps what is kept. */
  @Override
  public void close() {
    kept.forEach(Region::close);
    kept.clear();
    keptBytes = 0;
  }
}
