package dev.millrace.engine.net.transport;

import java.lang.foreign.MemorySegment;

/**
 * The ranges of memory for one send, in order. One instance serves all links of an event loop.
 *
 * <p>Owned by: that event loop.
 */
public final class Spans {
  static final int COUNT_MAX = 64;

  /** Bounds the time for which one socket keeps the loop in a system call. */
  private static final int BYTES_MAX = 1 << 20;

  /** Unchecked, because a span may lie in memory that the server's allocator does not know. */
  private static final MemorySegment ALL = MemorySegment.NULL.reinterpret(Long.MAX_VALUE);

  private final long[] addresses = new long[COUNT_MAX];
  private final int[] lengths = new int[COUNT_MAX];
  private int count;
  private int bytes;

  public void clear() {
    count = 0;
    bytes = 0;
  }

  /** Appends as much of a range as fits; returns whether another may follow. */
  public boolean add(long address, int length) {
    if (length > 0) {
      addresses[count] = address;
      lengths[count] = Math.min(length, BYTES_MAX - bytes);
      bytes += lengths[count];
      count++;
    }
    return count < COUNT_MAX && bytes < BYTES_MAX;
  }

  /** The bytes of all ranges. */
  public int bytes() {
    return bytes;
  }

  /** Copies the bytes after the first {@code skip}, at most {@code most}; returns how many. */
  public int copy(int skip, long target, int most) {
    int toSkip = skip;
    int copied = 0;
    for (int i = 0; i < count && copied < most; i++) {
      int n = Math.min(lengths[i] - toSkip, most - copied);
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
