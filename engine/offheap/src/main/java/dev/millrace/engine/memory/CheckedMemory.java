package dev.millrace.engine.memory;

import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import org.jspecify.annotations.Nullable;

/**
 * Maps each page of the address space to its {@link Shadow}, so that {@link Memory#CHECKED} mode
 * can validate accesses. Externally allocated ranges may be unaligned and are kept in a separate
 * sorted map.
 *
 * <p>Thread-safe. Registration takes a lock. Lookups need none, because a range is registered
 * before its address is published.
 */
final class CheckedMemory {
  private static final int PAGE_BITS = 12;
  private static final int LEAF_BITS = 18;
  private static final int ROOT_BITS = 18;
  private static final int LEAF_MASK = (1 << LEAF_BITS) - 1;

  /** A two-level page table for a 48-bit address space; leaves are created on demand. */
  private static final @Nullable Leaf[] PAGES = new Leaf[Memory.CHECKED ? 1 << ROOT_BITS : 0];

  /** A page table leaf, with the {@link Shadow} of each of 2^18 consecutive pages. */
  private static final class Leaf {
    final @Nullable Shadow[] shadows = new Shadow[1 << LEAF_BITS];
  }

  private static final ConcurrentSkipListMap<Long, Shadow> ADOPTED = new ConcurrentSkipListMap<>();

  private CheckedMemory() {}

  /**
   * Throws unless the range may be accessed. It must lie entirely within one live allocation, one
   * open {@link Region}, or one external buffer registered by {@link Memory#adopt}.
   */
  static void require(long address, long bytes) {
    if (bytes == 0) {
      return;
    }
    Shadow shadow = bytes < 0 ? null : shadowOf(address);
    if (shadow == null || !(shadow.holds(address, bytes) || isAdopted(address, bytes))) {
      fail(address, bytes, shadow);
    }
  }

  /**
   * Whether the range is external memory that was registered by {@link Memory#adopt}.
   *
   * <p>The page table can be wrong about such memory. A simulated crash unmaps memory but leaves
   * its {@link Shadow} in the table, and malloc may then reuse those addresses.
   */
  private static boolean isAdopted(long address, long bytes) {
    Map.Entry<Long, Shadow> adopted = ADOPTED.floorEntry(address);
    return adopted != null && adopted.getValue().holds(address, bytes);
  }

  private static void fail(long address, long bytes, @Nullable Shadow shadow) {
    if (shadow == null) {
      throw new MemoryFaultError(
          MemoryFaultError.Fault.WILD_ACCESS,
          "access to "
              + bytes
              + " bytes at 0x"
              + Long.toHexString(address)
              + " belongs to no allocation");
    }
    throw shadow.fault(address, bytes);
  }

  /**
   * Returns the {@link Shadow} that tracks the current or most recent allocation at the address.
   */
  static @Nullable Shadow shadowOf(long address) {
    long page = address >>> PAGE_BITS;
    if (page >>> (LEAF_BITS + ROOT_BITS) != 0) {
      return null;
    }
    Leaf leaf = PAGES[(int) (page >>> LEAF_BITS)];
    Shadow shadow = leaf == null ? null : leaf.shadows[(int) (page & LEAF_MASK)];
    if (shadow != null && shadow.holds(address, 1)) {
      return shadow;
    }
    Map.Entry<Long, Shadow> adopted = ADOPTED.floorEntry(address);
    return adopted != null && (shadow == null || adopted.getValue().holds(address, 1))
        ? adopted.getValue()
        : shadow;
  }

  static synchronized void register(long address, long bytes, Shadow shadow) {
    long last = (address + Math.max(1, bytes) - 1) >>> PAGE_BITS;
    for (long page = address >>> PAGE_BITS; page <= last; page++) {
      int root = (int) (page >>> LEAF_BITS);
      Leaf leaf = PAGES[root];
      if (leaf == null) {
        leaf = new Leaf();
        PAGES[root] = leaf;
      }
      leaf.shadows[(int) (page & LEAF_MASK)] = shadow;
    }
  }

  static void regionOpened(long address, long bytes) {
    register(address, bytes, Shadow.single(null, address, bytes));
  }

  static void regionClosed(long address, long bytes) {
    Shadow shadow = shadowOf(address);
    if (shadow == null || bytes <= 0) {
      throw new IllegalStateException("a region that was never opened");
    }
    shadow.free(address, AllocationSite.here());
  }

  static void adopt(long address, long bytes) {
    Shadow shadow = new Shadow(null, address, Math.max(1, bytes), 1);
    shadow.allocate(address, bytes, AllocationSite.here());
    ADOPTED.subMap(address, address + bytes).clear();
    ADOPTED.put(address, shadow);
  }

  static void disown(long address) {
    ADOPTED.remove(address);
  }
}
