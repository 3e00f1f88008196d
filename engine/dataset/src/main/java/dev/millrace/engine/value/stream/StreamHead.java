package dev.millrace.engine.value.stream;

import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.struct.Tree;

/**
 * Layout of a stream's header block. The key's entry stores the address of this block, and this
 * package uses that address to identify the stream.
 *
 * <pre>
 *   0 long entries            8 last ID            24 first ID            40 largest ID deleted
 *  56 long entries ever added                      64 long external bytes, including this block
 *  72 tree of nodes by ID   104 tree of groups by name
 * 136 long node count of the equivalent radix tree, for XINFO
 * 144 long address of {@link StreamProducers}, or 0
 * </pre>
 *
 * <p>An ID is two longs: milliseconds and sequence. Owned by: executor thread.
 */
public final class StreamHead {
  static final int BYTES = 152;
  static final int NODES = 72;
  static final int GROUPS = NODES + Tree.STATE_BYTES;

  private static final int LAST = 8;
  private static final int FIRST = 24;
  private static final int DELETED = 40;
  private static final int ADDED = 56;
  private static final int USED = 64;
  private static final int RADIX = GROUPS + Tree.STATE_BYTES;

  /** Offset of the pointer to the idempotency state. */
  static final int PRODUCERS = RADIX + Long.BYTES;

  private StreamHead() {}

  /** Initializes the header of a new, empty stream. */
  static void create(long stream) {
    Memory.fill(stream, BYTES, (byte) 0);
    Memory.putLong(stream + RADIX, 1);
  }

  /** Number of entries. */
  public static long length(long stream) {
    return Memory.getLong(stream);
  }

  static void length(long stream, long entries) {
    Memory.putLong(stream, entries);
  }

  public static long lastMillis(long stream) {
    return Memory.getLong(stream + LAST);
  }

  public static long lastSequence(long stream) {
    return Memory.getLong(stream + LAST + 8);
  }

  /** Sets the last generated ID. */
  public static void last(long stream, long millis, long sequence) {
    Memory.putLong(stream + LAST, millis);
    Memory.putLong(stream + LAST + 8, sequence);
  }

  /** Reads the last generated ID, even if that entry has been deleted. */
  public static void last(long stream, StreamId into) {
    into.set(lastMillis(stream), lastSequence(stream));
  }

  public static long firstMillis(long stream) {
    return Memory.getLong(stream + FIRST);
  }

  public static long firstSequence(long stream) {
    return Memory.getLong(stream + FIRST + 8);
  }

  static void first(long stream, long millis, long sequence) {
    Memory.putLong(stream + FIRST, millis);
    Memory.putLong(stream + FIRST + 8, sequence);
  }

  public static long deletedMillis(long stream) {
    return Memory.getLong(stream + DELETED);
  }

  public static long deletedSequence(long stream) {
    return Memory.getLong(stream + DELETED + 8);
  }

  /** Sets the largest ID deleted from the middle of the stream. */
  public static void deleted(long stream, long millis, long sequence) {
    Memory.putLong(stream + DELETED, millis);
    Memory.putLong(stream + DELETED + 8, sequence);
  }

  /** Number of entries added over the stream's lifetime. */
  public static long added(long stream) {
    return Memory.getLong(stream + ADDED);
  }

  /** Sets the number of entries added over the stream's lifetime. */
  public static void added(long stream, long entries) {
    Memory.putLong(stream + ADDED, entries);
  }

  /** The number of listpack nodes that hold the stream's entries. */
  public static long nodes(long stream) {
    return Memory.getLong(stream + NODES + 8);
  }

  /** How many consumer groups there are. */
  public static long groups(long stream) {
    return Memory.getLong(stream + GROUPS + 8);
  }

  /** Number of nodes that Redis's radix tree would have for the same listpacks. */
  public static long radixNodes(long stream) {
    return Memory.getLong(stream + RADIX);
  }

  static void radixNodes(long stream, long count) {
    Memory.putLong(stream + RADIX, count);
  }

  /** The bytes allocated for the stream, excluding its keyspace entry. */
  static long usedBytes(long stream) {
    return Memory.getLong(stream + USED);
  }

  /**
   * Adds to a stream's memory usage counter. Does nothing if {@code stream} is 0, which callers
   * pass for memory that no longer belongs to a stream.
   */
  static void addUsedBytes(long stream, long bytes) {
    if (stream == 0) {
      return;
    }
    Memory.putLong(stream + USED, Memory.getLong(stream + USED) + bytes);
  }

  /**
   * Whether an entry at or after this ID has been deleted. If so, the stream's counters cannot tell
   * exactly how many entries follow the ID.
   */
  static boolean hasGapsFrom(long stream, long millis, long sequence) {
    long deletedMillis = deletedMillis(stream);
    long deletedSequence = deletedSequence(stream);
    return length(stream) > 0
        && (deletedMillis | deletedSequence) != 0
        && StreamId.compare(
                deletedMillis, deletedSequence, firstMillis(stream), firstSequence(stream))
            >= 0
        && StreamId.compare(millis, sequence, deletedMillis, deletedSequence) <= 0;
  }

  /**
   * Returns the number of entries ever added up to and including this ID. Returns {@link
   * StreamGroup#UNKNOWN} if that number cannot be derived from the header.
   */
  static long addedUpTo(long stream, long millis, long sequence) {
    long added = added(stream);
    if (added == 0) {
      return 0;
    }
    int toLast = StreamId.compare(millis, sequence, lastMillis(stream), lastSequence(stream));
    if (toLast == 0 || (toLast < 0 && length(stream) == 0)) {
      return added;
    }
    if (toLast > 0) {
      return StreamGroup.UNKNOWN;
    }
    long firstMillis = firstMillis(stream);
    long firstSequence = firstSequence(stream);
    long deletedMillis = deletedMillis(stream);
    long deletedSequence = deletedSequence(stream);
    if ((deletedMillis | deletedSequence) != 0
        && StreamId.compare(deletedMillis, deletedSequence, firstMillis, firstSequence) >= 0) {
      return StreamGroup.UNKNOWN;
    }
    int toFirst = StreamId.compare(millis, sequence, firstMillis, firstSequence);
    if (toFirst > 0) {
      return StreamGroup.UNKNOWN;
    }
    return added - length(stream) + (toFirst == 0 ? 1 : 0);
  }
}
