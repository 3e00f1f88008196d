package dev.millrace.engine.memory;

import dev.millrace.backlog.Mappings;
import dev.millrace.backlog.SystemCall;
import java.lang.foreign.Arena;
import java.util.concurrent.atomic.LongAdder;

/**
 * Anonymous private pages straight from the system (mmap, munmap, mremap and madvise of Linux).
 * Fresh pages read as zeros and cost nothing until they are touched.
 *
 * <p>Threads: any.
 */
public final class Pages {
  /** The kernel's page size: 4 KiB on x86-64; 4, 16 or 64 KiB on aarch64. */
  public static final long PAGE_BYTES = SystemCall.returningInt("getpagesize").call(0);

  /**
   * Size and alignment of a transparent huge page with 4 KiB pages. With larger pages it is merely
   * a multiple of the page size.
   */
  public static final long HUGE_PAGE_BYTES = 2L << 20;

  private static final int PROT_READ_WRITE = 1 | 2;
  private static final int MAP_PRIVATE_ANONYMOUS_NORESERVE = 0x02 | 0x20 | 0x4000;
  private static final int MREMAP_MAYMOVE = 1;
  private static final int MREMAP_FIXED = 2;
  private static final int MADV_DONTNEED = 4;
  private static final int MADV_HUGEPAGE = 14;
  private static final int MADV_NOHUGEPAGE = 15;
  private static final int MADV_POPULATE_WRITE = 23;
  private static final long NO_MEMORY = -12;
  private static final int CALLING_THREAD = 0;
  private static final int SCHED_BATCH = 3;

  private static final SystemCall MMAP = SystemCall.returningLong("mmap");
  private static final SystemCall MUNMAP = SystemCall.returningInt("munmap");
  private static final SystemCall MADVISE = SystemCall.returningInt("madvise");
  private static final SystemCall MREMAP = SystemCall.returningLong("mremap");
  private static final SystemCall SET_SCHEDULER = SystemCall.returningInt("sched_setscheduler");
  private static final LongAdder MAPPED_BYTES = new LongAdder();

  private Pages() {}

  /** Rounds up to whole pages. */
  public static long roundUp(long bytes) {
    return (bytes + PAGE_BYTES - 1) & -PAGE_BYTES;
  }

  /**
   * Maps zeroed pages.
   *
   * @param bytes length, rounded up to whole pages
   * @return the page-aligned address
   * @throws MemoryRefusedError if mmap fails; the message has the length and errno
   */
  public static long map(long bytes) {
    if (bytes <= 0) {
      throw new IllegalArgumentException("a mapping has at least one byte, asked for " + bytes);
    }
    long rounded = roundUp(bytes);
    long address = MMAP.call(0, rounded, PROT_READ_WRITE, MAP_PRIVATE_ANONYMOUS_NORESERVE, -1, 0);
    if (address < 0) {
      throw new MemoryRefusedError(
          MemoryRefusedError.Source.OPERATING_SYSTEM,
          "cannot allocate "
              + rounded
              + " bytes of memory (mmap: "
              + SystemCall.describe(address)
              + "; mapped so far: "
              + mappedBytes()
              + " bytes)");
    }
    MAPPED_BYTES.add(rounded);
    Mappings.mapped(address, rounded);
    return address;
  }

  /**
   * Maps zeroed pages at a multiple of {@code alignment}.
   *
   * @param alignment a power of two, at least one page
   */
  public static long mapAligned(long bytes, long alignment) {
    long rounded = roundUp(bytes);
    long wide = map(rounded + alignment - PAGE_BYTES);
    long address = (wide + alignment - 1) & -alignment;
    if (address > wide) {
      unmap(wide, address - wide);
    }
    long end = wide + rounded + alignment - PAGE_BYTES;
    if (end > address + rounded) {
      unmap(address + rounded, end - address - rounded);
    }
    return address;
  }

  /** Unmaps pages. Accessing them afterwards crashes the process. */
  public static void unmap(long address, long bytes) {
    long rounded = roundUp(bytes);
    long result = MUNMAP.call(address, rounded);
    if (result == NO_MEMORY) {
      // munmap failed because it would split a mapping in two, and the process already has as many
      // mappings as the kernel allows. Release the physical memory instead, and leave the addresses
      // mapped.
      discard(address, rounded);
      return;
    }
    if (result < 0) {
      throw new IllegalStateException(
          "munmap of "
              + rounded
              + " bytes at "
              + address
              + " failed: "
              + SystemCall.describe(result));
    }
    MAPPED_BYTES.add(-rounded);
    Mappings.unmapped(address, rounded);
  }

  /**
   * Resizes a mapping in place.
   *
   * @return false, without any change, if the following addresses are in use
   */
  static boolean resize(long address, long oldBytes, long newBytes) {
    long result = MREMAP.call(address, roundUp(oldBytes), roundUp(newBytes));
    if (result < 0) {
      return false;
    }
    MAPPED_BYTES.add(roundUp(newBytes) - roundUp(oldBytes));
    Mappings.unmapped(address, roundUp(oldBytes));
    Mappings.mapped(address, roundUp(newBytes));
    return true;
  }

  /**
   * Moves a mapping's pages to {@code to} without copying them. The target must already be mapped
   * with length {@code newBytes}.
   */
  static void remap(long from, long oldBytes, long to, long newBytes) {
    long result =
        MREMAP.call(
            from, roundUp(oldBytes), roundUp(newBytes), MREMAP_MAYMOVE | MREMAP_FIXED, to, 0);
    if (result < 0) {
      throw new MemoryRefusedError(
          MemoryRefusedError.Source.OPERATING_SYSTEM,
          "mremap of "
              + oldBytes
              + " to "
              + newBytes
              + " bytes failed: "
              + SystemCall.describe(result));
    }
    MAPPED_BYTES.add(-roundUp(oldBytes));
    Mappings.unmapped(from, roundUp(oldBytes));
  }

  /**
   * Requests transparent huge pages, which avoid most TLB misses on random access. Only a hint;
   * ignored if the kernel lacks support.
   */
  public static void adviseHuge(long address, long bytes) {
    advise(address, bytes, MADV_HUGEPAGE);
  }

  /**
   * Maps the pages of a range that is about to be written, which costs less than a fault for each.
   * Only a hint; Linux before 5.14 ignores it.
   */
  static void populate(long address, long bytes) {
    long start = address & -PAGE_BYTES;
    advise(start, address + bytes - start, MADV_POPULATE_WRITE);
  }

  /** Disables huge pages for a sparsely used range. Only a hint. */
  static void adviseSmall(long address, long bytes) {
    advise(address, bytes, MADV_NOHUGEPAGE);
  }

  /** Returns whole pages' physical memory to the OS; they stay mapped and read as zeros. */
  public static void discard(long address, long bytes) {
    if (bytes != roundUp(bytes)) {
      // The kernel would round the length up, and zero the data behind it.
      throw new IllegalArgumentException(bytes + " bytes are not whole pages");
    }
    advise(address, bytes, MADV_DONTNEED);
  }

  private static void advise(long address, long bytes, int advice) {
    long result = MADVISE.call(address, bytes, advice);
    if (result < 0 && advice == MADV_DONTNEED) {
      throw new IllegalStateException(
          "madvise of "
              + bytes
              + " bytes at "
              + address
              + " failed: "
              + SystemCall.describe(result));
    }
  }

  /**
   * Keeps the calling thread from preempting others when it wakes; its share of a core stays the
   * same. Only a hint.
   */
  static void scheduleAsBatch() {
    try (Arena arena = Arena.ofConfined()) {
      // A sched_param with priority 0.
      long _ = SET_SCHEDULER.call(CALLING_THREAD, SCHED_BATCH, arena.allocate(64).address());
    }
  }

  /** Bytes currently mapped through this class, process-wide. */
  public static long mappedBytes() {
    return MAPPED_BYTES.sum();
  }
}
