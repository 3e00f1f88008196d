package dev.millrace.engine.command.string;

import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.Region;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Computes the longest common subsequence (LCS) of two strings by dynamic programming. Only one row
 * of the table of lengths is kept. To reconstruct the LCS, this class also stores one bit per cell,
 * which says which neighbouring cell had the longer LCS. Redis stores four bytes per cell, 32 times
 * as much.
 *
 * <p>Owned by: executor thread.
 */
final class LongestCommonSubsequence implements AutoCloseable {
  private final long a;
  private final long aLength;
  private final long b;
  private final long bLength;
  private final boolean rowOverA;
  private final @Nullable Region bits;
  private final int length;

  /**
   * Computes the length of the LCS. If {@code withPath} is true, also stores the bits needed to
   * reconstruct the LCS.
   *
   * <p>The shorter string must fit in a Java array. The caller must ensure that by limiting the
   * product of the two lengths.
   */
  LongestCommonSubsequence(long a, long aLength, long b, long bLength, boolean withPath) {
    this.a = a;
    this.aLength = aLength;
    this.b = b;
    this.bLength = bLength;
    this.rowOverA = aLength <= bLength;
    long cells = aLength * bLength;
    this.bits = withPath && cells > 0 ? new Region((cells + 7) / 8) : null;
    this.length = cells == 0 ? 0 : compute();
  }

  int length() {
    return length;
  }

  /** Whether byte {@code i} of string a equals byte {@code j} of string b, counting from 1. */
  boolean matches(long i, long j) {
    return Memory.getByte(a + i - 1) == Memory.getByte(b + j - 1);
  }

  /**
   * Chooses the next step when backtracking through the LCS table. Take the first {@code i} bytes
   * of string a and the first {@code j} bytes of string b. Returns true if dropping a's last byte
   * leaves a longer LCS than dropping b's last byte. Valid only where {@link #matches} is false.
   */
  boolean isLongerWithoutLastOfA(long i, long j) {
    Region table = Objects.requireNonNull(bits, "computed without the path");
    long cell = rowOverA ? (j - 1) * aLength + i - 1 : (i - 1) * bLength + j - 1;
    return (Memory.getByte(table.address() + (cell >>> 3)) >>> (cell & 7) & 1) != 0;
  }

  private int compute() {
    byte[] across = Memory.bytes(rowOverA ? a : b, (int) (rowOverA ? aLength : bLength));
    long down = rowOverA ? b : a;
    long rows = rowOverA ? bLength : aLength;
    int[] row = new int[across.length + 1];
    long cell = 0;
    for (long r = 0; r < rows; r++) {
      byte value = Memory.getByte(down + r);
      int diagonal = 0;
      for (int c = 1; c < row.length; c++, cell++) {
        int above = row[c];
        int left = row[c - 1];
        if (across[c - 1] == value) {
          row[c] = diagonal + 1;
        } else {
          row[c] = Math.max(above, left);
          // Record the direction for backtracking: set the bit if shortening string a leaves a
          // longer LCS than shortening string b. Shortening a means moving one cell left if
          // rowOverA is true, and one cell up otherwise.
          if (bits != null && (rowOverA ? left > above : above > left)) {
            mark(bits, cell);
          }
        }
        diagonal = above;
      }
    }
    return row[across.length];
  }

  private static void mark(Region bits, long cell) {
    long at = bits.address() + (cell >>> 3);
    Memory.putByte(at, (byte) (Memory.getByte(at) | 1 << (cell & 7)));
  }

  @Override
  public void close() {
    if (bits != null) {
      bits.close();
    }
  }
}
