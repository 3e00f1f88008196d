package dev.millrace.engine.net.transport;

import java.lang.foreign.MemorySegment;

/**
 * An ordered list of memory ranges for one gathering send. All sockets of an event loop share one
 * instance.
 *
 * <p>Owned by: that event loop.
 */
public final class Spans {
  static final int COUNT_MAX = 64;

  /**
   * Maximum bytes per send, so that one socket cannot keep the event loop in a system call for
   * long.
   */
  private static final int BYTES_MAX = 1 << 20;

  /**
   * A segment that covers the whole address space, so that any address can be accessed. The bytes
   * to send may lie in memory that the server's allocator does not manage.
   */
  private static final MemorySegment ALL = MemorySegment.NULL.reinterpret(Long.MAX_VALUE);

  private final long[] addresses = new long[COUNT_MAX];
  private final int[] lengths = new int[COUNT_MAX];
  private int count;
  private int bytes;

  public void clear() {
    count = 0;
    bytes = 0;
  }

  /** Appends as much of a range as fits. Returns whether there is room for another range. */
  public boolean add(long address, int length) {
    if (length > 0) {
      addresses[count] = address;
      lengths[count] = Math.min(length, BYTES_MAX - bytes);
      bytes += lengths[count];
      count++;
    }
    return count < COUNT_MAX && bytes < BYTES_MAX;
  }

  /** The total length of all ranges. */
  public int bytes() {
    return bytes;
  }

  /**
   * Copies up to {@code maxBytes} bytes to {@code target}, skipping the first {@code skip} bytes.
   * Returns the number copied.
   */
  public int copy(int skip, long target, int maxBytes) {
    int toSkip = skip;
    int copied = 0;
    for (int i = 0; i < count && copied < maxBytes; i++) {
      int n = Math.min(lengths[i] - toSkip, maxBytes - copied);
      if (n > 0) {
        MemorySegment.copy(ALL, addresses[i] + toSkip, ALL, target + copied, n);
        copied += n;
      }
      toSkip = Math.max(0, toSkip - lengths[i]);
    }
    return copied;
  }

  int count() {
    return count;
  }

  long address(int i) {
    return addresses[i];
  }

  int length(int i) {
    return lengths[i];
  }
}
