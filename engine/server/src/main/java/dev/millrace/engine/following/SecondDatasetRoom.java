package dev.millrace.engine.following;

import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Whether memory has room for another dataset beside the one there is, as far as the system and the
 * last attempt tell.
 *
 * <p>Threads: that of a link to a master, and the next one's.
 */
final class SecondDatasetRoom {
  /** While two datasets are in memory it is looked once per so many bytes whether they may be. */
  static final long LOOK_EVERY_BYTES = 16L << 20;

  private static final Logger LOG = LoggerFactory.getLogger(SecondDatasetRoom.class);

  /** Left to the rest of the machine. */
  static final long RESERVE_BYTES = 64L << 20;

  private final LongSupplier availableBytes;
  private volatile boolean lacked;

  /**
   * Nothing was tried yet.
   *
   * @param availableBytes what the system can still give
   */
  SecondDatasetRoom(LongSupplier availableBytes) {
    this.availableBytes = availableBytes;
  }

  /** Whether one of about so many bytes may be loaded beside ours. */
  boolean suffices(long wantedBytes) {
    long available = availableBytes.getAsLong();
    if (lacked || wantedBytes + RESERVE_BYTES > available) {
      LOG.warn(
          "not enough memory to load the new dataset alongside the current one (about"
              + " {} bytes needed, {} available): flushing the current one first",
          wantedBytes,
          available);
      return false;
    }
    return true;
  }

  /** Whether the loading of a second dataset may go on. */
  boolean isLeft() {
    return availableBytes.getAsLong() > RESERVE_BYTES;
  }

  /** It did not suffice: the next dataset takes the place of ours. */
  void lacked() {
    lacked = true;
  }

  /** A dataset was taken over whole: the next one is tried as the system tells. */
  void sufficed() {
    lacked = false;
  }
}
