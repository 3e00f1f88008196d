package dev.millrace.engine.keyspace;

import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.struct.EntryVisitor;

/**
 * Finds the live entries of one database without a key: by cursor, or at random.
 *
 * <p>A table must not change while one of its buckets is visited, so expired entries that a scan
 * meets are queued and deleted after the step. The queue is empty between calls.
 *
 * <p>Owned by: executor thread.
 */
public final class KeyIteration {
  private static final long RANDOM_TRIES = 1000;
  private static final long ALL_VOLATILE_TRIES = 100;

  /** So many entries are loaded from memory side by side. */
  private static final int BATCH = 32;

  private final Keyspace keyspace;
  private final Database database;
  private final LongQueue past = new LongQueue();
  private final long[] batch = new long[BATCH];
  private int batched;

  @SuppressWarnings("UnusedVariable") // the loads would be optimized away without it
  private long loaded;

  KeyIteration(Keyspace keyspace, Database database) {
    this.keyspace = keyspace;
    this.database = database;
  }

  /** RANDOMKEY: some live entry, or 0 when none was met in a bounded number of tries. */
  public long randomKey() {
    EntryTables tables = database.tables();
    for (long tries = 1; tries <= RANDOM_TRIES && tables.size() > 0; tries++) {
      long entry = tables.sample(false, keyspace.random());
      if (entry == 0 || !keyspace.isPast(entry)) {
        return entry;
      }
      if (keyspace.expiryMode() == ExpiryMode.DELETE) {
        database.expiry().expireNow(entry);
      } else if (tables.expiring().size() == tables.size() && tries == ALL_VOLATILE_TRIES) {
        // Perhaps all are past their expiry and wait for the master's word; Redis names one then.
        return entry;
      }
    }
    return 0;
  }

  /** KEYS: visits every live entry, and deletes none. The visitor must not change the keyspace. */
  public void forEach(EntryVisitor visitor) {
    batched = 0;
    database
        .tables()
        .forEach(entry -> {
          batch[batched++] = entry;
          if (batched == BATCH) {
            visitBatch(visitor);
          }
        });
    visitBatch(visitor);
  }

  private void visitBatch(EntryVisitor visitor) {
    loaded = Memory.loadAhead(batch, batched);
    for (int i = 0; i < batched; i++) {
      if (!keyspace.isPast(batch[i])) {
        visitor.visit(batch[i]);
      }
    }
    batched = 0;
  }

  /**
   * SCAN: one step of a walk that meets every entry present throughout it at least once.
   *
   * @param cursor 0 to begin, then what the last call returned
   * @param visitor sees live entries; it must not change the keyspace
   * @return the next cursor, 0 at the end
   */
  public long scan(long cursor, EntryVisitor visitor) {
    EntryTables tables = database.tables();
    long next =
        tables.scan(
            cursor,
            entry -> {
              if (!keyspace.isPast(entry)) {
                visitor.visit(entry);
              } else if (keyspace.expiryMode() == ExpiryMode.DELETE) {
                past.add(entry);
              }
            });
    while (!past.isEmpty()) {
      database.expiry().expireNow(past.remove());
    }
    return next;
  }
}
