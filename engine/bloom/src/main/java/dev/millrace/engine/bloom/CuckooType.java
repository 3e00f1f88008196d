package dev.millrace.engine.bloom;

import dev.millrace.engine.command.Call;
import dev.millrace.engine.keyspace.Keyspace;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.SlabAllocator;
import dev.millrace.engine.value.ModuleRdb;
import dev.millrace.engine.value.ValueSink;
import dev.millrace.engine.value.ValueSource;
import java.io.IOException;

/**
 * Cuckoo filters ({@link CuckooTables}): their growth, their compaction and their stored forms. The
 * header of CF.SCANDUMP is packed little-endian:
 *
 * <pre>
 *  items 8 | buckets 8 | deletions 8 | sub-filters 8 | bucket size 2 | iterations 2 | expansion 2
 * </pre>
 *
 * <p>Owned by: executor thread.
 */
final class CuckooType extends FilterType {
  static final int BUCKET_SIZE_MAX = 255;
  static final int ITERATIONS_MAX = 65_535;
  static final int EXPANSION_MAX = 32_768;
  static final int HEADER_BYTES = 38;

  private static final int FILTERS_MAX = 65_535;

  /** How far a compaction goes, from the newest sub-filter. */
  enum Reach {
    FIRST_THAT_REMAINS,
    ALL
  }

  CuckooType(int entryType, SlabAllocator memory, Keyspace keyspace) {
    super("MBbloomCF", CuckooTables.LAYOUT, entryType, memory, keyspace);
  }

  /**
   * Creates an empty filter at the command's key. Returns the entry, or 0 if the filter does not
   * fit.
   */
  long create(Call call, long capacity, long bucketSize, long iterations, long expansion) {
    long buckets = Math.max(1, roundUpToPowerOfTwo(Math.min(capacity / bucketSize, 1L << 62)));
    long bytes = totalBytes(1, buckets, bucketSize, 1);
    if (bytes == 0 || !hasRoomFor(call, bytes)) {
      return 0;
    }
    try (Draft filter = draft()) {
      CuckooTables.putOptions(
          filter.head(), bucketSize, iterations, roundUpToPowerOfTwo(expansion));
      filter.append(bytes);
      CuckooTables.describeLast(filter.head());
      return filter.store(call);
    }
  }

  private static long roundUpToPowerOfTwo(long value) {
    return value <= 1 ? value : Long.highestOneBit(value - 1) << 1;
  }

  /** The size of all sub-filters, or 0 if no filter has these dimensions. */
  private static long totalBytes(long filters, long buckets, long bucketSize, long expansion) {
    if (filters > FILTERS_MAX
        || Long.bitCount(buckets) != 1
        || buckets < 1
        || buckets > Layout.ARRAY_BYTES_MAX
        || bucketSize < 1
        || bucketSize > BUCKET_SIZE_MAX
        || Long.bitCount(expansion) > 1
        || expansion < 0
        || expansion > EXPANSION_MAX) {
      return 0;
    }
    long total = 0;
    long bytes = buckets * bucketSize;
    for (long i = 0; i < filters; i++, bytes *= expansion) {
      if (bytes == 0 || bytes > Layout.ARRAY_BYTES_MAX) {
        return 0;
      }
      total += bytes;
    }
    return total;
  }

  /** Adds one of the command's arguments, even if it is present. */
  Added add(Call call, long entry, int item) {
    long hash = CuckooTables.hash(call.address(item), call.length(item));
    long head = head(entry);
    while (!CuckooTables.add(head, hash, walks)) {
      long bytes = layout.bytes(head, Layout.arrays(head) - 1) * CuckooTables.expansion(head);
      if (bytes == 0) {
        return Added.FULL;
      }
      if (bytes > Layout.ARRAY_BYTES_MAX
          || Layout.arrays(head) == FILTERS_MAX
          || !hasRoomFor(call, bytes)) {
        return Added.NO_ROOM;
      }
      head = append(entry, bytes);
      CuckooTables.describeLast(head);
    }
    return Added.YES;
  }

  boolean delete(long head, long item, int bytes) {
    if (!CuckooTables.delete(head, CuckooTables.hash(item, bytes), walks)) {
      return false;
    }
    if (Layout.arrays(head) > 1 && CuckooTables.deletions(head) > CuckooTables.items(head) / 10) {
      shrink(head, Reach.FIRST_THAT_REMAINS);
    }
    return true;
  }

  /**
   * Compacts a filter: moves fingerprints to older sub-filters, and frees the newest ones if that
   * empties them.
   */
  void shrink(long head, Reach reach) {
    for (int table = Layout.arrays(head) - 1; table > 0; table--) {
      if (CuckooTables.drain(head, table, walks) && table == Layout.arrays(head) - 1) {
        long array = layout.array(head, table);
        walks.finish(array);
        memory.free(array);
        Layout.putArrays(head, table);
      } else if (reach == Reach.FIRST_THAT_REMAINS) {
        break;
      }
    }
    CuckooTables.putCounts(head, CuckooTables.items(head), 0);
  }

  @Override
  boolean contains(long head, long item, int bytes) {
    return CuckooTables.contains(head, CuckooTables.hash(item, bytes));
  }

  @Override
  int headerBytes(long head) {
    return HEADER_BYTES;
  }

  @Override
  void writeHeader(long head, long to) {
    Memory.putLong(to, CuckooTables.items(head));
    Memory.putLong(to + 8, CuckooTables.buckets(head, 0));
    Memory.putLong(to + 16, CuckooTables.deletions(head));
    Memory.putLong(to + 24, Layout.arrays(head));
    Memory.putShort(to + 32, (short) CuckooTables.bucketSize(head));
    Memory.putShort(to + 34, (short) CuckooTables.iterations(head));
    Memory.putShort(to + 36, (short) CuckooTables.expansion(head));
  }

  @Override
  long describedBytes(long header, int length) {
    return length != HEADER_BYTES || Memory.getShort(header + 34) == 0
        ? 0
        : totalBytes(
            Memory.getLong(header + 24),
            Memory.getLong(header + 8),
            Memory.getShort(header + 32),
            Short.toUnsignedInt(Memory.getShort(header + 36)));
  }

  @Override
  void readHeader(long header, Draft into) {
    CuckooTables.putCounts(into.head(), Memory.getLong(header), Memory.getLong(header + 16));
    CuckooTables.putOptions(
        into.head(),
        Memory.getShort(header + 32),
        Memory.getShort(header + 34),
        Memory.getShort(header + 36));
    long bytes = Memory.getLong(header + 8) * CuckooTables.bucketSize(into.head());
    for (long left = Memory.getLong(header + 24); left > 0; left--) {
      into.append(bytes);
      CuckooTables.describeLast(into.head());
      bytes *= CuckooTables.expansion(into.head());
    }
  }

  @Override
  void write(long head, ValueSink to, ArraySink arrays) {
    ModuleRdb.writeUnsigned(to, Layout.arrays(head));
    ModuleRdb.writeUnsigned(to, CuckooTables.buckets(head, 0));
    ModuleRdb.writeUnsigned(to, CuckooTables.items(head));
    ModuleRdb.writeUnsigned(to, CuckooTables.deletions(head));
    ModuleRdb.writeUnsigned(to, CuckooTables.bucketSize(head));
    ModuleRdb.writeUnsigned(to, CuckooTables.iterations(head));
    ModuleRdb.writeUnsigned(to, CuckooTables.expansion(head));
    for (int i = 0; i < Layout.arrays(head); i++) {
      ModuleRdb.writeUnsigned(to, CuckooTables.buckets(head, i));
      arrays.string(layout.array(head, i), layout.bytes(head, i));
    }
    ModuleRdb.end(to);
  }

  @Override
  void read(int version, ValueSource from, Draft into) throws IOException {
    long filters = ModuleRdb.readUnsigned(from);
    long buckets = ModuleRdb.readUnsigned(from);
    long items = ModuleRdb.readUnsigned(from);
    long deletions = ModuleRdb.readUnsigned(from);
    long bucketSize = ModuleRdb.readUnsigned(from);
    long iterations = ModuleRdb.readUnsigned(from);
    long expansion = ModuleRdb.readUnsigned(from);
    require(totalBytes(filters, buckets, bucketSize, expansion) > 0, "dimensions");
    require(iterations >= 1 && iterations <= ITERATIONS_MAX, "maximum of iterations");
    CuckooTables.putCounts(into.head(), items, deletions);
    CuckooTables.putOptions(into.head(), bucketSize, iterations, expansion);
    for (int i = 0; i < filters; i++, buckets *= expansion) {
      require(ModuleRdb.readUnsigned(from) == buckets, "bucket count");
      into.append(from, buckets * bucketSize);
      CuckooTables.describeLast(into.head());
    }
    ModuleRdb.readEnd(from);
  }
}
