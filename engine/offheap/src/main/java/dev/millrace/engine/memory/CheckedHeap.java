package dev.millrace.engine.memory;

import dev.millrace.engine.memory.MemoryFaultError.Fault;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The state for detecting memory errors in one {@link SlabAllocator} (see {@link Memory#CHECKED}):
 * block lengths, allocation sites, guard bytes, and a quarantine that delays the reuse of freed
 * blocks.
 *
 * <p>Owned by: the thread of its allocator.
 */
final class CheckedHeap {
  /**
   * Unused bytes after every block, to detect overruns. A whole cache line, so that
   * cache-line-sized blocks stay aligned.
   */
  private static final int GUARD_BYTES = 64;

  private static final int QUARANTINE_BLOCKS = 1024;
  private static final long QUARANTINE_BYTES = 1 << 20;

  /** Recording a call site is slow, so after this many calls only one in 16 is recorded. */
  private static final int SITES_UNSAMPLED = 256;

  private static final int SITES_ONE_IN = Boolean.getBoolean("millrace.memory.sites") ? 1 : 16;

  private static final byte FRESH = (byte) 0xCD;
  private static final byte DEAD = (byte) 0xDD;

  private SlabAllocator allocator;
  private final Map<Long, Shadow> shadows = new HashMap<>();
  private final ArrayDeque<Long> quarantine = new ArrayDeque<>();
  private long quarantinedBytes;
  private long calls;
  private @Nullable Thread owner;

  CheckedHeap(SlabAllocator allocator) {
    this.allocator = allocator;
  }

  void opened(long slab, long firstBlock, int blockBytes, int capacity) {
    Shadow shadow = new Shadow(this, firstBlock, blockBytes, capacity);
    CheckedMemory.register(slab, SlabHeap.SLAB_BYTES, shadow);
    shadows.put(slab, shadow);
  }

  /** The size allocated for a request, including the guard bytes. */
  static long rawBytesFor(long bytes) {
    return usableBytesFor(bytes) + GUARD_BYTES;
  }

  long allocate(long bytes, BlockUse use) {
    requireOwner();
    long usable = usableBytesFor(bytes);
    long block = allocator.rawAllocate(rawBytesFor(bytes), use);
    if (LargeBlocks.isLarge(block)) {
      // The block may be larger than requested. Track all of it, because widen() may later make the
      // extra bytes accessible.
      Shadow shadow = Shadow.single(this, block, usable);
      shadow.allocate(block, bytes, site());
      long base = block - LargeBlocks.HEADER_BYTES;
      CheckedMemory.register(base, LargeBlocks.pageBytesOf(block), shadow);
      shadows.put(base, shadow);
    } else {
      shadow(block).allocate(block, bytes, site());
    }
    if (bytes <= SizeClass.MAX_BYTES) {
      Memory.rawFill(block, usable, FRESH);
    }
    return block;
  }

  /** Frees a block and returns the length that it was allocated with. */
  long free(long block) {
    requireOwner();
    Shadow shadow = shadow(block);
    long bytes = shadow.free(block, site());
    if (LargeBlocks.isLarge(block)) {
      shadows.remove(block - LargeBlocks.HEADER_BYTES);
      allocator.rawFree(block);
      return bytes;
    }
    long usable = usableBytesFor(bytes);
    Memory.rawFill(block, usable, DEAD);
    quarantine.add(block);
    quarantinedBytes += shadow.blockBytes;
    while (quarantine.size() > QUARANTINE_BLOCKS || quarantinedBytes > QUARANTINE_BYTES) {
      releaseOldest();
    }
    return bytes;
  }

  private AllocationSite site() {
    calls++;
    return calls <= SITES_UNSAMPLED || calls % SITES_ONE_IN == 0
        ? AllocationSite.here()
        : AllocationSite.NOT_RECORDED;
  }

  void releaseQuarantine() {
    while (!quarantine.isEmpty()) {
      releaseOldest();
    }
  }

  private void releaseOldest() {
    long block = quarantine.remove();
    Shadow shadow = shadow(block);
    quarantinedBytes -= shadow.blockBytes;
    // Detect writes after free that went through a MemorySegment or ByteBuffer, which bypass the
    // access checks.
    if (Memory.rawLong(block) != 0xDDDDDDDDDDDDDDDDL) {
      throw shadow.fault(block, 8);
    }
    allocator.rawFree(block);
  }

  long requestedBytes(long block) {
    return shadow(block).requestedBytes(block);
  }

  /**
   * Extends a block's valid range from its requested length to its usable length. Returns the
   * usable length.
   */
  long widen(long block) {
    long usable = usableBytesFor(requestedBytes(block));
    shadow(block).widen(block, usable);
    return usable;
  }

  void handOver() {
    owner = null;
  }

  /**
   * Call when another allocator takes over the tracked blocks. Also resets the thread check: the
   * next thread that allocates or frees becomes the owning thread.
   */
  void attachTo(SlabAllocator newAllocator) {
    allocator = newAllocator;
    owner = null;
  }

  /** Drops all tracking state without a leak check. */
  void abandon() {
    quarantine.clear();
    quarantinedBytes = 0;
    shadows.values().forEach(Shadow::abandon);
    shadows.clear();
  }

  /** Drops all tracking state and returns a leak report, which is empty if nothing leaked. */
  String close() {
    releaseQuarantine();
    Map<String, List<Long>> leaks = new LinkedHashMap<>();
    for (Shadow shadow : shadows.values()) {
      shadow.forEachLive((site, bytes) ->
          leaks.computeIfAbsent(String.valueOf(site), key -> new ArrayList<>()).add(bytes));
      shadow.abandon();
    }
    shadows.clear();
    StringBuilder text = new StringBuilder();
    leaks.forEach((site, lengths) ->
        text.append(text.isEmpty() ? "" : "\n")
            .append(lengths.size())
            .append(" allocations of ")
            .append(lengths.stream().mapToLong(Long::longValue).sum())
            .append(" bytes in all never freed, allocated")
            .append(site));
    return text.toString();
  }

  private Shadow shadow(long block) {
    Shadow shadow = CheckedMemory.shadowOf(block);
    if (shadow == null || shadow.owner != this) {
      throw new MemoryFaultError(
          Fault.NOT_AN_ALLOCATION,
          "0x" + Long.toHexString(block) + " was not allocated by this allocator");
    }
    return shadow;
  }

  private static long usableBytesFor(long bytes) {
    return bytes <= SizeClass.MAX_BYTES
        ? SizeClass.bytes(SizeClass.of(bytes))
        : LargeBlocks.pageBytesFor(bytes) - LargeBlocks.HEADER_BYTES;
  }

  private void requireOwner() {
    Thread current = Thread.currentThread();
    if (owner == null) {
      owner = current;
    } else if (owner != current) {
      throw new MemoryFaultError(
          Fault.WRONG_THREAD,
          "the allocator belongs to thread "
              + owner.getName()
              + " and is used by "
              + current.getName()
              + "; handOver() passes it on");
    }
  }
}
