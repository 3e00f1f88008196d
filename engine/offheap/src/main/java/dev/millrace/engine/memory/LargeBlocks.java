package dev.millrace.engine.memory;

import static dev.millrace.engine.memory.Memory.rawLong;
import static dev.millrace.engine.memory.Memory.rawPutLong;

/**
 * Allocates the blocks that are too large for a slab. Blocks of up to 8 MiB share mappings, because
 * Linux limits the number of mappings. Each such block gets a slot in {@link SharedRegions}. Larger
 * blocks get a mapping of their own, as do hash tables of at least one huge page. Such a mapping
 * grows by mremap, without copying.
 *
 * <p>Freed memory returns to the OS, except for a few slots that are kept for reuse. Each block has
 * this header, shown with byte offsets:
 *
 * <pre>
 * slot (256 KiB-aligned) or mapping (2 MiB-aligned, with huge pages)
 *   0 long bytes in whole pages   8 long previous, 16 long next mapping
 *  24 long slot size, 0 for a mapping    64 the block
 * </pre>
 *
 * A large block is recognized by its address, which is 64 bytes past a multiple of {@link
 * SlabHeap#SLAB_BYTES}. No slab block begins at such an address.
 *
 * <p>Owned by: the thread of its allocator.
 */
final class LargeBlocks {
  static final int HEADER_BYTES = 64;
  private static final int LINKS = 8;
  private static final int SLOT_SIZE = 24;

  /** A shrinking block is moved once it fits in a quarter of the space reserved for it. */
  private static final int SHRINK_DIVISOR = 4;

  private final PreparedPages prepared;
  private final SharedRegions shared = new SharedRegions();
  private final Chain mappings = new Chain(LINKS);
  private final Loans loans = new Loans(this::release, this::unmapUnlent);
  private long reservedBytes;

  LargeBlocks(PreparedPages prepared) {
    this.prepared = prepared;
  }

  static boolean isLarge(long block) {
    return (block & (SlabHeap.SLAB_BYTES - 1)) == HEADER_BYTES;
  }

  /** The size of a block with its header, rounded up to whole pages. */
  static long pageBytesFor(long bytes) {
    return Pages.roundUp(bytes + HEADER_BYTES);
  }

  static long pageBytesOf(long block) {
    return rawLong(block - HEADER_BYTES);
  }

  /** Total size of all blocks, each rounded up to whole pages. */
  long reservedBytes() {
    return reservedBytes;
  }

  long allocate(long bytes, BlockUse use) {
    // No figure counts a returned block, so it must be gone before memory grows.
    loans.freeReturned();
    long pageBytes = pageBytesFor(bytes);
    if (use == BlockUse.OVERWRITTEN) {
      MemoryWatch.requireUnlessStaged(pageBytes);
    } else {
      MemoryWatch.require(pageBytes);
    }
    boolean ownMapping =
        use == BlockUse.TABLE
            ? pageBytes >= Pages.HUGE_PAGE_BYTES
            : pageBytes > SharedRegions.SLOT_BYTES_MAX;
    return ownMapping ? map(pageBytes) : allocateInSlot(pageBytes, use);
  }

  Loans loans() {
    return loans;
  }

  void free(long block) {
    loans.free(block);
  }

  private void release(long block) {
    long base = block - HEADER_BYTES;
    long pageBytes = rawLong(base);
    reservedBytes -= pageBytes;
    if (rawLong(base + SLOT_SIZE) != 0) {
      shared.free(base, pageBytes);
    } else {
      mappings.remove(base);
      Pages.unmap(base, pageBytes);
    }
  }

  /** Grows or shrinks a block in place where there is room, else moves it. */
  long reallocate(long block, long bytes) {
    assert !loans.isLent(block) : "a block that is lent stays as it is";
    long base = block - HEADER_BYTES;
    long oldPageBytes = rawLong(base);
    long pageBytes = pageBytesFor(bytes);
    if (pageBytes == oldPageBytes) {
      return block;
    }
    long slotBytes = rawLong(base + SLOT_SIZE);
    if (!canStay(slotBytes, pageBytes)) {
      long moved = allocate(bytes, BlockUse.OVERWRITTEN);
      Memory.rawCopy(block, moved, Math.min(oldPageBytes, pageBytes) - HEADER_BYTES);
      free(block);
      return moved;
    }
    MemoryWatch.require(Math.max(0, pageBytes - oldPageBytes));
    if (slotBytes == 0) {
      base = resizeMapping(base, oldPageBytes, pageBytes);
    } else if (pageBytes < oldPageBytes) {
      Pages.discard(base + pageBytes, oldPageBytes - pageBytes);
    }
    rawPutLong(base, pageBytes);
    reservedBytes += pageBytes - oldPageBytes;
    return base + HEADER_BYTES;
  }

  /** Returns the whole pages within a range to the OS; they then read as zeros. */
  static void discard(long address, long bytes) {
    long from = Pages.roundUp(address);
    long to = (address + bytes) & -Pages.PAGE_BYTES;
    if (to > from) {
      Pages.discard(from, to - from);
    }
  }

  /** Releases the memory cached for reuse. */
  void trim() {
    shared.trim();
  }

  /**
   * Unmaps everything. Memory that other threads are still reading is unmapped when the last {@link
   * Loan} is returned.
   */
  void unmapAll() {
    unmapUnlent();
    reservedBytes = 0;
    loans.close();
  }

  private void unmapUnlent() {
    long base = mappings.first();
    while (base != 0) {
      long next = mappings.after(base);
      if (!loans.isAnyLent(base, rawLong(base))) {
        mappings.remove(base);
        Pages.unmap(base, rawLong(base));
      }
      base = next;
    }
    shared.unmapAllBut(loans);
  }

  /**
   * Starts prefaulting memory for a hash table that will be allocated soon, if the table needs huge
   * pages.
   *
   * @return true if the table can be allocated without waiting
   */
  boolean prepare(long bytes) {
    long pageBytes = pageBytesFor(bytes);
    // Prefaulting would take the memory before a watch is asked.
    return pageBytes < Pages.HUGE_PAGE_BYTES
        || MemoryWatch.isWatching()
        || prepared.prepare(pageBytes);
  }

  /**
   * Whether a resized block can stay where it is.
   *
   * @param slotBytes the size of the block's slot in a shared region, or 0 if the block has its own
   *     mapping
   * @param pageBytes the block's new size, rounded up to whole pages
   */
  private static boolean canStay(long slotBytes, long pageBytes) {
    return slotBytes == 0
        ? pageBytes > SharedRegions.SLOT_BYTES_MAX / SHRINK_DIVISOR
        : pageBytes <= slotBytes
            && SharedRegions.slotBytesFor(pageBytes) > slotBytes / SHRINK_DIVISOR;
  }

  private long allocateInSlot(long pageBytes, BlockUse use) {
    long base;
    try {
      base = shared.take(pageBytes, use);
    } catch (OutOfMemoryError e) {
      // The kernel refused a new 64 MiB shared region, as it may under strict overcommit. The block
      // alone may still fit, so give it a mapping of its own.
      return mapped(Pages.mapAligned(pageBytes, SlabHeap.SLAB_BYTES), pageBytes);
    }
    rawPutLong(base + SLOT_SIZE, SharedRegions.slotBytesFor(pageBytes));
    return begin(base, pageBytes);
  }

  private long map(long pageBytes) {
    return mapped(prepared.take(pageBytes), pageBytes);
  }

  private long mapped(long base, long pageBytes) {
    mappings.add(base);
    return begin(base, pageBytes);
  }

  private long begin(long base, long pageBytes) {
    rawPutLong(base, pageBytes);
    reservedBytes += pageBytes;
    return base + HEADER_BYTES;
  }

  private long resizeMapping(long base, long oldPageBytes, long pageBytes) {
    if (Pages.resize(base, oldPageBytes, pageBytes)) {
      return base;
    }
    long moved = prepared.take(pageBytes);
    Pages.remap(base, oldPageBytes, moved, pageBytes);
    mappings.moved(moved);
    return moved;
  }
}
