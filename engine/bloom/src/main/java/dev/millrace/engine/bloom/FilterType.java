package dev.millrace.engine.bloom;

import dev.millrace.engine.keyspace.Keyspace;
import dev.millrace.engine.memory.SlabAllocator;

/**
 * A sketch that tests membership, and grows by appending sub-filters. Owned by: executor thread.
 */
abstract class FilterType extends SketchType {
  /** The result of adding an item. Only {@link #YES} has changed the filter. */
  enum Added {
    YES,
    /** The item was probably present already. */
    NO,
    /** The filter is full and does not scale. */
    FULL,
    /** The filter is full, and another sub-filter does not fit. */
    NO_ROOM
  }

  private static final int VERSION = 4;

  FilterType(String name, Layout layout, int entryType, SlabAllocator memory, Keyspace keyspace) {
    super(name, VERSION, layout, entryType, memory, keyspace);
  }

  /** Whether an item was probably added. */
  abstract boolean contains(long head, long item, int bytes);

  /** The length of the first chunk of SCANDUMP, which has everything but the arrays. */
  abstract int headerBytes(long head);

  abstract void writeHeader(long head, long to);

  /** The size of the arrays that a header describes, or 0 if it is invalid. */
  abstract long describedBytes(long header, int length);

  /** Builds an empty filter from a valid header. */
  abstract void readHeader(long header, Draft into);
}
