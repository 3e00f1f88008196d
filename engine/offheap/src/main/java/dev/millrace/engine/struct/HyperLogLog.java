package dev.millrace.engine.struct;

import dev.millrace.engine.memory.Memory;
import java.nio.charset.StandardCharsets;

/**
 * A HyperLogLog cardinality estimator, byte-compatible with Redis. It has 16,384 six-bit registers.
 * Part of an element's hash selects a register, which records the longest run of zeros seen in the
 * remaining bits.
 *
 * <pre>
 *  +------+---+-------+-------------+-----------+
 *  | HYLL | E | 0 0 0 | cardinality | registers |
 *  +------+---+-------+-------------+-----------+
 *   4      1   3       8, little-endian; the top bit marks the cached value as stale
 *
 *  E = 0, dense:  12,288 bytes, registers of six bits, the lowest bits of a byte first
 *  E = 1, sparse: runs of registers
 *      00xxxxxx           1 to 64 registers are 0
 *      01xxxxxx yyyyyyyy  1 to 16,384 registers are 0
 *      1vvvvvxx           1 to 4 registers are 1 to 32
 * </pre>
 *
 * <p>Uses Ertl's estimator ("New cardinality estimation algorithms for HyperLogLog sketches",
 * 2017). Static functions over addresses; stateless and thread-safe.
 */
public final class HyperLogLog {
  /** Number of registers. */
  public static final int REGISTERS = 1 << 14;

  public static final int HEADER_BYTES = 16;

  /** Size in bytes of a dense HyperLogLog. */
  public static final int DENSE_BYTES = HEADER_BYTES + REGISTERS * 6 / 8;

  /** Size in bytes of an empty sparse HyperLogLog. */
  public static final int EMPTY_BYTES = HEADER_BYTES + 2;

  /** The maximum register value: the hash bits not used for the register index, plus 1. */
  static final int RANK_MAX = 64 - 14 + 1;

  private static final int MAGIC = 'H' | 'Y' << 8 | 'L' << 16 | 'L' << 24;
  private static final int ENCODING_OFFSET = 4;
  private static final int CARDINALITY_OFFSET = 8;
  private static final byte DENSE = 0;
  private static final byte SPARSE = 1;
  private static final long HASH_SEED = 0xadc83b19L;
  private static final double ALPHA = 0.721347520444481703680; // 0.5 / ln 2

  private HyperLogLog() {}

  /** Writes an empty HyperLogLog, which takes {@link #EMPTY_BYTES}. */
  public static void create(long address) {
    Memory.putInt(address, MAGIC);
    Memory.putInt(address + ENCODING_OFFSET, SPARSE);
    Memory.putLong(address + CARDINALITY_OFFSET, 0);
    SparseRegisters.putZeros(address + HEADER_BYTES, REGISTERS);
  }

  /** Whether a string has a valid HyperLogLog header and length. */
  public static boolean hasValidHeader(long address, long bytes) {
    if (bytes < HEADER_BYTES || Memory.getInt(address) != MAGIC) {
      return false;
    }
    int encoding = Memory.getByte(address + ENCODING_OFFSET) & 0xff;
    return encoding == SPARSE || (encoding == DENSE && bytes == DENSE_BYTES);
  }

  public static boolean isDense(long address) {
    return Memory.getByte(address + ENCODING_OFFSET) == DENSE;
  }

  /** The cached estimate, or -1 if it is stale. */
  public static long cached(long address) {
    long cardinality = Memory.getLong(address + CARDINALITY_OFFSET);
    return cardinality < 0 ? -1 : cardinality;
  }

  public static void cache(long address, long cardinality) {
    Memory.putLong(address + CARDINALITY_OFFSET, cardinality);
  }

  /** Invalidates the cached estimate. */
  public static void invalidateCache(long address) {
    long last = address + CARDINALITY_OFFSET + 7;
    Memory.putByte(last, (byte) (Memory.getByte(last) | 0x80));
  }

  /** The register index for an element's hash. */
  public static int register(long hash) {
    return (int) hash & (REGISTERS - 1);
  }

  /**
   * Returns the register value for a hash. Drops the 14 bits that select the register, counts the
   * trailing zeros of the rest, and adds 1.
   */
  public static int rank(long hash) {
    return Long.numberOfTrailingZeros(hash >>> 14 | 1L << (RANK_MAX - 1)) + 1;
  }

  /** Hashes an element with the same seed as Redis. */
  public static long hash(long address, long bytes) {
    return MurmurHash.hash64(address, bytes, HASH_SEED);
  }

  /** Reads one register of a dense HyperLogLog. */
  public static int denseRegister(long address, int index) {
    long at = address + HEADER_BYTES + index * 6 / 8;
    int shift = index * 6 & 7;
    int bits = (Memory.getByte(at) & 0xff) >>> shift;
    if (shift > 2) {
      bits |= Memory.getByte(at + 1) << (8 - shift);
    }
    return bits & 63;
  }

  /**
   * Sets a register of a dense HyperLogLog to {@code rank}, if that is higher than its current
   * value. Returns whether the register changed.
   */
  public static boolean raiseDense(long address, int index, int rank) {
    if (denseRegister(address, index) >= rank) {
      return false;
    }
    putDense(address, index, rank);
    return true;
  }

  private static void putDense(long address, int index, int value) {
    long at = address + HEADER_BYTES + index * 6 / 8;
    int shift = index * 6 & 7;
    int low = Memory.getByte(at) & ~(63 << shift);
    Memory.putByte(at, (byte) (low | value << shift));
    if (shift > 2) {
      int high = Memory.getByte(at + 1) & ~(63 >>> (8 - shift));
      Memory.putByte(at + 1, (byte) (high | value >>> (8 - shift)));
    }
  }

  /**
   * Converts a sparse value to the dense encoding.
   *
   * @param to a separate buffer of {@link #DENSE_BYTES}
   * @return false if the sparse value is corrupt
   */
  public static boolean toDense(long sparse, long bytes, long to) {
    Memory.copy(sparse, to, HEADER_BYTES);
    Memory.putByte(to + ENCODING_OFFSET, DENSE);
    Memory.fill(to + HEADER_BYTES, DENSE_BYTES - HEADER_BYTES, (byte) 0);
    int index = 0;
    long end = sparse + bytes;
    for (long at = sparse + HEADER_BYTES; at < end; at += SparseRegisters.bytes(at)) {
      int run = SparseRegisters.run(at, end);
      int value = SparseRegisters.value(at);
      if (run > REGISTERS - index) {
        return false;
      }
      if (value > 0) {
        for (int i = 0; i < run; i++) {
          putDense(to, index + i, value);
        }
      }
      index += run;
    }
    return index == REGISTERS;
  }

  /** Reads eight six-bit registers starting at {@code index}, a multiple of eight. */
  static long eightRegisters(long address, int index) {
    // Eight registers take six bytes, but we read eight. Start the read two bytes early, so that it
    // never passes the end of the value, and shift those two bytes out. This is safe for the first
    // registers too, because the header precedes them.
    return Memory.getLong(address + HEADER_BYTES + index / 8 * 6L - 2) >>> 16;
  }

  /**
   * Estimates the cardinality.
   *
   * @param histogram a scratch array of 64 ints
   * @return -1 if the value is corrupt
   */
  public static long count(long address, long bytes, int[] histogram) {
    java.util.Arrays.fill(histogram, 0);
    if (isDense(address)) {
      for (int i = 0; i < REGISTERS; i += 8) {
        long eight = eightRegisters(address, i);
        for (int j = 0; j < 8; j++) {
          histogram[(int) eight & 63]++;
          eight >>>= 6;
        }
      }
      return estimate(histogram);
    }
    int index = 0;
    long end = address + bytes;
    for (long at = address + HEADER_BYTES; at < end; at += SparseRegisters.bytes(at)) {
      int run = SparseRegisters.run(at, end);
      if (run > REGISTERS - index) {
        return -1;
      }
      histogram[SparseRegisters.value(at)] += run;
      index += run;
    }
    return index == REGISTERS ? estimate(histogram) : -1;
  }

  /** Ertl's improved estimator, from a histogram of register values. */
  static long estimate(int[] histogram) {
    double m = REGISTERS;
    double z = m * tau((m - histogram[RANK_MAX]) / m);
    for (int rank = RANK_MAX - 1; rank >= 1; rank--) {
      z += histogram[rank];
      z *= 0.5;
    }
    return estimate(z, histogram[0]);
  }

  /**
   * Estimates the cardinality. {@code weights} is the sum of 2^-rank over the non-zero registers,
   * and {@code zeros} is the number of zero registers.
   */
  static long estimate(double weights, int zeros) {
    double m = REGISTERS;
    return Math.round(ALPHA * m * m / (weights + m * sigma(zeros / m)));
  }

  private static double sigma(double share) {
    if (share == 1) {
      return Double.POSITIVE_INFINITY;
    }
    double x = share;
    double y = 1;
    double z = x;
    double before;
    do {
      x *= x;
      before = z;
      z += x * y;
      y += y;
    } while (before != z);
    return z;
  }

  private static double tau(double share) {
    if (share == 0 || share == 1) {
      return 0;
    }
    double x = share;
    double y = 1;
    double z = 1 - x;
    double before;
    do {
      x = Math.sqrt(x);
      before = z;
      y *= 0.5;
      z -= (1 - x) * (1 - x) * y;
    } while (before != z);
    return z / 3;
  }

  /** Formats the runs of a sparse HyperLogLog for PFDEBUG DECODE. Allocates. */
  public static byte[] decoded(long address, long bytes) {
    StringBuilder out = new StringBuilder();
    long end = address + bytes;
    for (long at = address + HEADER_BYTES; at < end; at += SparseRegisters.bytes(at)) {
      out.append(out.isEmpty() ? "" : " ");
      SparseRegisters.describe(at, end, out);
    }
    return out.toString().getBytes(StandardCharsets.US_ASCII);
  }
}
