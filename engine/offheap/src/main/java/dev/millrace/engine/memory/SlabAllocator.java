package dev.millrace.engine.memory;

import dev.millrace.backlog.Environment;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * An off-heap allocator with size classes and exact accounting. Blocks are 8-byte aligned. A block
 * whose length is a multiple of 64 is also cache-line aligned, except in {@link Memory#CHECKED}
 * mode. Memory is uninitialized unless it comes from {@link #allocateZeroed}.
 *
 * <p>Blocks up to 32 KiB come from slabs. Lengths up to 256 bytes are rounded up to a multiple of
 * 8, and larger ones by at most 1/8. Empty slabs return to the OS. Blocks above 32 KiB use whole
 * pages, of which all but 8 MiB return to the OS when freed. Only blocks above 8 MiB get their own
 * mapping.
 *
 * <p>The checked mode detects memory errors. It records each block's exact length, where it was
 * allocated and whether it was freed. It also puts guard bytes after each block, fills freed blocks
 * with 0xDD and delays their reuse. The reported memory usage is the same in both modes.
 *
 * <p>Owned by: the first thread that allocates, until {@link #handOver()}. The checked mode
 * enforces this.
 */
public final class SlabAllocator implements AutoCloseable {
  /** Far more than any machine's memory; a larger request is a bug in the caller. */
  private static final long MAX_BYTES = 1L << 46;

  // Not final, because exchange() swaps them with another allocator's.
  private @Nullable CheckedHeap checked;
  private SlabHeap slabs;
  private PreparedPages prepared;
  private LargeBlocks large;
  private long usedBytes;
  private long allocatedBytes;
  private long softLimitBytes = Long.MAX_VALUE;
  private boolean closed;

  public SlabAllocator() {
    this(Environment.SYSTEM);
  }

  public SlabAllocator(Environment environment) {
    prepared = new PreparedPages(environment);
    large = new LargeBlocks(prepared);
    CheckedHeap checks = Memory.CHECKED ? new CheckedHeap(this) : null;
    checked = checks;
    slabs =
        new SlabHeap(
            prepared,
            (slab, firstBlock, blockBytes, capacity) ->
                Objects.requireNonNull(checks).opened(slab, firstBlock, blockBytes, capacity));
  }

  /**
   * Allocates a block.
   *
   * @param bytes the minimum size; 0 counts as 1
   * @return its address, never 0
   * @throws OutOfMemoryError if the OS refuses more memory
   */
  public long allocate(long bytes) {
    return allocate(bytes, BlockUse.OVERWRITTEN);
  }

  private long allocate(long bytes, BlockUse use) {
    requireLength(bytes);
    long block;
    if (Memory.CHECKED) {
      block = checkedHeap().allocate(bytes, use);
    } else {
      block = rawAllocate(bytes, use);
    }
    long accounted = accountedBytes(bytes);
    usedBytes += accounted;
    allocatedBytes += accounted;
    return block;
  }

  /**
   * Allocates a zero-filled block. If a large block gets fresh pages from the OS, they are already
   * zero, so this method does not touch them.
   */
  public long allocateZeroed(long bytes) {
    return zeroed(allocate(bytes, BlockUse.ZEROS), bytes);
  }

  /** Like {@link #allocateZeroed}, for randomly accessed tables, which benefit from huge pages. */
  public long allocateTable(long bytes) {
    return zeroed(allocate(bytes, BlockUse.TABLE), bytes);
  }

  /**
   * Like {@link #allocateTable}, for a hash table's buckets, which {@link #allocatedBytes()} leaves
   * out: one small entry can double them.
   */
  public long allocateBuckets(long bytes) {
    long table = allocateTable(bytes);
    allocatedBytes -= accountedBytes(bytes);
    return table;
  }

  private static long zeroed(long block, long bytes) {
    if (bytes <= SizeClass.MAX_BYTES) {
      Memory.fill(block, bytes, (byte) 0);
    }
    return block;
  }

  /**
   * Starts prefaulting memory in the background for an upcoming {@link #allocateTable} call with
   * exactly this length. Does nothing for a small table.
   *
   * @return true if the table can be allocated without waiting
   */
  public boolean prepare(long bytes) {
    return bytes <= SizeClass.MAX_BYTES
        || large.prepare(Memory.CHECKED ? CheckedHeap.rawBytesFor(bytes) : bytes);
  }

  /** Frees a block from this allocator. */
  public void free(long address) {
    if (Memory.CHECKED) {
      usedBytes -= accountedBytes(checkedHeap().free(address));
    } else {
      usedBytes -= sizeOf(address);
      rawFree(address);
    }
  }

  /**
   * Lends a large block to another thread for reading. The memory stays valid until the loan is
   * returned, even if the block is freed or the allocator is closed. While {@link #isLent} is true,
   * the owner must not modify or reallocate the block.
   *
   * @return null if the block is small, or too many blocks are lent
   */
  public @Nullable Loan lend(long block) {
    return LargeBlocks.isLarge(block) ? large.loans().lend(block) : null;
  }

  /** Whether another thread may still be reading the block (see {@link #lend}). */
  public boolean isLent(long block) {
    return large.loans().isLent(block);
  }

  /** Completes the deferred frees of blocks whose {@link Loan} has been returned. */
  public void freeReturnedLoans() {
    large.loans().freeReturned();
  }

  /**
   * Returns the block's usable size, which may be larger than the requested size. Call this before
   * using the extra bytes, or {@link Memory#CHECKED} mode reports the access as out of bounds.
   */
  public long usableBytes(long address) {
    if (Memory.CHECKED) {
      return checkedHeap().widen(address);
    }
    return LargeBlocks.isLarge(address)
        ? LargeBlocks.pageBytesOf(address) - LargeBlocks.HEADER_BYTES
        : SizeClass.bytes(SlabHeap.sizeClassOf(address));
  }

  /** This block's share of {@link #usedBytes()}, for {@code MEMORY USAGE}. */
  public long accountedBytesOf(long address) {
    if (Memory.CHECKED) {
      return accountedBytes(checkedHeap().requestedBytes(address));
    }
    return sizeOf(address);
  }

  /** The amount that a block of this length adds to {@link #usedBytes()}. */
  public static long accountedBytes(long bytes) {
    return bytes <= SizeClass.MAX_BYTES
        ? SizeClass.bytes(SizeClass.of(bytes))
        : LargeBlocks.pageBytesFor(bytes);
  }

  /**
   * Resizes a block, preserving its content up to the smaller length.
   *
   * @return the new address; if it differs, the old block has been freed
   */
  public long reallocate(long address, long bytes) {
    requireLength(bytes);
    if (Memory.CHECKED) {
      return checkedReallocate(address, bytes);
    }
    boolean wasLarge = LargeBlocks.isLarge(address);
    if (wasLarge && bytes > SizeClass.MAX_BYTES) {
      long change = LargeBlocks.pageBytesFor(bytes) - LargeBlocks.pageBytesOf(address);
      long moved = large.reallocate(address, bytes);
      usedBytes += change;
      allocatedBytes += Math.max(0, change);
      return moved;
    }
    if (!wasLarge
        && bytes <= SizeClass.MAX_BYTES
        && SlabHeap.sizeClassOf(address) == SizeClass.of(bytes)) {
      return address;
    }
    long kept = Math.min(bytes, usableBytes(address));
    long moved = allocate(bytes);
    Memory.rawCopy(address, moved, kept);
    free(address);
    return moved;
  }

  private long checkedReallocate(long address, long bytes) {
    long kept = Math.min(bytes, checkedHeap().widen(address));
    // Always move the block, to catch callers that keep the old address.
    long moved = allocate(bytes);
    Memory.rawCopy(address, moved, kept);
    free(address);
    return moved;
  }

  /**
   * Returns the whole pages in a range of a large block to the OS; they then read as zeros. The
   * accounting does not change. Does nothing for slab blocks.
   */
  public void discard(long block, long offset, long bytes) {
    if (LargeBlocks.isLarge(block)) {
      LargeBlocks.discard(block + offset, bytes);
    }
  }

  /** How much of {@link #reservedBytes()} defragmentation could return to the OS. */
  public long reclaimableBytes() {
    return slabs.reclaimableBytes();
  }

  /**
   * Whether a block of this length gets its own pages, and is therefore never moved by
   * defragmentation.
   */
  public static boolean isImmovable(long bytes) {
    return bytes > SizeClass.MAX_BYTES;
  }

  /** Whether moving this block would help to empty its slab. */
  boolean worthMoving(long block) {
    return slabs.worthMoving(block);
  }

  /** Copies a slab block, including its unused tail, to a new block and frees the original. */
  long move(long block) {
    long usable = usableBytes(block);
    long moved = allocate(usable);
    Memory.rawCopy(block, moved, usable);
    free(block);
    return moved;
  }

  /** Releases memory that was {@link #prepare prefaulted} for tables but never used. */
  public void releasePrepared() {
    prepared.releaseTables();
  }

  /**
   * Sets the soft limit on {@link #usedBytes()} that {@link #hasRoomFor} checks. The allocator does
   * not enforce the limit. Its owner is expected to free memory above the limit, for example by
   * evicting keys.
   */
  public void softLimit(long bytes) {
    softLimitBytes = bytes;
  }

  public long softLimitBytes() {
    return softLimitBytes;
  }

  /**
   * Whether a block of this length fits the {@link #softLimit soft limit}; for optional
   * allocations.
   */
  public boolean hasRoomFor(long bytes) {
    return accountedBytes(bytes) <= softLimitBytes - usedBytes;
  }

  /** Allocated bytes, rounded up to size classes or, for large blocks, to whole pages. */
  public long usedBytes() {
    return usedBytes;
  }

  /** All that was ever added to {@link #usedBytes()}, except {@link #allocateBuckets}. */
  public long allocatedBytes() {
    return allocatedBytes;
  }

  /** Bytes of the slabs in use and of the pages of large blocks. */
  public long reservedBytes() {
    return slabs.reservedBytes() + large.reservedBytes();
  }

  /**
   * Returns cached memory to the OS: empty slabs, empty regions, and pages that were prefaulted for
   * hash tables but never used.
   */
  public void trim() {
    if (Memory.CHECKED) {
      checkedHeap().releaseQuarantine();
    }
    slabs.trim();
    large.trim();
    releasePrepared();
  }

  /** Lets the next thread that allocates or frees become the owner. */
  public void handOver() {
    if (Memory.CHECKED) {
      checkedHeap().handOver();
    }
  }

  /**
   * Swaps the contents of two allocators. All blocks keep their addresses. The thread that owns
   * each allocator must first call {@link #handOver}.
   */
  public void exchange(SlabAllocator other) {
    CheckedHeap otherChecked = other.checked;
    SlabHeap otherSlabs = other.slabs;
    LargeBlocks otherLarge = other.large;
    PreparedPages otherPrepared = other.prepared;
    long otherUsed = other.usedBytes;
    other.checked = checked;
    other.slabs = slabs;
    other.large = large;
    other.prepared = prepared;
    other.usedBytes = usedBytes;
    checked = otherChecked;
    slabs = otherSlabs;
    large = otherLarge;
    prepared = otherPrepared;
    usedBytes = otherUsed;
    if (Memory.CHECKED) {
      checkedHeap().attachTo(this);
      other.checkedHeap().attachTo(other);
    }
  }

  /** Unmaps everything, including live blocks, without a leak check. */
  public void abandon() {
    if (closed) {
      return;
    }
    if (Memory.CHECKED) {
      checkedHeap().abandon();
    }
    closed = true;
    slabs.unmapAll();
    large.unmapAll();
    prepared.close();
    usedBytes = 0;
  }

  /**
   * Unmaps everything. A second call does nothing.
   *
   * @throws MemoryFaultError in {@link Memory#CHECKED} mode if blocks have leaked; the message
   *     lists their allocation sites
   */
  @Override
  public void close() {
    if (closed) {
      return;
    }
    closed = true;
    String leaks = Memory.CHECKED ? checkedHeap().close() : "";
    slabs.unmapAll();
    large.unmapAll();
    prepared.close();
    usedBytes = 0;
    if (!leaks.isEmpty()) {
      throw new MemoryFaultError(MemoryFaultError.Fault.LEAK, leaks);
    }
  }

  long rawAllocate(long bytes, BlockUse use) {
    if (bytes <= SizeClass.MAX_BYTES) {
      return slabs.allocate(SizeClass.of(bytes));
    }
    return large.allocate(bytes, use);
  }

  void rawFree(long address) {
    if (LargeBlocks.isLarge(address)) {
      large.free(address);
    } else {
      slabs.free(address);
    }
  }

  private static long sizeOf(long address) {
    return LargeBlocks.isLarge(address)
        ? LargeBlocks.pageBytesOf(address)
        : SizeClass.bytes(SlabHeap.sizeClassOf(address));
  }

  private CheckedHeap checkedHeap() {
    return Objects.requireNonNull(checked);
  }

  private void requireLength(long bytes) {
    if (bytes < 0 || bytes > MAX_BYTES) {
      throw new IllegalArgumentException("cannot allocate " + bytes + " bytes");
    }
    if (closed) {
      throw new IllegalStateException("the allocator is closed");
    }
  }
}
