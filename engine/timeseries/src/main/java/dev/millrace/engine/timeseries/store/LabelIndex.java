package dev.millrace.engine.timeseries.store;

import dev.millrace.engine.keyspace.Database;
import dev.millrace.engine.keyspace.Entry;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.SlabAllocator;
import dev.millrace.engine.struct.EntryVisitor;
import dev.millrace.engine.struct.Tree;
import dev.millrace.engine.struct.TreeCursor;

/**
 * Finds the series of a database by label. The index is one tree with an element for each label of
 * each series, sorted by the hash of the label's name and value. Hashes can collide, so callers
 * check the labels of what they find.
 *
 * <p>Owned by: the thread that owns the keyspace.
 */
public final class LabelIndex {
  private final int entryType;
  private final SlabAllocator memory;
  private final Tree tree;
  private final TreeCursor cursor = new TreeCursor();

  LabelIndex(int entryType, SlabAllocator memory) {
    this.entryType = entryType;
    this.memory = memory;
    this.tree = new Tree(memory, Long::compare);
  }

  /** The hash under which a label is indexed. */
  public static long hash(long name, int nameLength, long value, int valueLength) {
    return 31 * Memory.hash(name, nameLength) + Memory.hash(value, valueLength);
  }

  private static long hash(long label) {
    long value = Labels.value(label);
    return hash(Name.address(label), Name.length(label), Name.address(value), Name.length(value));
  }

  /** Indexes a series under its present labels. */
  public void add(Database database, long entry) {
    long series = Series.of(entry);
    if (Series.labels(series) != 0) {
      Memory.putLong(
          series + Series.KEY,
          Name.create(memory, Entry.keyAddress(entry), Entry.keyLength(entry)));
      Memory.putLong(series + Series.INDEX, database.secondaryIndex(entryType));
      replace(series, 0, series);
    }
  }

  void remove(long series) {
    replace(series, series, 0);
    Name.replace(memory, series + Series.KEY, 0);
    Memory.putLong(series + Series.INDEX, 0);
  }

  /** Replaces an address by another under each label of a series. Either may be 0 for none. */
  void replace(long series, long removed, long added) {
    long index = Memory.getLong(series + Series.INDEX);
    if (index == 0) {
      return;
    }
    tree.load(index);
    for (long label = Labels.first(series); label != 0; label = Labels.next(series, label)) {
      long hash = hash(label);
      if (removed != 0) {
        tree.remove(hash, removed);
      }
      if (added != 0) {
        tree.insert(hash, added);
      }
      tree.store(index);
    }
  }

  /** The number of series under a hash. */
  public long count(Database database, long hash) {
    tree.load(database.secondaryIndex(entryType));
    tree.seekAfter(hash, Tree.AFTER_ALL, cursor);
    long end = cursor.rank();
    tree.seek(hash, Tree.BEFORE_ALL, cursor);
    return end - cursor.rank();
  }

  /** Visits the series under a hash. The visitor must not change any key. */
  public void forEach(Database database, long hash, EntryVisitor visitor) {
    tree.load(database.secondaryIndex(entryType));
    for (tree.seek(hash, Tree.BEFORE_ALL, cursor);
        cursor.isOnItem() && cursor.prefix() == hash;
        cursor.next()) {
      visitor.visit(cursor.item());
    }
  }
}
