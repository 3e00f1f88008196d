package dev.millrace.engine.keyspace;

import dev.millrace.engine.memory.BlockMover;
import dev.millrace.engine.struct.Relocation;

/**
 * An incremental defragmentation pass over the keyspace. It visits the memory blocks of all hash
 * tables, entries and values. A {@link BlockMover} decides which blocks to move.
 *
 * <p>The pass runs in steps, and commands run between the steps. A step changes only addresses,
 * which clients and snapshots cannot observe. If a command causes the pass to miss a block, the
 * next pass handles that block.
 *
 * <p>One step defragments the entries of a bucket and queues them. Later steps defragment their
 * values. A command may free an entry while it is queued, so the pass checks that the entry is
 * still in the table before using it. {@link Eviction} makes the same check.
 *
 * <p>For all other code that holds addresses of movable blocks, see
 * docs/decisions/0029-active-defragmentation.md.
 *
 * <p>Owned by: executor thread.
 */
public final class Compaction {
  private final Keyspace keyspace;
  private final EntryKeys keys;
  private final BlockMover mover;
  private final KeyspaceStatistics statistics;
  private final Relocation relocation = (old, _) -> relocate(old);
  private final CompactionCursor inTables = new CompactionCursor();
  private final CompactionCursor inValue = new CompactionCursor();

  /**
   * The entries whose values still have to be defragmented. Each is queued as three longs: its
   * address, its key's hash, and a flag that is 1 if this pass has moved the entry itself.
   */
  private final LongQueue waiting = new LongQueue();

  /**
   * Index of the database being defragmented. An index equal to the number of databases means the
   * hidden database for temporary entries ({@link Keyspace#scratchDatabase}).
   */
  private int database;

  // The entry whose value is being defragmented, or 0 if there is none, and the hash of its key.
  private long entry;
  private long hash;
  private boolean keyHit;

  public Compaction(Keyspace keyspace, BlockMover mover) {
    this.keyspace = keyspace;
    this.keys = new EntryKeys(keyspace.hashing());
    this.mover = mover;
    this.statistics = keyspace.statistics();
  }

  /**
   * Defragments one hash table bucket, or a part of one value.
   *
   * @param blocksMax the approximate limit on the memory blocks examined in a value
   * @return false if the pass is complete, in which case the next call begins a new pass
   */
  public boolean step(long blocksMax) {
    long hits = mover.hits();
    long misses = mover.misses();
    boolean more = true;
    if (entry == 0 && waiting.isEmpty()) {
      more = stepInTables();
    } else {
      stepInValue(blocksMax);
    }
    statistics.defragHits += mover.hits() - hits;
    statistics.defragMisses += mover.misses() - misses;
    return more;
  }

  /** Abandons the pass: the next step begins another. */
  void restart() {
    database = 0;
    entry = 0;
    inTables.reset();
    while (!waiting.isEmpty()) {
      waiting.remove();
    }
  }

  private EntryTables tables() {
    return (database < keyspace.databases()
            ? keyspace.database(database)
            : keyspace.scratchDatabase())
        .tables();
  }

  private boolean stepInTables() {
    if (tables().compact(inTables, mover, relocation)) {
      return true;
    }
    inTables.reset();
    database = database < keyspace.databases() ? database + 1 : 0;
    return database != 0;
  }

  private long relocate(long old) {
    long current = mover.compact(old);
    if (current != old) {
      tables().moved(old, current, keys);
    }
    if (Entry.isExternal(current)) {
      waiting.add(current);
      waiting.add(keys.hash(current));
      waiting.add(current != old ? 1 : 0);
    } else {
      countKey(current != old);
    }
    return current;
  }

  private void stepInValue(long blocksMax) {
    if (entry == 0) {
      entry = waiting.remove();
      hash = waiting.remove();
      keyHit = waiting.remove() != 0;
      inValue.reset();
    }
    boolean more = tables().holds(entry, hash, false) && Entry.isExternal(entry);
    long hits = mover.hits();
    long examined = 0;
    while (more && examined < blocksMax) {
      long before = mover.hits() + mover.misses();
      more = keyspace.store().typeOf(entry).compact(entry, inValue, mover);
      examined += Math.max(1, mover.hits() + mover.misses() - before);
    }
    keyHit |= mover.hits() != hits;
    if (!more) {
      entry = 0;
      countKey(keyHit);
    }
  }

  private void countKey(boolean hit) {
    if (hit) {
      statistics.defragKeyHits++;
    } else {
      statistics.defragKeyMisses++;
    }
  }
}
