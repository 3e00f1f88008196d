package dev.millrace.engine.timeseries.store;

import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.SlabAllocator;

/**
 * The labels of a series, in one block: its size (8 bytes), then for each label two {@link Name}s.
 * A label is identified by the address of its name. The address 0 stands for no labels.
 */
public final class Labels {
  private static final int HEADER_BYTES = 8;

  private Labels() {}

  /** Appends a name or a value, and returns the block's new address. */
  static long append(SlabAllocator memory, long labels, long address, int length) {
    long size = labels == 0 ? HEADER_BYTES : bytes(labels);
    long grown = size + Name.HEADER_BYTES + length;
    long block =
        labels == 0
            ? memory.allocate(grown)
            : grown <= memory.usableBytes(labels)
                ? labels
                : memory.reallocate(labels, grown + grown / 8);
    Memory.putLong(block, grown);
    Name.write(block + size, address, length);
    return block;
  }

  static long bytes(long labels) {
    return Memory.getLong(labels);
  }

  /** The first label of a series, or 0. */
  public static long first(long series) {
    return Series.labels(series) == 0 ? 0 : Series.labels(series) + HEADER_BYTES;
  }

  /** The next label, or 0. */
  public static long next(long series, long label) {
    long next = Name.end(value(label));
    return next < Series.labels(series) + bytes(Series.labels(series)) ? next : 0;
  }

  public static long value(long label) {
    return Name.end(label);
  }

  public static int count(long series) {
    int count = 0;
    for (long label = first(series); label != 0; label = next(series, label)) {
      count++;
    }
    return count;
  }

  /** The value of the first label with this name, or 0. */
  public static long valueOf(long series, long nameAddress, int nameLength) {
    for (long label = first(series); label != 0; label = next(series, label)) {
      if (Name.is(label, nameAddress, nameLength)) {
        return value(label);
      }
    }
    return 0;
  }
}
