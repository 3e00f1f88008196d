package dev.millrace.engine.bloom;

import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.struct.BlockWalks;
import dev.millrace.engine.struct.MurmurHash;

/**
 * The counting table of a top-k list (Gong et al., 2018). Each cell counts one fingerprint. Another
 * item that hashes to the cell lowers its count c by one with probability decay^c, and takes the
 * cell at 0.
 *
 * <pre>
 *  head:  width 4 | depth 4 | decay 8 | state of the random generator 4
 *  cell:  fingerprint 4 | count 4
 * </pre>
 *
 * The generator belongs to the value, so every replay draws the same numbers. How they are drawn
 * must therefore never change.
 *
 * <p>Static functions over addresses; executor thread.
 */
final class HeavyKeeper {
  static final int CELL_BYTES = 8;

  private static final int WIDTH = Layout.HEAD_FIELDS;
  private static final int DEPTH = WIDTH + 4;
  private static final int DECAY = DEPTH + 4;
  private static final int RANDOM = DECAY + 8;
  private static final int COUNT = 4;
  private static final int FINGERPRINT_SEED = 1919;

  /** The end of this class's fields in the head. */
  static final int FIELDS_END = RANDOM + 8;

  private HeavyKeeper() {}

  static int width(long head) {
    return Memory.getInt(head + WIDTH);
  }

  static int depth(long head) {
    return Memory.getInt(head + DEPTH);
  }

  static double decay(long head) {
    return Layout.getDouble(head + DECAY);
  }

  static int randomState(long head) {
    return Memory.getInt(head + RANDOM);
  }

  static void putRandomState(long head, int state) {
    Memory.putInt(head + RANDOM, state);
  }

  static void putOptions(long head, long width, long depth, double decay) {
    Memory.putInt(head + WIDTH, (int) width);
    Memory.putInt(head + DEPTH, (int) depth);
    Layout.putDouble(head + DECAY, decay);
  }

  static int fingerprint(long item, int bytes) {
    return MurmurHash.hash32(item, bytes, FINGERPRINT_SEED);
  }

  /** Counts an item, and returns its new estimate. */
  static long add(
      long head,
      long table,
      long item,
      int bytes,
      int fingerprint,
      long increment,
      BlockWalks walks) {
    long estimate = 0;
    for (int row = 0; row < depth(head); row++) {
      long offset = CountMinType.cell(item, bytes, row, width(head)) * CELL_BYTES;
      walks.aboutToWrite(table, offset, offset + CELL_BYTES);
      estimate = Math.max(estimate, addToCell(head, table + offset, fingerprint, increment));
    }
    return estimate;
  }

  /** Returns the cell's count, or 0 if the cell stays another item's. */
  private static long addToCell(long head, long cell, int fingerprint, long increment) {
    long count = Layout.getUnsignedInt(cell + COUNT);
    long left = increment;
    if (count > 0 && Memory.getInt(cell) != fingerprint) {
      for (; count > 0; count--) {
        left -= trialsUntilDecay(head, count, left);
        if (left < 0) {
          Memory.putInt(cell + COUNT, (int) count);
          return 0;
        }
      }
      left++; // The occurrence that empties the cell is the first that it counts.
    }
    count = Math.min(count + left, CountMinType.COUNT_MAX);
    Memory.putInt(cell, fingerprint);
    Memory.putInt(cell + COUNT, (int) count);
    return count;
  }

  /**
   * Draws from the geometric distribution. Any result above {@code limit} becomes {@code limit +
   * 1}.
   */
  private static long trialsUntilDecay(long head, long count, long limit) {
    if (limit == 0) {
      return 1;
    }
    double chance = power(decay(head), count);
    double drawn = nextRandom(head);
    if (drawn < chance) {
      return 1;
    }
    if (drawn >= chance * limit) {
      return limit + 1;
    }
    return 1 + Math.min(limit, (long) (StrictMath.log1p(-drawn) / StrictMath.log1p(-chance)));
  }

  /**
   * Faster than {@link StrictMath#pow}, and as portable. Returns 0 for a chance too small to be
   * drawn.
   */
  private static double power(double base, long exponent) {
    double result = 1;
    double square = base;
    for (long rest = exponent; rest > 0; rest >>= 1, square *= square) {
      if (square < 0x1p-64) {
        return 0;
      }
      result *= (rest & 1) == 0 ? 1 : square;
    }
    return result;
  }

  /**
   * A number between 0 and 1: a Weyl sequence, mixed by the finalizer of MurmurHash3. Any state is
   * valid.
   */
  private static double nextRandom(long head) {
    int bits = randomState(head) + 0x9e3779b9;
    putRandomState(head, bits);
    bits = (bits ^ bits >>> 16) * 0x85ebca6b;
    bits = (bits ^ bits >>> 13) * 0xc2b2ae35;
    return (Integer.toUnsignedLong(bits ^ bits >>> 16) + 0.5) * 0x1p-32;
  }

  static long estimate(long head, long table, long item, int bytes, int fingerprint) {
    long estimate = 0;
    for (int row = 0; row < depth(head); row++) {
      long cell = table + CountMinType.cell(item, bytes, row, width(head)) * CELL_BYTES;
      if (Memory.getInt(cell) == fingerprint) {
        estimate = Math.max(estimate, Layout.getUnsignedInt(cell + COUNT));
      }
    }
    return estimate;
  }
}
