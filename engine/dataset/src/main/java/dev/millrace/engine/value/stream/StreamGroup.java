package dev.millrace.engine.value.stream;

import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.struct.Tree;

/**
 * Layout of a consumer group: its read position, pending entries and consumers. It is a single
 * block, whose address identifies the group during a command.
 *
 * <pre>
 *   0 int name length           4 int name offset
 *   8 last ID delivered        24 long entries read, or -1
 *  32 tree of pending entries by ID
 *  64 tree of consumers by name
 *  96 {@link StreamIdleIndex}, only if the name offset is 128
 *  96 or 128 name
 * </pre>
 *
 * <p>Owned by: executor thread.
 */
public final class StreamGroup {
  /** Value of the entries-read counter when it cannot be determined. */
  public static final long UNKNOWN = -1;

  static final int PENDING = 32;
  static final int CONSUMERS = PENDING + Tree.STATE_BYTES;
  static final int NAME = CONSUMERS + Tree.STATE_BYTES;
  static final int IDLE_INDEX = NAME;
  static final int NAME_IF_INDEXED = IDLE_INDEX + Tree.STATE_BYTES;

  private static final int LAST = 8;
  private static final int READ = 24;

  private StreamGroup() {}

  static void create(long group, long nameAddress, int nameLength) {
    Memory.fill(group, NAME, (byte) 0);
    NameTree.name(group, NAME, nameAddress, nameLength);
  }

  /** Whether the group has a {@link StreamIdleIndex}. */
  public static boolean isIndexed(long group) {
    return nameAddress(group) == group + NAME_IF_INDEXED;
  }

  public static long nameAddress(long group) {
    return NameTree.nameOf(group);
  }

  public static int nameLength(long group) {
    return NameTree.lengthOf(group);
  }

  public static long lastMillis(long group) {
    return Memory.getLong(group + LAST);
  }

  public static long lastSequence(long group) {
    return Memory.getLong(group + LAST + 8);
  }

  /** Sets the last ID delivered. */
  public static void last(long group, long millis, long sequence) {
    Memory.putLong(group + LAST, millis);
    Memory.putLong(group + LAST + 8, sequence);
  }

  /** How many entries of the stream the group has read, or {@link #UNKNOWN}. */
  public static long entriesRead(long group) {
    return Memory.getLong(group + READ);
  }

  public static void entriesRead(long group, long entries) {
    Memory.putLong(group + READ, entries);
  }

  /** How many entries were read by consumers and not acknowledged. */
  public static long pending(long group) {
    return IdTree.size(group + PENDING);
  }

  public static long consumers(long group) {
    return NameTree.size(group + CONSUMERS);
  }

  /** Number of entries that the group has not read yet, or {@link #NO_LAG}. */
  public static long lag(long stream, long group) {
    long added = StreamHead.added(stream);
    if (added == 0) {
      return 0;
    }
    long read = entriesRead(group);
    if (read == UNKNOWN || StreamHead.hasGapsFrom(stream, lastMillis(group), lastSequence(group))) {
      read = StreamHead.addedUpTo(stream, lastMillis(group), lastSequence(group));
    }
    return read == UNKNOWN ? NO_LAG : added - read;
  }

  /**
   * Returned by {@link #lag} when the lag is unknown. Not -1, because a real lag may be negative.
   */
  public static final long NO_LAG = Long.MIN_VALUE;

  /**
   * Records the delivery of a new entry: advances the last delivered ID and, where possible, the
   * entries-read counter.
   */
  public static void delivered(long stream, long group, long millis, long sequence) {
    long read = entriesRead(group);
    if (read != UNKNOWN && !StreamHead.hasGapsFrom(stream, millis, sequence)) {
      entriesRead(group, read + 1);
    } else if (StreamHead.added(stream)
        != 0) { // a huge ENTRIESADDED in XSETID can make this count overflow below 0
      entriesRead(group, StreamHead.addedUpTo(stream, millis, sequence));
    }
    last(group, millis, sequence);
  }

  /**
   * The Redis 8 variant of {@link #lag}. Entries that were trimmed before the consumer group read
   * them do not count as lag.
   */
  public static long lagWithoutTrimmed(long stream, long group) {
    if (StreamHead.added(stream) == 0 || StreamHead.length(stream) == 0) {
      return 0;
    }
    if (isBeforeFirst(stream, group) && !StreamHead.hasGapsFrom(stream, 0, 0)) {
      return StreamHead.length(stream);
    }
    long read =
        hasExactCount(stream, group)
            ? entriesRead(group)
            : estimate(stream, lastMillis(group), lastSequence(group));
    return read == UNKNOWN ? NO_LAG : StreamHead.added(stream) - read;
  }

  /**
   * The Redis 8 variant of {@link #delivered}. Trimmed entries count as read, even if the consumer
   * group never received them.
   */
  public static void deliveredPastTrimmed(long stream, long group, long millis, long sequence) {
    if (hasExactCount(stream, group) && !isBeforeFirst(stream, group)) {
      entriesRead(group, entriesRead(group) + 1);
    } else if (StreamHead.added(stream) != 0) {
      entriesRead(group, estimate(stream, millis, sequence));
    }
    last(group, millis, sequence);
  }

  private static boolean isBeforeFirst(long stream, long group) {
    return StreamId.compare(
            lastMillis(group),
            lastSequence(group),
            StreamHead.firstMillis(stream),
            StreamHead.firstSequence(stream))
        < 0;
  }

  private static boolean hasExactCount(long stream, long group) {
    boolean anyDeleted =
        (StreamHead.deletedMillis(stream) | StreamHead.deletedSequence(stream)) != 0;
    return entriesRead(group) != UNKNOWN
        && !(anyDeleted && compareToDeleted(stream, lastMillis(group), lastSequence(group)) <= 0);
  }

  private static long estimate(long stream, long millis, long sequence) {
    return (millis | sequence) != 0 && compareToDeleted(stream, millis, sequence) < 0
        ? UNKNOWN
        : StreamHead.addedUpTo(stream, millis, sequence);
  }

  private static int compareToDeleted(long stream, long millis, long sequence) {
    return StreamId.compare(
        millis, sequence, StreamHead.deletedMillis(stream), StreamHead.deletedSequence(stream));
  }
}
