package dev.millrace.engine.following.sync;

import dev.millrace.engine.memory.MemoryWatch;
import dev.millrace.engine.memory.MemoryWatch.NoRoomException;
import java.io.IOException;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides whether a new dataset is loaded while the current one stays in memory, and stops such a
 * load before memory runs out. Both go by sizes in memory: the size of an RDB says little about
 * them.
 *
 * <p>Threads: successive master link threads.
 */
public final class SecondDatasetRoom {
  /** The size of a dataset that only a load can tell. */
  public static final long UNKNOWN = -1;

  /** Memory that a load must leave to the rest of the system. */
  public static final long RESERVE_BYTES = 48L << 20;

  /** What a load takes besides its dataset: buffers, and slabs that are not full. */
  static final long OVERHEAD_BYTES = 16L << 20;

  private static final Logger LOG = LoggerFactory.getLogger(SecondDatasetRoom.class);

  private final LongSupplier availableBytes;
  private volatile boolean ranOutOfMemory;

  /**
   * Creates the check.
   *
   * @param availableBytes supplies the system's available memory
   */
  public SecondDatasetRoom(LongSupplier availableBytes) {
    this.availableBytes = availableBytes;
  }

  /**
   * Whether to load a dataset of {@code wantedBytes} alongside the current one. One of {@link
   * #UNKNOWN} size is tried.
   */
  public boolean hasRoomFor(long wantedBytes) {
    // An empty dataset may be that of a master that lost its data. It must not cause a flush.
    if (wantedBytes == 0 || (!ranOutOfMemory && fits(wantedBytes))) {
      return true;
    }
    LOG.warn(
        "not enough memory to load the new dataset alongside the current one ({}): flushing the"
            + " current one first",
        ranOutOfMemory
            ? "the last attempt ran out of memory"
            : "about "
                + wantedBytes
                + " bytes needed, "
                + availableBytes.getAsLong()
                + " available");
    return false;
  }

  /** Whether a second dataset that takes {@code wantedBytes} of memory fits now. */
  public boolean fits(long wantedBytes) {
    return wantedBytes <= MemoryWatch.STEP_BYTES
        || wantedBytes <= availableBytes.getAsLong() - OVERHEAD_BYTES - RESERVE_BYTES;
  }

  /**
   * Runs a load alongside the current dataset.
   *
   * @param loadedBytes supplies the memory that the new dataset has allocated
   * @throws NoRoomException if the load would take the reserve; the next one is then in place
   */
  public <T> T watch(LongSupplier loadedBytes, MemoryWatch.Job<T> load) throws IOException {
    long atStart = availableBytes.getAsLong();
    try {
      return MemoryWatch.run(
          bytes -> {
            // The system does not count pages until they are touched, as those of a new table.
            long left = Math.min(availableBytes.getAsLong(), atStart - loadedBytes.getAsLong());
            return bytes <= left - RESERVE_BYTES;
          },
          load);
    } catch (NoRoomException _) {
      onOutOfMemory();
      throw new NoRoomException(
          "there is not enough memory for two datasets; the next attempt flushes the old data"
              + " first");
    }
  }

  /** Records that memory ran out, so the next attempt flushes the current dataset first. */
  void onOutOfMemory() {
    ranOutOfMemory = true;
  }

  /**
   * Records that a dataset was loaded successfully, which undoes {@link #onOutOfMemory()}. The next
   * load may try again to hold two datasets in memory.
   */
  public void onLoadSucceeded() {
    ranOutOfMemory = false;
  }
}
