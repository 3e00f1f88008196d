package dev.millrace.engine.value.sortedset;

import dev.millrace.engine.keyspace.CompactionCursor;
import dev.millrace.engine.keyspace.Entry;
import dev.millrace.engine.memory.BlockMover;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.SlabAllocator;
import dev.millrace.engine.struct.Dict;
import dev.millrace.engine.struct.DictWalks;
import dev.millrace.engine.struct.Element;
import dev.millrace.engine.struct.EntryVisitor;
import dev.millrace.engine.struct.Relocation;
import dev.millrace.engine.struct.Tree;
import dev.millrace.engine.value.ItemTable;

/**
 * The encoding of large sorted sets: a dict indexes the items by member, and a tree by score. This
 * object is a reusable view of the state stored in an entry's inline value:
 *
 * <pre>
 *   0                            56
 *   | state of the {@link ItemTable} | state of the tree |
 * </pre>
 *
 * <p>Call {@link #open} before use and {@link #store} after a modification.
 *
 * <p>Owned by: executor thread.
 */
final class ScoredTable {
  /** The size of the state that a large sorted set stores inside its keyspace entry. */
  static final int STATE_BYTES = ItemTable.STATE_BYTES + Tree.STATE_BYTES;

  private static final int TREE = ItemTable.STATE_BYTES;

  /**
   * The approximate number of elements per tree node. Used to estimate how many elements must be
   * removed to free a given number of nodes.
   */
  private static final int SLOTS_PER_NODE = 32;

  private static final EntryVisitor NOTHING = item -> {};

  final ItemTable items;
  final Dict dict;
  final Tree tree;
  private final SlabAllocator memory;
  private final EntryVisitor removeFromDict = this::removeFromDict;
  private final EntryVisitor insertIntoTree = this::insertIntoTree;
  private final Relocation relocation = this::relocate;
  private long last;

  ScoredTable(SlabAllocator memory, DictWalks walks) {
    this.memory = memory;
    this.items = new ItemTable(memory, ScoredItem.KEYS, walks);
    this.dict = items.dict;
    this.tree = new Tree(memory, ScoredItem.ORDER);
  }

  /** Points this view at the entry's table. */
  void open(long entry) {
    items.open(entry);
    tree.load(Entry.inlineAddress(entry) + TREE);
  }

  /** Creates a table that is not yet attached to an entry. */
  void create(long members) {
    items.create(members);
    tree.create();
  }

  /** Writes the table state to the entry's inline value, which is {@link #STATE_BYTES} long. */
  void store(long entry) {
    items.store(entry);
    tree.store(Entry.inlineAddress(entry) + TREE);
  }

  /** Returns the address of the member's {@link ScoredItem}, or 0 if the member is absent. */
  long find(long address, int length) {
    return items.find(address, length);
  }

  /** Adds a new member. The table stays consistent on failure. */
  void insert(double score, long address, int length) {
    long hash = Memory.hash(address, length);
    insert(ScoredItem.create(memory, score, address, length), hash);
  }

  /**
   * Inserts an item for a member that is not in the set yet. Frees the item if the insertion fails.
   */
  void insert(long item, long itemHash) {
    long prefix = ScoredItem.prefix(ScoredItem.score(item));
    boolean ordered = false;
    try {
      ordered = tree.insert(prefix, item);
      items.insert(item, itemHash);
    } catch (OutOfMemoryError e) {
      if (ordered) {
        tree.remove(prefix, item);
      }
      memory.free(item);
      throw e;
    }
  }

  /** Adds a new member to the dict only; {@link #order} adds it to the tree later. */
  void insertUnordered(double score, long address, int length) {
    // Hash first, because creating the item consumes a staged member.
    long hash = Memory.hash(address, length);
    last = ScoredItem.create(memory, score, address, length);
    items.insert(last, hash);
  }

  /**
   * Adds a member copied from another collection to the dict only; {@link #order} adds it to the
   * tree later.
   */
  void insertUnordered(double score, Element member) {
    long item = ScoredItem.create(memory, score, member);
    long itemHash = ScoredItem.KEYS.hash(item);
    // The other collection may be a file's listpack, which is not checked for duplicates.
    last = dict.find(ScoredItem.address(item), ScoredItem.length(item), itemHash);
    if (last == 0) {
      last = item;
      items.insert(item, itemHash);
    } else {
      memory.free(item);
    }
  }

  /** The item created by the last {@link #insertUnordered}. */
  long last() {
    return last;
  }

  /** Removes and frees an item that is not in the tree yet. */
  void removeUnordered(long item) {
    removeFromDict(item);
  }

  /** Inserts all items added by {@link #insertUnordered} into the tree. */
  void order() {
    dict.forEach(insertIntoTree);
  }

  private void insertIntoTree(long item) {
    tree.insert(ScoredItem.prefix(ScoredItem.score(item)), item);
  }

  void changeScore(long item, double score) {
    long before = ScoredItem.prefix(ScoredItem.score(item));
    long after = ScoredItem.prefix(score);
    dict.aboutToChange(ScoredItem.KEYS.hash(item));
    if (before != after) {
      tree.insert(after, item);
      tree.remove(before, item);
    }
    ScoredItem.score(item, score);
  }

  /** Removes and frees an item. */
  void remove(long item) {
    tree.remove(ScoredItem.prefix(ScoredItem.score(item)), item);
    removeFromDict(item);
  }

  /** Removes and frees the items in a rank range. */
  void removeRange(long firstRank, long members) {
    tree.removeRange(firstRank, members, removeFromDict);
  }

  private void removeFromDict(long item) {
    items.removeItem(item, ScoredItem.KEYS.hash(item));
  }

  long rank(long item) {
    return tree.rank(ScoredItem.prefix(ScoredItem.score(item)), item);
  }

  /** Frees the items, dict and tree of a table that is not attached to an entry. */
  void discard() {
    tree.close();
    items.discard();
  }

  /**
   * The bytes used by a sorted set's tree nodes. Excludes the members and scores, which {@link
   * #items} counts.
   */
  long treeBytes(long entry) {
    tree.load(Entry.inlineAddress(entry) + TREE);
    return tree.memoryBytes();
  }

  /**
   * Frees about {@code effort} tree nodes of a deleted sorted set. Returns false if the tree was
   * already freed.
   */
  boolean freeSomeOfTree(long entry, int effort) {
    long state = Entry.inlineAddress(entry) + TREE;
    if (Memory.getLong(state) == 0) {
      return false;
    }
    tree.load(state);
    tree.freeSome((long) effort * SLOTS_PER_NODE, NOTHING);
    tree.store(state);
    return true;
  }

  /**
   * Runs one defragmentation step, and returns whether more steps are needed. Both the tree and the
   * dict point to each item, so moving an item must update both. This method traverses the tree and
   * looks up each moved item in the dict. Traversing the dict and searching the tree would be
   * slower.
   */
  boolean compact(long entry, CompactionCursor cursor, BlockMover mover) {
    open(entry);
    if (cursor.part() < ItemTable.COMPACTION_PHASES) {
      items.compact(cursor, mover, Relocation.NONE);
    } else {
      cursor.advance(tree.compact(cursor.position(), mover, relocation));
    }
    store(entry);
    return cursor.part() <= ItemTable.COMPACTION_PHASES;
  }

  private long relocate(long item, BlockMover mover) {
    long moved = mover.compact(item);
    if (moved != item) {
      dict.moved(item, moved, ScoredItem.KEYS.hash(moved));
    }
    return moved;
  }
}
