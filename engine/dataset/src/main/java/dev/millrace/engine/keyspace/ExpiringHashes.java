package dev.millrace.engine.keyspace;

import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.SlabAllocator;
import dev.millrace.engine.struct.Tree;
import dev.millrace.engine.struct.TreeCursor;

/**
 * One database's hashes with field TTLs, ordered by their <em>due time</em>: a lower bound for the
 * earliest expiry of a field. Active expiry visits only the hashes that are due, in turn.
 *
 * <p>The due time is the last 8 bytes of a hash's inline value. The tree is the secondary index of
 * the hash type, and its items are entries.
 *
 * <p>Owned by: executor thread.
 */
public final class ExpiringHashes {
  /** Bits of the key's hash code break ties, because addresses differ from run to run. */
  private static final int TIE_BITS = 17;

  private final SecondaryIndexes indexes;
  private final Tree tree;
  private final TreeCursor cursor = new TreeCursor();

  // The tree's element that nextDue() returned last. Its entry may have been freed since.
  private long visitedPrefix;
  private long visitedEntry;
  private final Tree.Target visited = entry -> Long.compare(visitedEntry, entry);

  ExpiringHashes(SlabAllocator memory, SecondaryIndexes indexes) {
    this.indexes = indexes;
    this.tree = new Tree(memory, Long::compare);
  }

  public static long dueMillis(long entry) {
    return Memory.getLong(dueAddress(entry));
  }

  /** Sets the due time of a hash that is about to get the encoding {@link Entry#FIELDS_EXPIRE}. */
  public static void initialize(long entry, long dueMillis) {
    Memory.putLong(dueAddress(entry), dueMillis);
  }

  private static long dueAddress(long entry) {
    return Entry.inlineAddress(entry) + Entry.inlineBytes(entry) - Long.BYTES;
  }

  private static long prefix(long entry, long hash) {
    return Math.clamp(dueMillis(entry), 0, Long.MAX_VALUE >> TIE_BITS) << TIE_BITS
        | Long.hashCode(hash) >>> Integer.SIZE - TIE_BITS;
  }

  long size() {
    return open().size();
  }

  long memoryBytes() {
    return open().memoryBytes();
  }

  void add(long entry, long hash) {
    open().insert(prefix(entry, hash), entry);
    store();
  }

  void remove(long entry, long hash) {
    removeElement(prefix(entry, hash), entry);
    store();
  }

  void reschedule(long entry, long hash, long dueMillis) {
    remove(entry, hash);
    initialize(entry, dueMillis);
    add(entry, hash);
  }

  /** Follows a move by defragmentation, after which the old address must not be read. */
  void moved(long old, long entry, long hash) {
    removeElement(prefix(entry, hash), old);
    tree.insert(prefix(entry, hash), entry);
    store();
  }

  private void removeElement(long prefix, long entry) {
    boolean removed = open().remove(prefix, entry);
    assert removed : "its due time is not known";
  }

  /** Returns the next hash that is due. After the last it returns 0, and then begins again. */
  long nextDue(long nowMillis) {
    boolean isDue =
        open().seekAfter(visitedPrefix, visited, cursor) && cursor.prefix() >> TIE_BITS < nowMillis;
    visitedPrefix = isDue ? cursor.prefix() : 0;
    visitedEntry = isDue ? cursor.item() : 0;
    return visitedEntry;
  }

  /** Whether the last result of {@link #nextDue} still exists, with the same due time. */
  boolean isStillDue() {
    return open().find(visitedPrefix, visited) != 0;
  }

  private Tree open() {
    if (indexes.has(Entry.HASH)) {
      tree.load(indexes.of(Entry.HASH));
    } else {
      tree.create();
    }
    return tree;
  }

  private void store() {
    if (tree.size() > 0) {
      tree.store(indexes.of(Entry.HASH));
    } else {
      tree.close();
      indexes.drop(Entry.HASH);
    }
  }
}
