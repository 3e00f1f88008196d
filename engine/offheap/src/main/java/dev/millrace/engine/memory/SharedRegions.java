package dev.millrace.engine.memory;

import static dev.millrace.engine.memory.Memory.rawInt;
import static dev.millrace.engine.memory.Memory.rawLong;
import static dev.millrace.engine.memory.Memory.rawPutInt;
import static dev.millrace.engine.memory.Memory.rawPutLong;

import java.util.Arrays;

/**
 * Packs many large blocks into each mapping (a region), because Linux limits a process to about
 * 65,000 mappings. A region is divided into equal slots, each holding one block. A slot may be much
 * larger than its block, so that the block can grow in place. This wastes no memory, because only
 * touched pages use any.
 *
 * <pre>
 * region (64 MiB, aligned) = [slot 0: the header] [slot 1] [slot 2] ...
 * slot                     = 256 KiB times 1, 2, 4, 8, 16 or 32; one size per region
 *
 * header:  0 int kind (log2 of slot size / 256 KiB)   4 int used slots
 *          8 long previous, 16 long next region of this kind with a free slot
 *         24 long previous, 32 long next of all regions
 *         64 long[4] bitmap of free slots
 * </pre>
 *
 * <p>For each slot size, one empty region is cached. Freed slots keep their physical pages, up to
 * {@value #KEPT_BYTES_MAX} bytes in all. A command that overwrites a value can then reuse those
 * pages, which is much faster than faulting in new ones.
 *
 * <p>Owned by: the thread of its allocator.
 */
final class SharedRegions {
  static final long SLOT_BYTES_MAX = 8L << 20;

  private static final long SLOT_BYTES_MIN = SlabHeap.SLAB_BYTES;
  private static final long REGION_BYTES = 64L << 20;
  private static final int KINDS = 6;

  static final long KEPT_BYTES_MAX = SLOT_BYTES_MAX;

  /** Zeroing a cached slot of a larger kind would take too long. */
  private static final int KINDS_ZEROED = 3;

  // The first words of a cached slot.
  private static final int KEPT_TOUCHED = 0;
  private static final int KEPT_NEXT = 8;

  private static final int KIND = 0;
  private static final int USED = 4;
  private static final int KIND_LINKS = 8;
  private static final int ALL_LINKS = 24;
  private static final int FREE = 64;

  private final Chain[] withRoom = new Chain[KINDS];
  private final Chain all = new Chain(ALL_LINKS);

  /** The cached slot of each kind that was freed last, or 0. */
  private final long[] kept = new long[KINDS];

  private long keptBytes;

  SharedRegions() {
    for (int kind = 0; kind < KINDS; kind++) {
      withRoom[kind] = new Chain(KIND_LINKS);
    }
  }

  /** The smallest slot size that fits {@code bytes}, up to {@link #SLOT_BYTES_MAX}. */
  static long slotBytesFor(long bytes) {
    return SLOT_BYTES_MIN << kindFor(bytes);
  }

  private static int kindFor(long bytes) {
    return 64 - Long.numberOfLeadingZeros((bytes - 1) / SLOT_BYTES_MIN);
  }

  /**
   * Allocates a 256 KiB-aligned slot of at least {@code bytes}.
   *
   * @throws OutOfMemoryError if mmap fails
   */
  long take(long bytes, BlockUse use) {
    int kind = kindFor(bytes);
    if (kept[kind] != 0 && (kind < KINDS_ZEROED || use == BlockUse.OVERWRITTEN)) {
      return takeKept(kind, bytes, use);
    }
    long region = withRoom[kind].first();
    if (region == 0) {
      region = open(kind);
    }
    long word = region + FREE;
    while (rawLong(word) == 0) {
      word += Long.BYTES;
    }
    long free = rawLong(word);
    long index = (word - region - FREE) * Byte.SIZE + Long.numberOfTrailingZeros(free);
    rawPutLong(word, free & (free - 1));
    int used = rawInt(region + USED) + 1;
    rawPutInt(region + USED, used);
    if (used == capacity(kind)) {
      withRoom[kind].remove(region);
    }
    return region + index * (SLOT_BYTES_MIN << kind);
  }

  private long takeKept(int kind, long bytes, BlockUse use) {
    long slot = kept[kind];
    long touched = removeKept(kind);
    if (touched > bytes) {
      Pages.discard(slot + bytes, touched - bytes);
    }
    if (use != BlockUse.OVERWRITTEN) {
      Memory.rawFill(slot, Math.min(touched, bytes), (byte) 0);
    }
    return slot;
  }

  /**
   * Frees a slot. Its pages return to the OS, unless the slot is cached for reuse.
   *
   * @param touchedBytes how many bytes at the start of the slot were used, rounded up to whole
   *     pages
   */
  void free(long slot, long touchedBytes) {
    int kind = rawInt((slot & -REGION_BYTES) + KIND);
    // Other sizes make way, or they would stay cached after their values are gone.
    for (int other = 0; other < KINDS; other++) {
      while (other != kind && kept[other] != 0 && keptBytes + touchedBytes > KEPT_BYTES_MAX) {
        releaseKept(other);
      }
    }
    if (keptBytes + touchedBytes > KEPT_BYTES_MAX) {
      release(slot, touchedBytes);
      return;
    }
    rawPutLong(slot + KEPT_TOUCHED, touchedBytes);
    rawPutLong(slot + KEPT_NEXT, kept[kind]);
    kept[kind] = slot;
    keptBytes += touchedBytes;
  }

  /** Takes the newest slot of a kind out of the cache, and returns its touched bytes. */
  private long removeKept(int kind) {
    long touched = rawLong(kept[kind] + KEPT_TOUCHED);
    kept[kind] = rawLong(kept[kind] + KEPT_NEXT);
    keptBytes -= touched;
    return touched;
  }

  private void releaseKept(int kind) {
    long slot = kept[kind];
    release(slot, removeKept(kind));
  }

  private void release(long slot, long touchedBytes) {
    Pages.discard(slot, touchedBytes);
    long region = slot & -REGION_BYTES;
    int kind = rawInt(region + KIND);
    long index = (slot - region) / (SLOT_BYTES_MIN << kind);
    long word = region + FREE + index / Long.SIZE * Long.BYTES;
    rawPutLong(word, rawLong(word) | 1L << index);
    int used = rawInt(region + USED);
    rawPutInt(region + USED, used - 1);
    if (used == capacity(kind)) {
      withRoom[kind].add(region);
    }
    if (used == 1 && withRoom[kind].holdsOthersThan(region)) {
      unmap(region, kind);
    }
  }

  /** Releases the cached slots and empty regions. */
  void trim() {
    for (int kind = 0; kind < KINDS; kind++) {
      while (kept[kind] != 0) {
        releaseKept(kind);
      }
      long region = withRoom[kind].first();
      while (region != 0) {
        long next = withRoom[kind].after(region);
        if (rawInt(region + USED) == 0) {
          unmap(region, kind);
        }
        region = next;
      }
    }
  }

  /**
   * Unmaps all regions, even if they contain live blocks. Skips a region only if another thread is
   * still reading one of its blocks ({@link Loan}), and then keeps the pages of only those blocks.
   * Do not allocate after this call.
   */
  void unmapAllBut(Loans loans) {
    long region = all.first();
    while (region != 0) {
      long next = all.after(region);
      if (!loans.isAnyLent(region, REGION_BYTES)) {
        all.remove(region);
        Pages.unmap(region, REGION_BYTES);
      } else {
        discardAllBut(region, loans);
      }
      region = next;
    }
    Arrays.fill(kept, 0);
    keptBytes = 0;
    for (Chain chain : withRoom) {
      chain.clear();
    }
  }

  private static void discardAllBut(long region, Loans loans) {
    long slotBytes = SLOT_BYTES_MIN << rawInt(region + KIND);
    for (long slot = region + slotBytes; slot < region + REGION_BYTES; slot += slotBytes) {
      if (!loans.isAnyLent(slot, slotBytes)) {
        Pages.discard(slot, slotBytes);
      }
    }
  }

  /** Usable slots per region; slot 0 holds the header. */
  private static int capacity(int kind) {
    return (int) (REGION_BYTES / SLOT_BYTES_MIN >>> kind) - 1;
  }

  private long open(int kind) {
    long region = Pages.mapAligned(REGION_BYTES, REGION_BYTES);
    // Huge pages would waste memory on free or mostly unused slots.
    Pages.adviseSmall(region, REGION_BYTES);
    rawPutInt(region + KIND, kind);
    for (int index = 1; index <= capacity(kind); index++) {
      long word = region + FREE + (long) (index / Long.SIZE) * Long.BYTES;
      rawPutLong(word, rawLong(word) | 1L << index);
    }
    withRoom[kind].add(region);
    all.add(region);
    return region;
  }

  private void unmap(long region, int kind) {
    withRoom[kind].remove(region);
    all.remove(region);
    Pages.unmap(region, REGION_BYTES);
  }
}
