package dev.millrace.engine.memory;

import static dev.millrace.engine.memory.Memory.rawInt;
import static dev.millrace.engine.memory.Memory.rawLong;
import static dev.millrace.engine.memory.Memory.rawPutInt;
import static dev.millrace.engine.memory.Memory.rawPutLong;

import java.util.Arrays;

/**
 * Allocates small blocks from 256 KiB slabs, each with a single size class. Memory is mapped in
 * chunks of eight slabs, which is one huge page.
 *
 * <pre>
 * chunk (2 MiB, 2 MiB-aligned)  = slab 0 .. slab 7
 * slab  (256 KiB, aligned)      = [64 bytes: the chunk's header in slab 0, else unused]
 *                                 [colour * 64 bytes unused] [slab header, 64 bytes] [block] [block] ...
 *
 * chunk header:  0 int  bitmap of free slabs           8 long previous, 16 long next with a free slab
 *                4 int  whether it has small pages   24 long previous, 32 long next of all
 * slab header:   0 int  size class    4 int  capacity, in blocks
 *                8 int  used blocks  12 int  bump pointer, in blocks
 *               16 long free list head (each freed block begins with the address of the next)
 *               24 long previous,    32 long next slab of its list
 *               40 int  the list that it is in while not full
 * </pre>
 *
 * A block's slab is found by masking the block's address. The slab header's position varies with
 * the slab number (cache colouring), so that the headers do not compete for one CPU cache set. No
 * block starts at offset 64 of a slab, because that offset identifies {@link LargeBlocks}.
 *
 * <p>An empty slab returns its memory to the OS, but is kept if no other slab of its size class has
 * free space. Likewise, an empty chunk is kept if no other chunk has a free slab. This avoids
 * repeated mmap calls when one block is alternately freed and allocated.
 *
 * <p>A slab that defragmentation is emptying is called <em>draining</em> (see {@link
 * #worthMoving}), and is kept in a separate list. New blocks come from the other slabs first. When
 * those are full, a draining slab is reused before a new one is opened, so an interrupted
 * defragmentation wastes no memory.
 *
 * <p>Owned by: the thread of its allocator.
 */
final class SlabHeap {
  static final long SLAB_BYTES = 256 * 1024;
  static final int HEADER_BYTES = 64;
  private static final long CHUNK_BYTES = Pages.HUGE_PAGE_BYTES;
  private static final int SLABS_PER_CHUNK = (int) (CHUNK_BYTES / SLAB_BYTES);
  private static final int ALL_FREE = (1 << SLABS_PER_CHUNK) - 1;
  private static final int SIZE_CLASS = 0;
  private static final int CAPACITY = 4;
  private static final int USED = 8;
  private static final int BUMP = 12;
  private static final int FREED = 16;
  private static final int PREVIOUS = 24;
  private static final int NEXT = 32;
  private static final int LIST = 40;

  /**
   * {@code withRoom[DRAINING + sizeClass]} is the list of slabs that defragmentation is emptying.
   * See {@link #withRoom}.
   */
  private static final int DRAINING = SizeClass.COUNT;

  private static final int CHUNK_FREE = 0;
  private static final int CHUNK_SMALL_PAGES = 4;
  private static final int CHUNK_PREVIOUS = 8;
  private static final int CHUNK_NEXT = 16;
  private static final int CHUNK_ALL_PREVIOUS = 24;
  private static final int CHUNK_ALL_NEXT = 32;

  /**
   * The heads of the linked lists of slabs with free space; 0 for an empty list. Each size class
   * has one list of normal slabs, and one of slabs that defragmentation is emptying.
   */
  private final long[] withRoom = new long[DRAINING + SizeClass.COUNT];

  private final long[] usedBlocks = new long[SizeClass.COUNT];
  private final long[] capacityBlocks = new long[SizeClass.COUNT];
  private final long[] drainingCapacityBlocks = new long[SizeClass.COUNT];
  private final long[] slabsOfClass = new long[SizeClass.COUNT];
  private final PreparedPages prepared;
  private final SlabListener listener;
  private long chunksWithRoom;
  private long allChunks;
  private long slabs;

  /** Is notified of each new slab, so that {@link Memory#CHECKED} mode can track its blocks. */
  interface SlabListener {
    void opened(long slab, long firstBlock, int blockBytes, int capacity);
  }

  SlabHeap(PreparedPages prepared, SlabListener listener) {
    this.prepared = prepared;
    this.listener = listener;
  }

  /** Bytes of the slabs now in use. */
  long reservedBytes() {
    return slabs * SLAB_BYTES;
  }

  long allocate(int sizeClass) {
    long header = withRoom[sizeClass];
    if (header == 0) {
      header =
          withRoom[DRAINING + sizeClass] == 0 ? openSlab(sizeClass) : reuseDrainingSlab(sizeClass);
    }
    long block = rawLong(header + FREED);
    if (block != 0) {
      rawPutLong(header + FREED, rawLong(block));
    } else {
      int bump = rawInt(header + BUMP);
      rawPutInt(header + BUMP, bump + 1);
      block = header + HEADER_BYTES + (long) bump * SizeClass.bytes(sizeClass);
    }
    int used = rawInt(header + USED) + 1;
    rawPutInt(header + USED, used);
    usedBlocks[sizeClass]++;
    if (used == rawInt(header + CAPACITY)) {
      unlink(header, sizeClass);
    }
    return block;
  }

  void free(long block) {
    long header = headerOf(block);
    int sizeClass = rawInt(header + SIZE_CLASS);
    int used = rawInt(header + USED);
    assert sizeClass > 0 && sizeClass < SizeClass.COUNT && used > 0 : "not a slab block: " + block;
    rawPutLong(block, rawLong(header + FREED));
    rawPutLong(header + FREED, block);
    rawPutInt(header + USED, used - 1);
    usedBlocks[sizeClass]--;
    if (used == rawInt(header + CAPACITY)) {
      link(header, sizeClass);
    }
    if (used == 1 && (hasNeighbour(header) || isDraining(header))) {
      closeSlab(header, sizeClass);
    }
  }

  /** The size class of the slab that contains the block. */
  static int sizeClassOf(long block) {
    return rawInt(headerOf(block) + SIZE_CLASS);
  }

  /**
   * Returns how many bytes would be freed if the blocks of each size class were packed into as few
   * slabs as possible.
   */
  long reclaimableBytes() {
    long reclaimable = 0;
    for (int sizeClass = 1; sizeClass < SizeClass.COUNT; sizeClass++) {
      long capacity = capacityBlocks[sizeClass];
      if (capacity > 0) {
        reclaimable += (capacity - usedBlocks[sizeClass]) * slabsOfClass[sizeClass] / capacity;
      }
    }
    return reclaimable * SLAB_BYTES;
  }

  /**
   * Whether defragmentation should move this block. True if the block's slab is being emptied
   * ("draining") and another slab has space.
   *
   * <p>As a side effect, this method may mark the block's slab as draining. The slab must be
   * sparsely used, and the remaining slabs must have room for all blocks of the size class. One
   * pass can therefore empty every draining slab, and no move is wasted.
   */
  boolean worthMoving(long block) {
    long header = headerOf(block);
    int sizeClass = rawInt(header + SIZE_CLASS);
    if (!isDraining(header) && shouldDrain(header, sizeClass)) {
      unlink(header, sizeClass);
      link(header, DRAINING + sizeClass);
      drainingCapacityBlocks[sizeClass] += rawInt(header + CAPACITY);
    }
    return isDraining(header) && withRoom[sizeClass] != 0;
  }

  private boolean shouldDrain(long header, int sizeClass) {
    long used = rawInt(header + USED);
    long capacity = rawInt(header + CAPACITY);
    long spare =
        capacityBlocks[sizeClass] - drainingCapacityBlocks[sizeClass] - usedBlocks[sizeClass];
    // Never empty the slab at the head of the list. New blocks are allocated from that slab,
    // including the ones that defragmentation moves.
    if (spare < capacity || header == withRoom[sizeClass]) {
      return false;
    }
    return 2 * used <= capacity
        || used * capacityBlocks[sizeClass] <= usedBlocks[sizeClass] * capacity;
  }

  private static boolean isDraining(long header) {
    return rawInt(header + LIST) >= DRAINING;
  }

  /** Takes a slab that defragmentation was emptying, and uses it for new allocations again. */
  private long reuseDrainingSlab(int sizeClass) {
    long header = withRoom[DRAINING + sizeClass];
    leaveList(header, sizeClass);
    link(header, sizeClass);
    return header;
  }

  private void leaveList(long header, int sizeClass) {
    if (isDraining(header)) {
      drainingCapacityBlocks[sizeClass] -= rawInt(header + CAPACITY);
    }
    unlink(header, rawInt(header + LIST));
  }

  /** Releases the cached empty slabs and chunks. */
  void trim() {
    for (int sizeClass = 1; sizeClass < SizeClass.COUNT; sizeClass++) {
      long header = withRoom[sizeClass];
      while (header != 0) {
        long next = rawLong(header + NEXT);
        if (rawInt(header + USED) == 0) {
          closeSlab(header, sizeClass);
        }
        header = next;
      }
    }
    long chunk = chunksWithRoom;
    while (chunk != 0) {
      long next = rawLong(chunk + CHUNK_NEXT);
      if (rawInt(chunk + CHUNK_FREE) == ALL_FREE) {
        unmapChunk(chunk);
      }
      chunk = next;
    }
  }

  /** Unmaps everything, blocks in use included. */
  void unmapAll() {
    long chunk = allChunks;
    while (chunk != 0) {
      long next = rawLong(chunk + CHUNK_ALL_NEXT);
      Pages.unmap(chunk, CHUNK_BYTES);
      chunk = next;
    }
    allChunks = 0;
    chunksWithRoom = 0;
    slabs = 0;
    Arrays.fill(withRoom, 0);
    Arrays.fill(slabsOfClass, 0);
  }

  private static long headerOf(long block) {
    return headerOfSlab(block & -SLAB_BYTES);
  }

  private static long headerOfSlab(long slab) {
    long colour = (slab / SLAB_BYTES) & 63;
    return slab + HEADER_BYTES + colour * HEADER_BYTES;
  }

  private long openSlab(int sizeClass) {
    MemoryWatch.require(SLAB_BYTES);
    long slab = takeSlab();
    long header = headerOfSlab(slab);
    int blockBytes = SizeClass.bytes(sizeClass);
    int capacity = (int) ((slab + SLAB_BYTES - header - HEADER_BYTES) / blockBytes);
    rawPutInt(header + SIZE_CLASS, sizeClass);
    rawPutInt(header + CAPACITY, capacity);
    rawPutInt(header + USED, 0);
    rawPutInt(header + BUMP, 0);
    rawPutLong(header + FREED, 0);
    link(header, sizeClass);
    slabs++;
    slabsOfClass[sizeClass]++;
    capacityBlocks[sizeClass] += capacity;
    if (Memory.CHECKED) {
      listener.opened(slab, header + HEADER_BYTES, blockBytes, capacity);
    }
    return header;
  }

  private void closeSlab(long header, int sizeClass) {
    leaveList(header, sizeClass);
    slabs--;
    slabsOfClass[sizeClass]--;
    capacityBlocks[sizeClass] -= rawInt(header + CAPACITY);
    long slab = header & -SLAB_BYTES;
    long chunk = slab & -CHUNK_BYTES;
    int free = rawInt(chunk + CHUNK_FREE);
    if (free == 0) {
      linkChunk(chunk);
    }
    free |= 1 << (int) ((slab - chunk) / SLAB_BYTES);
    rawPutInt(chunk + CHUNK_FREE, free);
    boolean only = rawLong(chunk + CHUNK_PREVIOUS) == 0 && rawLong(chunk + CHUNK_NEXT) == 0;
    if (free == ALL_FREE && !only) {
      unmapChunk(chunk);
    } else {
      useSmallPages(chunk, true);
      // The first page of a chunk holds the chunk's header and must keep its bytes.
      long from = slab == chunk ? slab + Pages.PAGE_BYTES : slab;
      Pages.discard(from, slab + SLAB_BYTES - from);
    }
  }

  private long takeSlab() {
    long chunk = chunksWithRoom;
    if (chunk == 0) {
      chunk = prepared.take(CHUNK_BYTES);
      if (allChunks != 0) {
        // The heap has outgrown its first chunk, so prefault the next chunk in the background.
        prepared.prepare(CHUNK_BYTES);
      }
      rawPutInt(chunk + CHUNK_FREE, ALL_FREE);
      linkChunk(chunk);
      rawPutLong(chunk + CHUNK_ALL_NEXT, allChunks);
      if (allChunks != 0) {
        rawPutLong(allChunks + CHUNK_ALL_PREVIOUS, chunk);
      }
      allChunks = chunk;
    }
    int free = rawInt(chunk + CHUNK_FREE);
    int index = Integer.numberOfTrailingZeros(free);
    free &= free - 1;
    rawPutInt(chunk + CHUNK_FREE, free);
    if (free == 0) {
      unlinkChunk(chunk);
      useSmallPages(chunk, false);
    }
    return chunk + index * SLAB_BYTES;
  }

  /**
   * Disables or enables huge pages for a chunk. Huge pages must be disabled when a slab returns its
   * memory to the OS. Otherwise the kernel's khugepaged thread would rebuild the huge page, and the
   * empty slab would occupy physical memory again. They are enabled again once all slabs of the
   * chunk are in use.
   */
  private static void useSmallPages(long chunk, boolean small) {
    if (small == (rawInt(chunk + CHUNK_SMALL_PAGES) != 0)) {
      return;
    }
    rawPutInt(chunk + CHUNK_SMALL_PAGES, small ? 1 : 0);
    if (small) {
      Pages.adviseSmall(chunk, CHUNK_BYTES);
    } else {
      PreparedPages.adviseHuge(chunk, CHUNK_BYTES);
    }
  }

  private void unmapChunk(long chunk) {
    unlinkChunk(chunk);
    long previous = rawLong(chunk + CHUNK_ALL_PREVIOUS);
    long next = rawLong(chunk + CHUNK_ALL_NEXT);
    if (previous == 0) {
      allChunks = next;
    } else {
      rawPutLong(previous + CHUNK_ALL_NEXT, next);
    }
    if (next != 0) {
      rawPutLong(next + CHUNK_ALL_PREVIOUS, previous);
    }
    Pages.unmap(chunk, CHUNK_BYTES);
  }

  private void linkChunk(long chunk) {
    rawPutLong(chunk + CHUNK_PREVIOUS, 0);
    rawPutLong(chunk + CHUNK_NEXT, chunksWithRoom);
    if (chunksWithRoom != 0) {
      rawPutLong(chunksWithRoom + CHUNK_PREVIOUS, chunk);
    }
    chunksWithRoom = chunk;
  }

  private void unlinkChunk(long chunk) {
    long previous = rawLong(chunk + CHUNK_PREVIOUS);
    long next = rawLong(chunk + CHUNK_NEXT);
    if (previous == 0) {
      chunksWithRoom = next;
    } else {
      rawPutLong(previous + CHUNK_NEXT, next);
    }
    if (next != 0) {
      rawPutLong(next + CHUNK_PREVIOUS, previous);
    }
  }

  private static boolean hasNeighbour(long header) {
    return rawLong(header + PREVIOUS) != 0 || rawLong(header + NEXT) != 0;
  }

  private void link(long header, int list) {
    long first = withRoom[list];
    rawPutInt(header + LIST, list);
    rawPutLong(header + PREVIOUS, 0);
    rawPutLong(header + NEXT, first);
    if (first != 0) {
      rawPutLong(first + PREVIOUS, header);
    }
    withRoom[list] = header;
  }

  private void unlink(long header, int list) {
    long previous = rawLong(header + PREVIOUS);
    long next = rawLong(header + NEXT);
    if (previous == 0) {
      withRoom[list] = next;
    } else {
      rawPutLong(previous + NEXT, next);
    }
    if (next != 0) {
      rawPutLong(next + PREVIOUS, previous);
    }
  }
}
