package dev.millrace.engine.struct;

import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.SlabAllocator;

/**
 * A power-of-two array of buckets, indexed by the lowest {@code log2} bits of the hash.
 *
 * <p>A bucket stores 16 bits of each entry's hash as a fingerprint. With 2^10 buckets, for example,
 * the index is bits 0 to 9 and the fingerprint is bits 8 to 23. In general, the fingerprint starts
 * at {@code log2} rounded down to a multiple of 8 ({@link #fingerprintShift}). So at least 9 of its
 * bits can differ between the entries of one bucket.
 *
 * <p>When the table doubles, the index needs one more hash bit. The fingerprint already holds that
 * bit, so the keys need not be read and hashed again. The exception is every eighth doubling, when
 * the fingerprint moves up by 8 bits.
 *
 * <p>Owned by: executor thread.
 */
final class DictTable {
  private static final long DISCARD_BYTES = 2L << 20;

  long base;
  int log2;
  long mask;
  int fingerprintShift;

  void set(long base, int log2) {
    assert (base & (Bucket.BYTES - 1)) == 0 : "a bucket must be one cache line";
    this.base = base;
    this.log2 = log2;
    this.mask = (1L << log2) - 1;
    this.fingerprintShift = fingerprintShift(log2);
  }

  void allocate(SlabAllocator memory, int newLog2) {
    set(memory.allocateBuckets(bytes(newLog2)), newLog2);
  }

  /** Returns the size in bytes of a table with 2^log2 buckets. */
  static long bytes(int log2) {
    return (long) Bucket.BYTES << log2;
  }

  void free(SlabAllocator memory) {
    memory.free(base);
    base = 0;
  }

  long buckets() {
    return mask + 1;
  }

  long bucket(long hash) {
    return base + ((hash & mask) << Bucket.SHIFT);
  }

  long bucketAt(long index) {
    return base + (index << Bucket.SHIFT);
  }

  /**
   * Extracts the 16-bit fingerprint from a hash. Returns it in the top 16 bits, which is where a
   * bucket slot stores it.
   */
  long fingerprint(long hash) {
    return (hash >>> fingerprintShift) << Bucket.FINGERPRINT_SHIFT;
  }

  /** Like {@link #fingerprint(long)}, for a table of 2^log2 buckets. */
  static long fingerprint(long hash, int log2) {
    return (hash >>> fingerprintShift(log2)) << Bucket.FINGERPRINT_SHIFT;
  }

  private static int fingerprintShift(int log2) {
    return log2 & ~7;
  }

  /**
   * Reconstructs the lowest {@code fingerprintShift + 16} bits of an entry's hash from its bucket
   * index and fingerprint.
   */
  long knownHash(long index, long slot) {
    return index | ((slot >>> Bucket.FINGERPRINT_SHIFT) << fingerprintShift);
  }

  long accountedBytes() {
    return SlabAllocator.accountedBytes((long) Bucket.BYTES << log2);
  }

  /**
   * Reports that the bucket at this index is no longer used. Call this for each bucket, in
   * ascending order. The unused part of the table returns to the OS piece by piece, which avoids
   * one slow munmap when the table is freed.
   */
  void releaseUpTo(SlabAllocator memory, long index) {
    long end = (index + 1) << Bucket.SHIFT;
    if ((end & (DISCARD_BYTES - 1)) == 0) {
      // Release one huge page. The allocator's 64-byte header precedes the table, so the page
      // boundary is at end - 64, not at end.
      long from = Math.max(0, end - DISCARD_BYTES - Bucket.BYTES);
      memory.discard(base, from, end - Bucket.BYTES - from);
    }
  }

  /** Frees the chains of all buckets from {@code index} on, not the entries. */
  void freeAllChildren(SlabAllocator memory, long index) {
    for (long i = index; i <= mask; i++) {
      Bucket.freeChildren(memory, bucketAt(i));
    }
  }

  /** Prefetches the bucket's cache line. */
  long touch(long hash) {
    return Memory.getLong(bucket(hash));
  }
}
