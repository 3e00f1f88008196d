package dev.millrace.engine.value.stream;

import dev.millrace.engine.memory.Memory;

/**
 * Layout of a pending entry: one that was delivered to a consumer but not acknowledged. The group's
 * tree and the consumer's tree share the same block.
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
   * The lowest real delivery time (a date in 1987). Lower values in that field give the order of
   * entries released by XNACK.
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
   * The raw delivery time field, as saved and propagated. For an entry released by XNACK, it holds
   * the position in release order.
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
   * Whether XNACK has released the entry. Redis 7.0 requires an owner for every pending entry, so a
   * released entry belongs to the consumer with the empty name. The entry's delivery time field
   * holds its position in release order, so that the order is replicated and saved to RDB files.
   */
  public static boolean isReleased(long pending) {
    return isReleaseRank(storedMillis(pending))
        && consumer(pending) != 0
        && StreamConsumer.nameLength(consumer(pending)) == 0;
  }

  /**
   * Whether a stored delivery time is low enough to be a position in XNACK release order. This
   * applies only to entries of the consumer with the empty name.
   */
  public static boolean isReleaseRank(long millis) {
    return millis >= 0 && millis < RELEASE_RANKS;
  }

  /**
   * Returns the delivery count plus one. The count saturates at the maximum, which marks an entry
   * as permanently failed (XNACK FATAL).
   */
  public static long nextDeliveries(long pending) {
    long deliveries = deliveries(pending);
    return deliveries == Long.MAX_VALUE ? deliveries : deliveries + 1;
  }
}
