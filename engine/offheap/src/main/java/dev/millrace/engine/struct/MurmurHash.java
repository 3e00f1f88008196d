package dev.millrace.engine.struct;

import dev.millrace.engine.memory.Memory;

/**
 * MurmurHash64A and MurmurHash2 (Austin Appleby, public domain). Persisted data depends on them, so
 * they must never change. Stateless and thread-safe.
 */
public final class MurmurHash {
  private static final long FACTOR = 0xc6a4a7935bd1e995L;

  private static final int FACTOR_32 = 0x5bd1e995;

  private MurmurHash() {}

  /** Like {@link #hash64}, with the 32-bit function. */
  public static int hash32(long address, int bytes, int seed) {
    int h = seed ^ bytes;
    int i = 0;
    for (; bytes - i >= 4; i += 4) {
      int k = Memory.getInt(address + i) * FACTOR_32;
      h = h * FACTOR_32 ^ (k ^ k >>> 24) * FACTOR_32;
    }
    if (i < bytes) {
      int rest = 0;
      for (int j = bytes - 1; j >= i; j--) {
        rest = rest << 8 | (Memory.getByte(address + j) & 0xff);
      }
      h = (h ^ rest) * FACTOR_32;
    }
    h = (h ^ h >>> 13) * FACTOR_32;
    return h ^ h >>> 15;
  }

  /** Hashes a byte range with the given seed. */
  public static long hash64(long address, long bytes, long seed) {
    long h = seed ^ bytes * FACTOR;
    long i = 0;
    for (; bytes - i >= 8; i += 8) {
      long k = Memory.getLong(address + i) * FACTOR;
      h = (h ^ (k ^ k >>> 47) * FACTOR) * FACTOR;
    }
    if (i < bytes) {
      long rest = 0;
      for (long j = bytes - 1; j >= i; j--) {
        rest = rest << 8 | (Memory.getByte(address + j) & 0xff);
      }
      h = (h ^ rest) * FACTOR;
    }
    h = (h ^ h >>> 47) * FACTOR;
    return h ^ h >>> 47;
  }
}
