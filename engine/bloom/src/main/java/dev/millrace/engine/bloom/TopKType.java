package dev.millrace.engine.bloom;

import dev.millrace.engine.command.Call;
import dev.millrace.engine.keyspace.CompactionCursor;
import dev.millrace.engine.keyspace.Keyspace;
import dev.millrace.engine.memory.BlockMover;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.SlabAllocator;
import dev.millrace.engine.memory.Staging;
import dev.millrace.engine.protocol.ReplyWriter;
import dev.millrace.engine.value.ModuleRdb;
import dev.millrace.engine.value.ValueSink;
import dev.millrace.engine.value.ValueSource;
import java.io.IOException;
import java.util.stream.IntStream;

/**
 * Top-k lists: a {@link HeavyKeeper} table, and a min-heap of the k items with the highest
 * estimates.
 *
 * <pre>
 *  head:         the table's fields | memory of the items 8
 *  node:         fingerprint 4 | count 4 | address of the item, or 0
 *  item:         length 4 | bytes | 0
 *  node in RDB:  fingerprint 4 | item's length 4 | unused 8 | count 4 | padding 4
 * </pre>
 *
 * In an RDB, the first node's padding holds the state of the table's random generator.
 *
 * <p>Owned by: executor thread.
 */
final class TopKType extends SketchType {
  private static final int ITEM_MEMORY = HeavyKeeper.FIELDS_END;
  private static final Layout LAYOUT = new Layout(ITEM_MEMORY + 8, Layout.SLOT_FIELDS);
  private static final int TABLE = 0;
  private static final int HEAP = 1;
  private static final int COUNT = 4;
  private static final int ITEM = 8;
  private static final int NODE_BYTES = ArraySink.RECORD_BYTES;
  private static final int STORED_COUNT = 16;
  private static final int STORED_PADDING = 20;
  private static final int STORED_NODE_BYTES = 24;

  TopKType(int entryType, SlabAllocator memory, Keyspace keyspace) {
    super("TopK-TYPE", 0, LAYOUT, entryType, memory, keyspace);
  }

  static int k(long head) {
    return (int) (LAYOUT.bytes(head, HEAP) / NODE_BYTES);
  }

  static long node(long head, long index) {
    return LAYOUT.array(head, HEAP) + index * NODE_BYTES;
  }

  static long count(long node) {
    return Layout.getUnsignedInt(node + COUNT);
  }

  private static long item(long node) {
    return Memory.getLong(node + ITEM);
  }

  private static int itemLength(long node) {
    return item(node) == 0 ? 0 : Memory.getInt(item(node));
  }

  private static long itemBlockBytes(int length) {
    return Integer.BYTES + (length + 1L);
  }

  static void replyWithItem(long node, ReplyWriter reply) {
    if (item(node) == 0) {
      reply.nullBulk();
    } else {
      reply.bulk(item(node) + Integer.BYTES, itemLength(node));
    }
  }

  /**
   * Creates an empty list at the command's key. Returns the entry, or 0 if the list does not fit.
   */
  long create(Call call, long k, long width, long depth, double decay) {
    long tableBytes = CountMinType.tableBytes(width, depth, HeavyKeeper.CELL_BYTES);
    long heapBytes = CountMinType.tableBytes(k, 1, NODE_BYTES);
    if (tableBytes == 0 || heapBytes == 0 || !hasRoomFor(call, tableBytes + heapBytes)) {
      return 0;
    }
    try (Draft list = draft()) {
      HeavyKeeper.putOptions(list.head(), width, depth, decay);
      list.append(tableBytes);
      list.append(heapBytes);
      return list.store(call);
    }
  }

  /** Counts an item, and replies with the item that it displaces from the list, or with null. */
  void add(long head, long item, int bytes, long increment, ReplyWriter reply) {
    int fingerprint = HeavyKeeper.fingerprint(item, bytes);
    long estimate =
        HeavyKeeper.add(
            head, LAYOUT.array(head, TABLE), item, bytes, fingerprint, increment, walks);
    if (estimate < count(node(head, 0))) {
      reply.nullBulk();
      return;
    }
    int index = indexOf(head, item, bytes, fingerprint);
    long node = nodeToWrite(head, Math.max(0, index));
    if (index < 0) {
      replyWithItem(node, reply);
      putItem(head, node, item, bytes);
      Memory.putInt(node, fingerprint);
    } else {
      reply.nullBulk();
    }
    Memory.putInt(node + COUNT, (int) estimate);
    siftDown(head, Math.max(0, index));
  }

  static boolean contains(long head, long item, int bytes) {
    return indexOf(head, item, bytes, HeavyKeeper.fingerprint(item, bytes)) >= 0;
  }

  static long estimate(long head, long item, int bytes) {
    long estimate =
        HeavyKeeper.estimate(
            head, LAYOUT.array(head, TABLE), item, bytes, HeavyKeeper.fingerprint(item, bytes));
    // As in Redis, a listed item has no count once it has decayed below the whole list.
    return estimate < count(node(head, 0)) && contains(head, item, bytes) ? 0 : estimate;
  }

  /** The indexes of the nodes in use, by descending count and then by index. */
  static int[] ranking(long head) {
    return IntStream.range(0, k(head))
        .filter(i -> count(node(head, i)) > 0)
        .mapToLong(i -> -count(node(head, i)) << 31 | i)
        .sorted()
        .mapToInt(key -> (int) key & Integer.MAX_VALUE)
        .toArray();
  }

  /** Searches from the heap's end, where the frequent items are. */
  private static int indexOf(long head, long item, int bytes, int fingerprint) {
    long heap = node(head, 0);
    for (int i = k(head) - 1; i >= 0; i--) {
      long node = heap + (long) i * NODE_BYTES;
      if (Memory.getInt(node) == fingerprint
          && item(node) != 0
          && itemLength(node) == bytes
          && Memory.equal(item(node) + Integer.BYTES, item, bytes)) {
        return i;
      }
    }
    return -1;
  }

  private long nodeToWrite(long head, long index) {
    walks.aboutToWrite(node(head, 0), index * NODE_BYTES, (index + 1) * NODE_BYTES);
    return node(head, index);
  }

  /**
   * Ties decide which item is displaced next. As in Redis, a node sinks past an equal count only in
   * its first step.
   */
  private void siftDown(long head, int from) {
    long node = node(head, from);
    for (int child = 2 * from + 1; child < k(head); child = 2 * child + 1) {
      if (child + 1 < k(head) && count(node(head, child + 1)) < count(node(head, child))) {
        child++;
      }
      long excess = count(node) - count(node(head, child));
      if (excess < 0 || (excess == 0 && node != node(head, from))) {
        return;
      }
      long lower = nodeToWrite(head, child);
      swapLongs(node, lower);
      swapLongs(node + ITEM, lower + ITEM);
      node = lower;
    }
  }

  private static void swapLongs(long one, long other) {
    long value = Memory.getLong(one);
    Memory.putLong(one, Memory.getLong(other));
    Memory.putLong(other, value);
  }

  private void putItem(long head, long node, long item, int bytes) {
    long block = memory.allocate(itemBlockBytes(bytes));
    Memory.putInt(block, bytes);
    Staging.copy(item, block + Integer.BYTES, bytes);
    Memory.putByte(block + Integer.BYTES + bytes, (byte) 0);
    freeItem(head, node);
    Memory.putLong(node + ITEM, block);
    Layout.addLong(head + ITEM_MEMORY, memory.accountedBytesOf(block));
  }

  private void freeItem(long head, long node) {
    if (item(node) != 0) {
      Layout.addLong(head + ITEM_MEMORY, -memory.accountedBytesOf(item(node)));
      memory.free(item(node));
    }
  }

  @Override
  public long externalBytes(long entry) {
    return super.externalBytes(entry) + Memory.getLong(head(entry) + ITEM_MEMORY);
  }

  @Override
  public long freeEffort(long entry) {
    return super.freeEffort(entry) + k(head(entry));
  }

  @Override
  boolean free(long head, int effort) {
    int left = effort;
    for (; left > 0 && Memory.getLong(head + ITEM_MEMORY) > 0; left--) {
      long last = k(head) - 1L;
      freeItem(head, node(head, last));
      LAYOUT.putArray(head, HEAP, node(head, 0), last * NODE_BYTES);
    }
    return super.free(head, left);
  }

  @Override
  public boolean compact(long entry, CompactionCursor cursor, BlockMover mover) {
    long index = cursor.position() - Layout.arrays(head(entry));
    if (index < 0 || index >= k(head(entry))) {
      return super.compact(entry, cursor, mover);
    }
    long node = node(head(entry), index);
    if (item(node) != 0) {
      mover.compactAt(node + ITEM);
    }
    cursor.advance(cursor.position() + 1);
    return true;
  }

  @Override
  public void duplicate(long from, long to) {
    super.duplicate(from, to);
    for (int i = 0; i < k(head(to)); i++) {
      long node = node(head(to), i);
      if (item(node) != 0) {
        Memory.putLong(node + ITEM, copyOf(item(node), itemBlockBytes(itemLength(node))));
      }
    }
  }

  @Override
  void write(long head, ValueSink to, ArraySink arrays) {
    ModuleRdb.writeUnsigned(to, k(head));
    ModuleRdb.writeUnsigned(to, HeavyKeeper.width(head));
    ModuleRdb.writeUnsigned(to, HeavyKeeper.depth(head));
    ModuleRdb.writeDouble(to, HeavyKeeper.decay(head));
    arrays.string(LAYOUT.array(head, TABLE), LAYOUT.bytes(head, TABLE));
    ModuleRdb.beginString(to);
    to.length((long) k(head) * STORED_NODE_BYTES);
    long heap = node(head, 0);
    int randomState = HeavyKeeper.randomState(head);
    arrays.columns(
        heap,
        LAYOUT.bytes(head, HEAP),
        node -> writeNode(to, node, node == heap ? randomState : 0),
        node -> writeItem(to, node));
    ModuleRdb.end(to);
  }

  private static void writeNode(ValueSink to, long node, long padding) {
    to.eightBytes(Layout.getUnsignedInt(node) | (long) itemLength(node) << Integer.SIZE);
    to.eightBytes(0);
    to.eightBytes(count(node) | padding << Integer.SIZE);
  }

  private static void writeItem(ValueSink to, long node) {
    ModuleRdb.beginString(to);
    // A node without an item has only the final zero, which its null address supplies.
    to.string(item(node) == 0 ? node + ITEM : item(node) + Integer.BYTES, itemLength(node) + 1L);
  }

  @Override
  void read(int version, ValueSource from, Draft into) throws IOException {
    long k = ModuleRdb.readUnsigned(from);
    long width = ModuleRdb.readUnsigned(from);
    long depth = ModuleRdb.readUnsigned(from);
    double decay = ModuleRdb.readDouble(from);
    long tableBytes = CountMinType.tableBytes(width, depth, HeavyKeeper.CELL_BYTES);
    long heapBytes = CountMinType.tableBytes(k, 1, NODE_BYTES);
    require(tableBytes > 0 && heapBytes > 0, "dimensions");
    require(decay > 0 && decay <= 1, "decay");
    into.append(from, tableBytes);
    ModuleRdb.readString(from);
    require(from.bytes() == k * STORED_NODE_BYTES, "heap length");
    into.append(heapBytes);
    long head = into.head();
    HeavyKeeper.putOptions(head, width, depth, decay);
    HeavyKeeper.putRandomState(head, Memory.getInt(from.address() + STORED_PADDING));
    for (long i = 0; i < k; i++) {
      long stored = from.address() + i * STORED_NODE_BYTES;
      Memory.putInt(node(head, i), Memory.getInt(stored));
      Memory.putInt(node(head, i) + COUNT, Memory.getInt(stored + STORED_COUNT));
    }
    for (long i = 0; i < k; i++) {
      ModuleRdb.readString(from);
      long length = from.bytes() - 1;
      require(
          length >= 0
              && length <= Integer.MAX_VALUE
              && Memory.getByte(from.address() + length) == 0,
          "item");
      // Unlike an unused node, that of the empty string has a fingerprint.
      if (length > 0 || Memory.getLong(node(head, i)) != 0) {
        putItem(head, node(head, i), from.address(), (int) length);
      }
    }
    ModuleRdb.readEnd(from);
  }
}
