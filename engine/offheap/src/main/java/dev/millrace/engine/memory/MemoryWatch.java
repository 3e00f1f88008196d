package dev.millrace.engine.memory;

import java.io.IOException;
import java.util.function.LongPredicate;

/**
 * Stops a job before its off-heap memory gets the process OOM-killed. Linux grants nearly every
 * mapping and kills the process when the pages are touched, so allocations ask here first. That
 * also covers the inside of one huge value or command.
 *
 * <p>Owned by: the thread that runs the job. Other threads are not watched.
 */
public final class MemoryWatch {
  /** A job may allocate this much between two checks, and before the first. */
  public static final long STEP_BYTES = 8L << 20;

  private static final ScopedValue<MemoryWatch> CURRENT = ScopedValue.newInstance();

  private final LongPredicate hasRoomFor;
  private long uncheckedBytes;
  private boolean hasRefused;

  /** Work that allocates. */
  @FunctionalInterface
  public interface Job<T> {
    T run() throws IOException;
  }

  /** A job ran out of memory. What it has built may be half changed, and must be abandoned. */
  public static final class NoRoomException extends IOException {
    private static final long serialVersionUID = 1;

    public NoRoomException(String message) {
      super(message);
    }
  }

  private MemoryWatch(LongPredicate hasRoomFor) {
    this.hasRoomFor = hasRoomFor;
  }

  /**
   * Runs a job on this thread.
   *
   * @param hasRoomFor whether the process may grow by that many bytes
   * @throws NoRoomException if an allocation was refused, whatever the job has made of that
   */
  public static <T> T run(LongPredicate hasRoomFor, Job<T> job) throws IOException {
    MemoryWatch watch = new MemoryWatch(hasRoomFor);
    try {
      T result = ScopedValue.where(CURRENT, watch).call(job::run);
      if (!watch.hasRefused) {
        return result;
      }
    } catch (IOException | RuntimeException | OutOfMemoryError e) {
      if (!watch.hasRefused) {
        throw e;
      }
    }
    throw new NoRoomException("there is not enough memory");
  }

  static boolean isWatching() {
    return CURRENT.isBound();
  }

  /**
   * Declares that this thread is about to use more memory.
   *
   * @throws OutOfMemoryError if it runs a job that has no room for that
   */
  public static void require(long bytes) {
    if (isWatching()) {
      CURRENT.get().add(bytes, bytes);
    }
  }

  /** As {@link #require}, for a block that a {@link Staging staged} string may be moved into. */
  static void requireUnlessStaged(long bytes) {
    if (isWatching()) {
      CURRENT.get().add(bytes, Math.max(0, bytes - Staging.bytes()));
    }
  }

  private void add(long bytes, long growthBytes) {
    uncheckedBytes += bytes;
    if (uncheckedBytes > STEP_BYTES) {
      uncheckedBytes = 0;
      hasRefused = hasRefused || !hasRoomFor.test(growthBytes);
      if (hasRefused) {
        // After a MemoryRefusedError, a replay would go on with the next command.
        throw new OutOfMemoryError("there is no room for " + growthBytes + " more bytes");
      }
    }
  }
}
