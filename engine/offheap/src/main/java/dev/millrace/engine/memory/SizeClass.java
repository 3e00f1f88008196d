package dev.millrace.engine.memory;

/**
 * The block sizes that slabs offer. Up to 256 bytes, every multiple of 8 is a size class. From
 * there to 32 KiB, each doubling is divided into eight steps: 288, 320, ..., 512, 576 and so on.
 * Rounding up to such a size wastes at most 1/8. Classes are numbered from 1.
 */
final class SizeClass {
  /** The largest block size served from a slab. Larger allocations get their own pages. */
  static final int MAX_BYTES = 32 * 1024;

  static final int COUNT = 89;
  private static final int LINEAR_CLASSES = 32;

  private SizeClass() {}

  /** The smallest class that holds {@code bytes}, for 0 to {@link #MAX_BYTES}. */
  static int of(long bytes) {
    if (bytes <= 256) {
      return bytes == 0 ? 1 : (int) ((bytes + 7) >>> 3);
    }
    int last = (int) bytes - 1;
    int log2 = 31 - Integer.numberOfLeadingZeros(last);
    return LINEAR_CLASSES + (log2 - 8) * 8 + (last >>> (log2 - 3)) - 7;
  }

  /** Returns the block size of a size class, in bytes. */
  static int bytes(int sizeClass) {
    if (sizeClass <= LINEAR_CLASSES) {
      return sizeClass << 3;
    }
    int above = sizeClass - LINEAR_CLASSES - 1;
    return (9 + (above & 7)) << (5 + (above >>> 3));
  }
}
