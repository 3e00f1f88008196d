package dev.millrace.engine.following.sync;

import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides whether a new dataset can be loaded while the current one stays in memory. It considers
 * the available memory, and whether the last attempt ran out of memory.
 *
 * <p>Threads: successive master link threads.
 */
public final class SecondDatasetRoom {
  /**
   * While two datasets are in memory, available memory is rechecked each time this many bytes are
   * loaded.
   */
  static final long CHECK_INTERVAL_BYTES = 16L << 20;

  private static final Logger LOG = LoggerFactory.getLogger(SecondDatasetRoom.class);

  /** Memory reserved for the rest of the system. */
  static final long RESERVE_BYTES = 64L << 20;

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

  /** Whether a dataset of about {@code wantedBytes} can be loaded alongside the current one. */
  boolean hasRoomFor(long wantedBytes) {
    long available = availableBytes.getAsLong();
    if (ranOutOfMemory || wantedBytes + RESERVE_BYTES > available) {
      LOG.warn(
          "not enough memory to load the new dataset alongside the current one (about"
              + " {} bytes needed, {} available): flushing the current one first",
          wantedBytes,
          available);
      return false;
    }
    return true;
  }

  /** As {@link #hasRoomFor}, for a dataset that is loaded only if it fits. */
  public boolean fits(long wantedBytes) {
    return wantedBytes + RESERVE_BYTES <= availableBytes.getAsLong();
  }

  /** Whether enough memory remains to continue loading a second dataset. */
  boolean hasRoomLeft() {
    return availableBytes.getAsLong() > RESERVE_BYTES;
  }

  /** Records that memory ran out, so the next attempt flushes the current dataset first. */
  void onOutOfMemory() {
    ranOutOfMemory = true;
  }

  /**
   * Records that a dataset was loaded successfully, which undoes {@link #onOutOfMemory()}. The next
   * load may try again to hold two datasets in memory.
   */
  void onLoadSucceeded() {
    ranOutOfMemory = false;
  }
}
