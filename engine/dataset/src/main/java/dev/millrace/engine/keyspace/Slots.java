package dev.millrace.engine.keyspace;

import dev.millrace.engine.memory.SlotHashing;
import dev.millrace.engine.struct.EntryVisitor;
import java.util.BitSet;

/**
 * The keys of a keyspace by hash slot, for a node of a cluster: to count them, to list them, to
 * walk over one slot. {@link SlotHashing} tells the slot of a key.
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

  /** How many keys a slot has, those past their expiry and not yet deleted included. */
  public long keys(int slot) {
    return tables.counts().of(slot);
  }

  /**
   * Says in which slots keys are no more than copies of another master's. Clients are not shown
   * them, and they neither expire nor are evicted: that is for their master to say.
   *
   * @param slots may change later
   */
  public void copies(BitSet slots) {
    tables.copies(slots);
  }

  /** How many keys all slots have. */
  public long keys() {
    return tables.size();
  }

  /**
   * Visits as many entries of a slot as are wanted, or as there are {@link #keys(int)}, whichever
   * is less.
   *
   * @param visitor must not change the keyspace
   */
  public void some(int slot, long wanted, EntryVisitor visitor) {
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
   * One step of a walk over a slot, as {@link KeyIteration#scan} is one over the database: it meets
   * every entry present throughout it at least once, whatever changes between the steps.
   *
   * @param cursor 0 to begin, then what the last call returned
   * @param visitor sees live entries; it must not change the keyspace
   * @return the next cursor, 0 at the end
   */
  public long scan(int slot, long cursor, EntryVisitor visitor) {
    // The slot's part of the walk over all: its cursors end with the slot, and begin with it alone.
    long next = database.iteration().scan(cursor == 0 ? slot : cursor, visitor);
    return (next & SlotHashing.SLOTS - 1) == slot ? next : 0;
  }
}
