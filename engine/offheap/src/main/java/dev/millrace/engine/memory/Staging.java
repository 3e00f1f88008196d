package dev.millrace.engine.memory;

import java.util.Arrays;

/**
 * Moves long byte ranges without holding them twice: the pages of the source go back to the OS as
 * the copy advances, and then read as zeros.
 *
 * <p>A reader {@link #open}s the buffer in which a long string waits for its final block. A value
 * type fills that block by {@link #copy}, so the same code serves a load and a command. <b>After
 * that call, it must not read the source again.</b>
 *
 * <p>Threads: any.
 */
public final class Staging {
  /** How much is held twice. One huge page, so that the kernel splits few of them. */
  public static final long STEP_BYTES = Pages.HUGE_PAGE_BYTES;

  private record Range(long address, long bytes) {}

  /** Replaced at each change, so that a lookup neither locks nor allocates. */
  @SuppressWarnings("VolatileArrayField")
  private static volatile Range[] staged = {};

  private Staging() {}

  /** Declares that the content of a {@link Region} is needed only until it has been copied. */
  public static void open(long address, long bytes) {
    if (bytes > STEP_BYTES) {
      synchronized (Staging.class) {
        Range[] more = Arrays.copyOf(staged, staged.length + 1);
        more[staged.length] = new Range(address, bytes);
        staged = more;
      }
    }
  }

  /** Undoes {@link #open}. Call before the memory is unmapped or used for something else. */
  public static void close(long address, long bytes) {
    if (bytes > STEP_BYTES) {
      synchronized (Staging.class) {
        staged = Arrays.stream(staged).filter(r -> r.address != address).toArray(Range[]::new);
      }
    }
  }

  /** Copies bytes to their final place, by {@link #move} if the source is staged. */
  public static void copy(long from, long to, long bytes) {
    if (bytes > STEP_BYTES && isStaged(from)) {
      move(from, to, bytes);
    } else {
      // A slot that is used again has its pages, and old data in them.
      if (bytes > SizeClass.MAX_BYTES
          && bytes <= SharedRegions.SLOT_BYTES_MAX
          && Memory.rawLong(to + bytes - Long.BYTES) == 0) {
        Pages.populate(to, bytes);
      }
      Memory.copy(from, to, bytes);
    }
  }

  /** Copies bytes out of a {@link Region} that no longer needs them. */
  public static void move(long from, long to, long bytes) {
    long kept = from;
    for (long done = 0; done < bytes; ) {
      long step = Math.min(STEP_BYTES, bytes - done);
      Memory.copy(from + done, to + done, step);
      done += step;
      kept = discard(kept, from + done);
    }
  }

  /** Like {@link #discard}, but frees the range only if it is staged. */
  public static long discardIfStaged(long from, long to) {
    if (to - from < STEP_BYTES) {
      return from;
    }
    return isStaged(from) ? discard(from, to) : to;
  }

  /**
   * Frees the whole pages of {@code [from, to)} in a {@link Region}, once that is a step or more.
   *
   * @return the {@code from} of the next call
   */
  public static long discard(long from, long to) {
    if (to - from < STEP_BYTES) {
      return from;
    }
    LargeBlocks.discard(from, to - from);
    return to & -Pages.PAGE_BYTES;
  }

  /** The size of all open buffers. */
  static long bytes() {
    return Arrays.stream(staged).mapToLong(Range::bytes).sum();
  }

  private static boolean isStaged(long address) {
    for (Range range : staged) {
      if (address >= range.address && address < range.address + range.bytes) {
        return true;
      }
    }
    return false;
  }
}
