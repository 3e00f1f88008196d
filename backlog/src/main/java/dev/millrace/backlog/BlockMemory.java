package dev.millrace.backlog;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Maps and unmaps block memory with {@code mmap(2)} and {@code munmap(2)}.
 *
 * <p>{@link Arena} would stall the appending thread: closing a shared arena requires a handshake
 * with every thread, and allocation zero-fills every page. The kernel zeroes anonymous pages on
 * first write and reclaims them immediately on unmap. The constants are Linux-specific.
 *
 * <p>Thread-safe; the only state is a counter.
 */
final class BlockMemory {
  /** The whole address space, for access by absolute address; address 0 is never valid. */
  static final MemorySegment ALL = MemorySegment.NULL.reinterpret(Long.MAX_VALUE);

  private static final int PROT_READ_WRITE = 0x1 | 0x2;
  private static final int MAP_PRIVATE_ANONYMOUS = 0x02 | 0x20;

  private static final SystemCall MMAP = SystemCall.returningLong("mmap");
  private static final SystemCall MUNMAP = SystemCall.returningInt("munmap");

  private static final AtomicLong MAPPED_BYTES = new AtomicLong();

  private BlockMemory() {}

  /**
   * Maps {@code bytes} of zeroed private memory and returns its page-aligned address.
   *
   * @throws OutOfMemoryError if mmap fails
   */
  static long map(long bytes) {
    long address = MMAP.call(0, bytes, PROT_READ_WRITE, MAP_PRIVATE_ANONYMOUS, -1, 0);
    if (address < 0) {
      throw new OutOfMemoryError(
          "cannot allocate "
              + bytes
              + " bytes for a backlog block: "
              + SystemCall.describe(address));
    }
    MAPPED_BYTES.addAndGet(bytes);
    Mappings.mapped(address, bytes);
    return address;
  }

  /** Unmaps memory returned by {@link #map}; the address becomes invalid. */
  static void unmap(long address, long bytes) {
    long result = MUNMAP.call(address, bytes);
    Check.that(result == 0, "munmap(%d, %d) failed", address, bytes);
    MAPPED_BYTES.addAndGet(-bytes);
    Mappings.unmapped(address, bytes);
  }

  /** Bytes currently mapped by all backlogs in the process, for leak tests. */
  static long mappedBytes() {
    return MAPPED_BYTES.get();
  }
}
