package dev.millrace.engine.struct;

import static dev.millrace.engine.struct.HyperLogLog.HEADER_BYTES;
import static dev.millrace.engine.struct.HyperLogLog.REGISTERS;

import dev.millrace.engine.memory.Memory;
import java.util.Arrays;

/**
 * Computes the union of several {@link HyperLogLog}s, which is the maximum of each register. The
 * registers stay packed, eight in the low 48 bits of each long. One operation thus handles eight
 * registers, and the JIT compiler can vectorize the loops.
 *
 * <p>Owned by: one thread.
 */
public final class RegisterUnion {
  private static final int WORDS = REGISTERS / 8;
  private static final int WORD_BYTES = 6;

  /** Mask of the top bit of each of the eight 6-bit registers in a long. */
  private static final long TOP_BITS = 0x820820820820L;

  /**
   * {@link #count} sums 2^-value over all non-zero registers. The sum is a fixed-point number with
   * this many fraction bits. Its lowest 15 bits would always be 0, so they hold a separate counter:
   * the number of registers that are zero.
   */
  private static final int WEIGHT_POINT = 48;

  private static final long ZEROS_MASK = 2 * REGISTERS - 1;

  /**
   * Holds {@code weight(a) + weight(b)} for each pair of register values below 32, at index {@code
   * b << 6 | a}. This lets {@link #count} add up two registers with one lookup.
   */
  private static final long[] PAIR_WEIGHTS = new long[1 << 12];

  static {
    Arrays.setAll(PAIR_WEIGHTS, pair -> weight(pair & 31) + weight(pair >>> 6 & 31));
  }

  private final long[] words = new long[WORDS];
  private final long[] operand = new long[WORDS];
  private final int[] histogram = new int[64];
  private boolean isEmpty = true;

  private static long weight(int rank) {
    return rank == 0 ? 1 : 1L << (WEIGHT_POINT - rank);
  }

  /** Sets every register to 0. */
  public void clear() {
    Arrays.fill(words, 0);
    isEmpty = true;
  }

  /** Merges a HyperLogLog into the union. Returns false if that HyperLogLog is corrupt. */
  public boolean merge(long address, long bytes) {
    boolean wasEmpty = isEmpty;
    isEmpty = false;
    if (!HyperLogLog.isDense(address)) {
      return mergeSparse(address, bytes);
    }
    unpack(address, wasEmpty ? words : operand);
    if (!wasEmpty) {
      raise(words, operand);
    }
    return true;
  }

  private static void unpack(long dense, long[] to) {
    for (int i = 0; i < WORDS; i++) {
      to[i] = HyperLogLog.eightRegisters(dense, 8 * i);
    }
  }

  private static void raise(long[] words, long[] other) {
    for (int i = 0; i < WORDS; i++) {
      long a = words[i];
      long b = other[i];
      long differing = a ^ b;
      // Both a and b hold eight 6-bit registers. Compute all eight maximums at once. The first step
      // compares the five low bits of each register, by subtracting 0bbbbb from 1aaaaa. The leading
      // 1 survives only if aaaaa >= bbbbb. It also prevents a borrow from the next register.
      long lowAtLeast = (a | TOP_BITS) - (b & ~TOP_BITS);
      long atLeast = (lowAtLeast ^ ((lowAtLeast ^ a) & differing)) & TOP_BITS;
      words[i] = b ^ (differing & ((atLeast << 1) - (atLeast >>> 5)));
    }
  }

  private boolean mergeSparse(long address, long bytes) {
    int index = 0;
    long end = address + bytes;
    for (long at = address + HEADER_BYTES; at < end; at += SparseRegisters.bytes(at)) {
      int run = SparseRegisters.run(at, end);
      int rank = SparseRegisters.value(at);
      if (run > REGISTERS - index) {
        return false;
      }
      for (int i = index; rank > 0 && i < index + run; i++) {
        words[i >>> 3] += (long) Math.max(0, rank - register(i)) << (i & 7) * 6;
      }
      index += run;
    }
    return index == REGISTERS;
  }

  /** The value of one register. */
  public int register(int index) {
    return (int) (words[index >>> 3] >>> (index & 7) * 6) & 63;
  }

  /**
   * Returns the index of the first non-zero register at or after {@code from}, or the register
   * count if there is none.
   */
  public int nextNonZero(int from) {
    int index = from;
    while (index < REGISTERS && register(index) == 0) {
      index = words[index >>> 3] == 0 ? (index | 7) + 1 : index + 1;
    }
    return index;
  }

  /** Overwrites the registers of a dense HyperLogLog with the union. */
  public void writeTo(long dense) {
    long at = dense + HEADER_BYTES;
    for (int i = 0; i < WORDS - 1; i++, at += WORD_BYTES) {
      Memory.putLong(at, words[i]);
    }
    Memory.putInt(at, (int) words[WORDS - 1]);
    Memory.putShort(at + Integer.BYTES, (short) (words[WORDS - 1] >>> Integer.SIZE));
  }

  /** Estimates the cardinality. */
  public long count() {
    long sum = 0;
    long bits = 0;
    for (long word : words) {
      bits |= word;
      sum +=
          PAIR_WEIGHTS[(int) word & 0xfff]
              + PAIR_WEIGHTS[(int) (word >>> 12) & 0xfff]
              + PAIR_WEIGHTS[(int) (word >>> 24) & 0xfff]
              + PAIR_WEIGHTS[(int) (word >>> 36) & 0xfff];
    }
    if ((bits & TOP_BITS) != 0) {
      return countByHistogram();
    }
    // This estimate matches Redis's, although Redis sums in floating point and this method in fixed
    // point. Both sums are exact when every register value is below 32, as is the case here.
    return HyperLogLog.estimate(
        Math.scalb((double) (sum & ~ZEROS_MASK), -WEIGHT_POINT), (int) (sum & ZEROS_MASK));
  }

  private long countByHistogram() {
    Arrays.fill(histogram, 0);
    for (int i = 0; i < REGISTERS; i++) {
      histogram[register(i)]++;
    }
    return HyperLogLog.estimate(histogram);
  }
}
