package dev.millrace.engine.value.stream;

import dev.millrace.engine.memory.Memory;

/**
 * Layout of a pending entry: one that was delivered to a consumer but not acknowledged. The
 * consumer group and the consumer each have a tree of pending entries. Both trees point to the same
 * memory block.
 *
 * <pre>
 *   0 ID   16 long delivered, Unix milliseconds   24 long deliveries   32 long consumer, or 0
 * </pre>
 *
 * <p>Owned by: executor thread.
 */
public final class StreamPending {
  static final int BYTES = 40;

  /**
   * XNACK numbers the pending entries that it releases, and stores the number in the delivery time
   * field (see {@link #isReleased}). These numbers are below this limit. Real delivery times are
   * above it, because 2^39 Unix milliseconds is in 1987.
   */
  static final long RELEASE_RANKS = 1L << 39;

  private static final int DELIVERED = 16;
  private static final int DELIVERIES = 24;
  private static final int CONSUMER = 32;

  private StreamPending() {}

  static void create(long pending, long millis, long sequence) {
    Memory.fill(pending, BYTES, (byte) 0);
    Memory.putLong(pending, millis);
    Memory.putLong(pending + 8, sequence);
  }

  public static long millis(long pending) {
    return IdTree.millisOf(pending);
  }

  public static long sequence(long pending) {
    return IdTree.sequenceOf(pending);
  }

  /** The last delivery time in Unix milliseconds; 0 if XNACK has released the entry. */
  public static long deliveredMillis(long pending) {
    return isReleased(pending) ? 0 : storedMillis(pending);
  }

  /**
   * Returns the raw delivery time field, for RDB files and replication. If XNACK has released the
   * entry, the field holds the entry's position in the release order instead; see {@link
   * #isReleased}.
   */
  public static long storedMillis(long pending) {
    return Memory.getLong(pending + DELIVERED);
  }

  /** The delivery count. */
  public static long deliveries(long pending) {
    return Memory.getLong(pending + DELIVERIES);
  }

  /** Records a delivery. */
  static void delivered(long pending, long atMillis, long deliveries) {
    Memory.putLong(pending + DELIVERED, atMillis);
    Memory.putLong(pending + DELIVERIES, deliveries);
  }

  /** The owning consumer, or 0 if not yet assigned. */
  public static long consumer(long pending) {
    return Memory.getLong(pending + CONSUMER);
  }

  static void consumer(long pending, long consumer) {
    Memory.putLong(pending + CONSUMER, consumer);
  }

  /**
   * Whether XNACK has released the entry, that is, taken it away from its consumer.
   *
   * <p>Redis 7.0 requires an owner for every pending entry, so a released entry is assigned to the
   * consumer with the empty name. Released entries are also numbered in the order of their release.
   * This number, the rank, is stored in the delivery time field, so that it is replicated and saved
   * to RDB files.
   */
  public static boolean isReleased(long pending) {
    return isReleaseRank(storedMillis(pending))
        && consumer(pending) != 0
        && StreamConsumer.nameLength(consumer(pending)) == 0;
  }

  /**
   * When XNACK releases a pending entry, it replaces the delivery time with a small sequence number
   * (the rank). Returns whether this value could be a rank. To be certain, use {@link #isReleased},
   * which also checks the entry's consumer.
   */
  public static boolean isReleaseRank(long millis) {
    return millis >= 0 && millis < RELEASE_RANKS;
  }

  /**
   * Returns the delivery count plus one. A count of {@link Long#MAX_VALUE} is returned unchanged;
   * XNACK FATAL uses that value to mark an entry as permanently failed.
   */
  public static long nextDeliveries(long pending) {
    long deliveries = deliveries(pending);
    return deliveries == Long.MAX_VALUE ? deliveries : deliveries + 1;
  }
}
