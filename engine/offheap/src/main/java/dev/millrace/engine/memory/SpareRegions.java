package dev.millrace.engine.memory;

import java.util.ArrayDeque;

/**
 * A cache of released {@link Region}s, reused for requests of a similar size. Reuse avoids page
 * faults, which take longer than most commands spend on a page's content.
 *
 * <p>Holds at most {@link #BYTES_MAX} and evicts the oldest first.
 *
 * <p>Thread-safe.
 */
public final class SpareRegions implements AutoCloseable {
  private static final long BYTES_MAX = 16L << 20;

  /** So few regions of this size are cached that most need new pages. Huge ones cost less. */
  private static final long HUGE_BYTES_MIN = 2 * Pages.HUGE_PAGE_BYTES;

  /** A cached region is reused only if it is at most this many times as large as requested. */
  private static final int OVERSIZE_FACTOR_MAX = 4;

  private final ArrayDeque<Region> kept = new ArrayDeque<>();
  private long keptBytes;

  /** Returns a region of at least {@code bytes}, with undefined content. */
  public synchronized Region take(long bytes) {
    // Prefer the most recently released region, which may still be in the CPU cache.
    for (var newest = kept.descendingIterator(); newest.hasNext(); ) {
      Region region = newest.next();
      if (region.bytes() >= bytes && region.bytes() <= OVERSIZE_FACTOR_MAX * bytes) {
        newest.remove();
        keptBytes -= Pages.roundUp(region.bytes());
        return region;
      }
    }
    // Round up, so that the region can be reused for slightly larger requests.
    long step = Math.max(1, Long.highestOneBit(bytes) / 8);
    Region mapped = new Region(bytes > BYTES_MAX ? bytes : Math.ceilDiv(bytes, step) * step);
    if (bytes >= HUGE_BYTES_MIN) {
      PreparedPages.adviseHuge(mapped.address(), Pages.roundUp(mapped.bytes()));
    }
    return mapped;
  }

  /** Adds an unused region to the cache. */
  public synchronized void release(Region region) {
    if (region.bytes() > BYTES_MAX) {
      region.close();
      return;
    }
    kept.addLast(region);
    keptBytes += Pages.roundUp(region.bytes());
    while (keptBytes > BYTES_MAX) {
      Region oldest = kept.removeFirst();
      keptBytes -= Pages.roundUp(oldest.bytes());
      oldest.close();
    }
  }

  /** Unmaps all cached regions. */
  @Override
  public synchronized void close() {
    kept.forEach(Region::close);
    kept.clear();
    keptBytes = 0;
  }
}
