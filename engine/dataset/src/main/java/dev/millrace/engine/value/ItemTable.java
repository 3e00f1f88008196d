package dev.millrace.engine.value;

import dev.millrace.engine.keyspace.CompactionCursor;
import dev.millrace.engine.keyspace.Entry;
import dev.millrace.engine.memory.BlockMover;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.SlabAllocator;
import dev.millrace.engine.struct.Dict;
import dev.millrace.engine.struct.DictClear;
import dev.millrace.engine.struct.DictWalks;
import dev.millrace.engine.struct.EntryVisitor;
import dev.millrace.engine.struct.Relocation;
import dev.millrace.engine.struct.Walk;
import java.util.random.RandomGenerator;

/**
 * The hashtable encoding of hashes and sets, also used by sorted sets ({@code ScoredTable}): a dict
 * of separately allocated items. This object is a flyweight over an entry's inline value:
 *
 * <pre>
 *   0                          48
 *   | state of the dict        | allocated size of all items |
 * </pre>
 *
 * <p>Call {@link #open} before using an entry, and {@link #store} after modifying it.
 *
 * <p>Owned by: executor thread.
 */
public final class ItemTable {
  /** The size of the state that a hash table stores inside its keyspace entry. */
  public static final int STATE_BYTES = Dict.STATE_BYTES + Long.BYTES;

  /** Average number of items per bucket, used to convert a work budget from items to buckets. */
  private static final int ITEMS_PER_BUCKET = 4;

  /** The maximum number of items to presize for, because the declared item count may be wrong. */
  private static final int RESERVED_MAX = 4096;

  /**
   * Defragmenting a table takes two phases: shrink the table, then defragment its buckets. A {@link
   * CompactionCursor} tracks the current phase.
   */
  public static final int COMPACTION_PHASES = 2;

  public final Dict dict;
  private final SlabAllocator memory;
  private final DictWalks walks;
  private final EntryVisitor free;
  private long itemBytes;

  public ItemTable(SlabAllocator memory, Dict.Keys keys, DictWalks walks) {
    this.memory = memory;
    this.walks = walks;
    this.dict = Dict.unbound(memory, keys, walks);
    this.free = memory::free;
  }

  /** Returns the object that tracks which hash tables a snapshot is currently saving. */
  public DictWalks walks() {
    return walks;
  }

  /** Binds this object to an entry's table. */
  public void open(long entry) {
    long state = Entry.inlineAddress(entry);
    dict.load(state);
    itemBytes = Memory.getLong(state + Dict.STATE_BYTES);
  }

  /** Creates a table that is not yet attached to an entry. */
  public void create(long items) {
    dict.create();
    dict.reserve(Math.min(items, RESERVED_MAX));
    itemBytes = 0;
  }

  /** Saves the table's state in the entry's inline value, which is {@link #STATE_BYTES} long. */
  public void store(long entry) {
    long state = Entry.inlineAddress(entry);
    dict.store(state);
    Memory.putLong(state + Dict.STATE_BYTES, itemBytes);
  }

  /** Returns the number of items in an entry's table. Does not require {@link #open}. */
  public static long size(long entry) {
    return Memory.getLong(Entry.inlineAddress(entry) + 24);
  }

  /**
   * Returns the bytes allocated for the items in an entry's table. Does not require {@link #open}.
   */
  static long itemBytes(long entry) {
    return Memory.getLong(Entry.inlineAddress(entry) + Dict.STATE_BYTES);
  }

  /**
   * Starts a point-in-time iteration over an entry's items. Each item is emitted once, either when
   * the iteration reaches it or just before it changes.
   */
  public Walk startWalk(long entry, EntryVisitor emit) {
    return walks.start(Entry.inlineAddress(entry), emit);
  }

  public long find(long address, int length) {
    return dict.find(address, length, Memory.hash(address, length));
  }

  /** Finds an item in an entry's table, without the cost of {@link #open}. Returns 0 if absent. */
  public static long find(long entry, Dict.Keys keys, long address, int length) {
    return Dict.findStored(
        Entry.inlineAddress(entry), keys, address, length, Memory.hash(address, length));
  }

  /** Adds an item whose key is absent. */
  public void insert(long item, long itemHash) {
    dict.insert(item, itemHash);
    itemBytes += memory.accountedBytesOf(item);
  }

  /** Removes and frees the item with this key; returns false if there is none. */
  public boolean remove(long address, int length) {
    long item = dict.remove(address, length, Memory.hash(address, length));
    if (item == 0) {
      return false;
    }
    itemBytes -= memory.accountedBytesOf(item);
    memory.free(item);
    return true;
  }

  /** Removes an item by address and frees it. */
  public void removeItem(long item, long itemHash) {
    dict.removeEntry(item, itemHash);
    itemBytes -= memory.accountedBytesOf(item);
    memory.free(item);
  }

  /** Replaces an item with another that has the same key, and frees the old one. */
  public void replace(long item, long replacement, long itemHash) {
    dict.replace(item, replacement, itemHash);
    itemBytes += memory.accountedBytesOf(replacement) - memory.accountedBytesOf(item);
    memory.free(item);
  }

  public long randomItem(RandomGenerator random) {
    return dict.randomEntry(random);
  }

  /** Frees the table and its items. The table must no longer be attached to an entry. */
  public void discard() {
    dict.forEach(free);
    dict.close();
  }

  long externalBytes(long entry) {
    open(entry);
    return dict.memoryBytes() + itemBytes;
  }

  /** Frees about {@code effort} items of a deleted entry; returns whether more remain. */
  boolean freeSome(long entry, int effort) {
    long state = Entry.inlineAddress(entry);
    DictClear clear = DictClear.resume(memory, state, walks);
    if (!clear.freeStep(Math.max(1, effort / ITEMS_PER_BUCKET), free)) {
      return false;
    }
    clear.suspend(state);
    return true;
  }

  /** Runs one defragmentation step. Call {@link #open} before and {@link #store} afterwards. */
  public void compact(CompactionCursor cursor, BlockMover mover, Relocation items) {
    if (cursor.part() > 0) {
      cursor.advance(dict.compact(cursor.position(), mover, items));
    } else if (!dict.fitStep(1)) {
      cursor.advance(0);
    }
  }
}
