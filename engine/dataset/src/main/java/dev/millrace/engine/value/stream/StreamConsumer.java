package dev.millrace.engine.value.stream;

import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.struct.Tree;

/**
 * Layout of a consumer in a consumer group: its activity times and its unacknowledged entries. It
 * is a single block, whose address identifies the consumer during a command.
 *
 * <pre>
 *   0 int length of the name   4 int where the name begins   8 long seen, Unix milliseconds
 *  16 long active, Unix milliseconds   24 tree of its pending entries by ID   56 name
 * </pre>
 *
 * <p>Owned by: executor thread.
 */
public final class StreamConsumer {
  static final int PENDING = 24;
  static final int NAME = PENDING + Tree.STATE_BYTES;

  private static final int SEEN = 8;
  private static final int ACTIVE = 16;

  /** The {@link #activeMillis} of a consumer that has never received an entry. */
  public static final long NEVER = -1;

  private StreamConsumer() {}

  static void create(long consumer, long nameAddress, int nameLength, long seenMillis) {
    Memory.fill(consumer, NAME, (byte) 0);
    NameTree.name(consumer, NAME, nameAddress, nameLength);
    seen(consumer, seenMillis);
    active(consumer, NEVER);
  }

  public static long nameAddress(long consumer) {
    return NameTree.nameOf(consumer);
  }

  public static int nameLength(long consumer) {
    return NameTree.lengthOf(consumer);
  }

  /** When a command last used this consumer, in Unix milliseconds. */
  public static long seenMillis(long consumer) {
    return Memory.getLong(consumer + SEEN);
  }

  /** Sets the consumer's seen time. */
  public static void seen(long consumer, long millis) {
    Memory.putLong(consumer + SEEN, millis);
  }

  /** Number of entries that the consumer has not acknowledged. */
  public static long pending(long consumer) {
    return IdTree.size(consumer + PENDING);
  }

  /** When the consumer last received an entry, in Unix milliseconds, or {@link #NEVER}. */
  public static long activeMillis(long consumer) {
    return Memory.getLong(consumer + ACTIVE);
  }

  public static void active(long consumer, long millis) {
    Memory.putLong(consumer + ACTIVE, millis);
  }

  /**
   * Whether this is the placeholder consumer, whose name is empty. It exists only to own the
   * pending entries that XNACK has {@link StreamPending#isReleased released}.
   */
  public static boolean isPlaceholder(long consumer) {
    return nameLength(consumer) == 0 && seenMillis(consumer) == 0;
  }
}
