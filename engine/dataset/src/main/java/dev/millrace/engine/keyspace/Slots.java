package dev.millrace.engine.keyspace;

import dev.millrace.engine.memory.SlotHashing;
import dev.millrace.engine.struct.EntryVisitor;
import java.util.BitSet;

/**
 * Counts, lists and scans a cluster node's keys by hash slot. {@link SlotHashing} computes a key's
 * slot.
 *
 * <p>Owned by: executor thread.
 */
public final class Slots {
  private final Database database;
  private final SlotTables tables;

  Slots(Keyspace keyspace) {
    this.database = keyspace.database(0);
    this.tables = (SlotTables) database.tables();
  }

  /** The number of keys in a slot, including expired keys that are not yet deleted. */
  public long keys(int slot) {
    return tables.counts().of(slot);
  }

  /** The first slot at or after {@code from} that has keys, or {@link SlotHashing#SLOTS}. */
  public int nextWithKeys(int from) {
    return tables.counts().nextNonEmpty(from);
  }

  /**
   * Marks the hash slots whose keys this node has copied from another master. The copies are hidden
   * from clients. Only that other master decides when they expire or are evicted.
   *
   * @param slots the slot numbers; the set is not copied, so later changes to it take effect too
   */
  public void copies(BitSet slots) {
    tables.copies(slots);
  }

  /** The total number of keys in all slots. */
  public long keys() {
    return tables.size();
  }

  /**
   * Visits up to {@code wanted} of a slot's {@link #keys(int) keys}.
   *
   * @param visitor must not change the keyspace
   */
  public void forEachUpTo(int slot, long wanted, EntryVisitor visitor) {
    long[] left = {Math.min(wanted, keys(slot))};
    long cursor = 0;
    while (left[0] > 0) {
      cursor =
          tables.scan(
              slot,
              cursor,
              entry -> {
                if (left[0] > 0) {
                  left[0]--;
                  visitor.visit(entry);
                }
              });
    }
  }

  /**
   * Like {@link KeyIteration#scan}, for a single slot. An entry that is present for the whole scan
   * is visited at least once.
   *
   * @param cursor 0 to begin, then the previous result
   * @param visitor receives live entries; must not change the keyspace
   * @return the next cursor, 0 at the end
   */
  public long scan(int slot, long cursor, EntryVisitor visitor) {
    // Reuse the database-wide scan, whose cursor has the slot number in its low bits. A cursor
    // equal to the slot number starts at the beginning of that slot. Stop when the cursor moves on
    // to another slot.
    long next = database.iteration().scan(cursor == 0 ? slot : cursor, visitor);
    return (next & SlotHashing.SLOTS - 1) == slot ? next : 0;
  }
}
