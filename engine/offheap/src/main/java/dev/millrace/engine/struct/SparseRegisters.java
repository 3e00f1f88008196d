package dev.millrace.engine.struct;

import dev.millrace.engine.memory.Memory;

/**
 * Updates the registers of a sparse {@link HyperLogLog}, producing the same bytes as Redis: the run
 * containing the register is split, and nearby adjacent runs with equal values are merged.
 *
 * <p>Usage: {@link #locate} a register, check {@link #wouldRaise}, reserve {@link
 * #GROWTH_BYTES_MAX} more bytes, then {@link #raise}. Searches in ascending register order resume
 * from the previous position, so a merge takes one pass.
 *
 * <p>Owned by: executor thread.
 */
public final class SparseRegisters {
  /** The most bytes by which a sparse HyperLogLog can grow when one register is updated. */
  public static final int GROWTH_BYTES_MAX = 3;

  private static final int ZEROS_SHORT_MAX = 64;
  private static final int VALUE_MAX = 32;
  private static final int VALUE_RUN_MAX = 4;
  private static final int RUNS_JOINED = 5;
  private static final int NONE = -1;

  // Positions are offsets into the HyperLogLog, so they stay valid if it is reallocated.
  private int index;
  private int at;
  private int first;
  private int run;
  private int before;
  private int firstBefore;
  private int beforeThat;

  // Where the next search can resume: shortly before the most recently updated register. Only a
  // search for a later register can use this shortcut.
  private int resume = NONE;
  private int resumeFirst;
  private int resumeIndex;

  /** Resets the search position. Call before working on a different HyperLogLog. */
  public void begin() {
    resume = NONE;
  }

  /**
   * Finds the run that contains a register.
   *
   * @return false if there is none, meaning that the value is corrupt
   */
  public boolean locate(long address, int bytes, int register) {
    if (resume != NONE && register > resumeIndex) {
      boolean found = search(address, bytes, register, resume, resumeFirst);
      // The search must also find the run before the register's run, because raise() needs it. If
      // the search resumed too late to see that run, repeat it from the start.
      if (found && before != NONE) {
        return true;
      }
    }
    return search(address, bytes, register, HyperLogLog.HEADER_BYTES, 0);
  }

  private boolean search(long address, int bytes, int register, int from, int fromFirst) {
    // Use local variables instead of the fields, to avoid memory writes in every iteration.
    int position = from;
    int start = fromFirst;
    int previous = NONE;
    int previousStart = 0;
    int secondPrevious = NONE;
    while (position < bytes) {
      int head = Memory.getByte(address + position);
      int next = position + 1;
      int length;
      if (head < 0) {
        length = (head & 3) + 1;
      } else if (head < 0x40) {
        length = head + 1;
      } else if (next < bytes) {
        length = ((head & 0x3f) << 8 | Memory.getByte(address + next) & 0xff) + 1;
        next++;
      } else {
        return false;
      }
      if (register < start + length) {
        index = register;
        at = position;
        first = start;
        run = length;
        before = previous;
        firstBefore = previousStart;
        beforeThat = secondPrevious;
        return true;
      }
      secondPrevious = previous;
      previous = position;
      previousStart = start;
      position = next;
      start += length;
    }
    return false;
  }

  /** Whether the register that {@link #locate} found has a value below {@code rank}. */
  public boolean wouldRaise(long address, int rank) {
    return value(address + at) < rank;
  }

  /** Whether the sparse encoding can represent {@code rank}. */
  public static boolean canHold(int rank) {
    return rank <= VALUE_MAX;
  }

  /**
   * Returns how many bytes {@link #raise} will add by splitting the run that {@link #locate} found.
   * Ignores any bytes saved by merging runs afterwards.
   */
  public int growth(long address) {
    boolean isZeros = value(address + at) == 0;
    int left = index - first;
    int right = first + run - 1 - index;
    return 1 + runBytes(left, isZeros) + runBytes(right, isZeros) - bytes(address + at);
  }

  private static int runBytes(int length, boolean isZeros) {
    return length == 0 ? 0 : isZeros && length > ZEROS_SHORT_MAX ? 2 : 1;
  }

  /**
   * Sets the register that {@link #locate} found to a higher value. The caller must have reserved
   * {@link #growth} more bytes.
   *
   * @return the HyperLogLog's new length in bytes
   */
  public int raise(long address, int bytes, int rank) {
    int value = value(address + at);
    int growth = growth(address);
    int left = index - first;
    int right = first + run - 1 - index;
    if (growth != 0) {
      int next = at + bytes(address + at);
      Memory.copy(address + next, address + next + growth, bytes - next);
    }
    long to = address + at;
    to += putRun(to, value, left);
    Memory.putByte(to, valueRun(rank, 1));
    putRun(to + 1, value, right);
    int length = join(address, bytes + growth);
    resume = before == NONE ? NONE : beforeThat == NONE ? before : beforeThat;
    resumeFirst = resume == before ? firstBefore : firstBefore - lengthOf(address, length);
    resumeIndex = index;
    return length;
  }

  /**
   * Returns the number of registers in the run at offset {@link #beforeThat}. That is two runs
   * before the one that {@link #locate} found.
   */
  private int lengthOf(long address, int bytes) {
    return run(address + beforeThat, address + bytes);
  }

  private static int putRun(long to, int value, int length) {
    if (length == 0) {
      return 0;
    }
    if (value == 0) {
      return putZeros(to, length);
    }
    Memory.putByte(to, valueRun(value, length));
    return 1;
  }

  /**
   * Merges neighbouring runs that have the same non-zero value, if the result fits in one run.
   * Examines only a few runs, starting with the one before the change. Returns the new length in
   * bytes.
   */
  private int join(long address, int bytes) {
    int length = bytes;
    int position = before == NONE ? HyperLogLog.HEADER_BYTES : before;
    for (int left = RUNS_JOINED; left > 0 && position < length; left--) {
      long here = address + position;
      int value = value(here);
      if (value == 0) {
        position += bytes(here);
        continue;
      }
      if (position + 1 < length && value(here + 1) == value) {
        int both = run(here, address + length) + run(here + 1, address + length);
        if (both <= VALUE_RUN_MAX) {
          Memory.putByte(here + 1, valueRun(value, both));
          Memory.copy(here + 1, here, length - position - 1);
          length--;
          continue;
        }
      }
      position++;
    }
    return length;
  }

  /** Writes a run of zeros; returns how many bytes it took. */
  static int putZeros(long to, int length) {
    if (length <= ZEROS_SHORT_MAX) {
      Memory.putByte(to, (byte) (length - 1));
      return 1;
    }
    Memory.putByte(to, (byte) (0x40 | (length - 1) >>> 8));
    Memory.putByte(to + 1, (byte) (length - 1));
    return 2;
  }

  private static byte valueRun(int value, int length) {
    return (byte) (0x80 | (value - 1) << 2 | length - 1);
  }

  /** The encoded size of a run: 1 or 2 bytes. */
  static int bytes(long run) {
    return (Memory.getByte(run) & 0xc0) == 0x40 ? 2 : 1;
  }

  /**
   * Returns the number of registers in a run. {@code end} is the address at which the HyperLogLog
   * ends.
   */
  static int run(long run, long end) {
    int head = Memory.getByte(run);
    if (head < 0) {
      return (head & 3) + 1;
    }
    if ((head & 0x40) == 0) {
      return (head & 0x3f) + 1;
    }
    // A corrupt HyperLogLog may end in the middle of a two-byte opcode.
    int low = run + 1 < end ? Memory.getByte(run + 1) & 0xff : 0;
    return ((head & 0x3f) << 8 | low) + 1;
  }

  /** The value of the registers in a run. */
  static int value(long run) {
    int head = Memory.getByte(run);
    return head < 0 ? (head >>> 2 & 31) + 1 : 0;
  }

  static void describe(long run, long end, StringBuilder out) {
    int length = run(run, end);
    int value = value(run);
    if (value > 0) {
      out.append("v:").append(value).append(',').append(length);
    } else {
      out.append(bytes(run) == 2 ? "Z:" : "z:").append(length);
    }
  }
}
