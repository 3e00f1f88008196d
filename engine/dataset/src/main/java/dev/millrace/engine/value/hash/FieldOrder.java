package dev.millrace.engine.value.hash;

import dev.millrace.engine.keyspace.Entry;
import dev.millrace.engine.memory.BlockMover;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.SlabAllocator;
import dev.millrace.engine.struct.EntryVisitor;
import dev.millrace.engine.struct.Relocation;
import dev.millrace.engine.struct.Tree;
import dev.millrace.engine.struct.TreeCursor;
import dev.millrace.engine.value.ItemTable;

/**
 * The fields of a hash with field TTLs, ordered by expiry. The state follows that of the table in
 * the entry's inline value:
 *
 * <pre>
 *   56                   88                 96                   104
 *   | state of the tree  | number of fields | whether the tree   | the due time of |
 *   |                    | with a TTL       | has all fields     | ExpiringHashes  |
 * </pre>
 *
 * <p>Fields without a TTL join the tree, at its end, only by {@link #includeAll}. So the first TTL
 * of a large hash costs no pass over it.
 *
 * <p>Owned by: executor thread.
 */
final class FieldOrder {
  /** The size of the state that a hash with field TTLs stores inside its keyspace entry. */
  static final int STATE_BYTES = ItemTable.STATE_BYTES + Tree.STATE_BYTES + 3 * Long.BYTES;

  private static final int TREE = ItemTable.STATE_BYTES;
  private static final int COUNT = TREE + Tree.STATE_BYTES;
  private static final int HAS_ALL = COUNT + Long.BYTES;
  private static final int SLOTS_PER_NODE = 32;

  private final Tree tree;
  private final TreeCursor cursor = new TreeCursor();

  FieldOrder(SlabAllocator memory) {
    tree = new Tree(memory, FieldOrder::compareNames);
  }

  /** Names break ties, because addresses differ from run to run. */
  private static int compareNames(long item, long other) {
    return Memory.compare(
        FieldItem.fieldAddress(item),
        FieldItem.fieldLength(item),
        FieldItem.fieldAddress(other),
        FieldItem.fieldLength(other));
  }

  private static long prefix(long item) {
    long at = FieldItem.expireAt(item);
    return at == FieldItem.NO_EXPIRY ? Long.MAX_VALUE : at;
  }

  /** Begins an empty order, whatever the entry's state has held. */
  void create(long entry) {
    tree.create();
    store(entry);
    Memory.putLong(Entry.inlineAddress(entry) + COUNT, 0);
    Memory.putLong(Entry.inlineAddress(entry) + HAS_ALL, 0);
  }

  private Tree open(long entry) {
    tree.load(Entry.inlineAddress(entry) + TREE);
    return tree;
  }

  private void store(long entry) {
    tree.store(Entry.inlineAddress(entry) + TREE);
  }

  /** How many fields have an expiry. */
  static long count(long entry) {
    return Memory.getLong(Entry.inlineAddress(entry) + COUNT);
  }

  /** Whether the tree has this field of the hash. */
  static boolean covers(long entry, long item) {
    return Entry.hasExpiringFields(entry)
        && (FieldItem.expireAt(item) != FieldItem.NO_EXPIRY
            || Memory.getLong(Entry.inlineAddress(entry) + HAS_ALL) != 0);
  }

  /** Call after a field has joined any table-encoded hash, or its expiry has changed. */
  void add(long entry, long item) {
    if (covers(entry, item)) {
      adjustCount(entry, item, 1);
      open(entry).insert(prefix(item), item);
      store(entry);
    }
  }

  /** Call before a field is freed, or its expiry changes. */
  void remove(long entry, long item) {
    if (covers(entry, item)) {
      adjustCount(entry, item, -1);
      open(entry).remove(prefix(item), item);
      store(entry);
    }
  }

  private static void adjustCount(long entry, long item, int by) {
    if (FieldItem.expireAt(item) != FieldItem.NO_EXPIRY) {
      Memory.putLong(Entry.inlineAddress(entry) + COUNT, count(entry) + by);
    }
  }

  /** Makes the tree hold every field from now on. The table must be open. */
  void includeAll(long entry, ItemTable table) {
    if (open(entry).size() < table.dict.size()) {
      Memory.putLong(Entry.inlineAddress(entry) + HAS_ALL, 1);
      table.dict.forEach(item -> {
        if (FieldItem.expireAt(item) == FieldItem.NO_EXPIRY) {
          add(entry, item);
        }
      });
    }
  }

  /** How many fields expire before this time. */
  long countBefore(long entry, long millis) {
    open(entry).seek(millis, Tree.BEFORE_ALL, cursor);
    return cursor.rank();
  }

  /** The earliest expiry. */
  long firstMillis(long entry) {
    return open(entry).first(cursor) ? cursor.prefix() : Long.MAX_VALUE;
  }

  long itemAt(long entry, long rank) {
    open(entry).select(rank, cursor);
    return cursor.item();
  }

  /** Visits up to {@code count} fields, from a rank on. The visitor must not use this object. */
  void forEach(long entry, long rank, long count, EntryVisitor to) {
    long left = count;
    for (boolean on = open(entry).select(rank, cursor); on && left-- > 0; on = cursor.next()) {
      to.visit(cursor.item());
    }
  }

  long memoryBytes(long entry) {
    return Entry.hasExpiringFields(entry) ? open(entry).memoryBytes() : 0;
  }

  /** Frees about {@code effort} nodes of the tree. Returns false if there were none. */
  boolean freeSome(long entry, int effort) {
    if (memoryBytes(entry) == 0) {
      return false;
    }
    if (!tree.freeSome((long) effort * SLOTS_PER_NODE, _ -> {})) {
      tree.create();
    }
    store(entry);
    return true;
  }

  /** Runs one step of {@link Tree#compact}, and returns the next rank. */
  long compact(long entry, long rank, BlockMover mover, Relocation items) {
    long next = open(entry).compact(rank, mover, items);
    store(entry);
    return next;
  }
}
