package dev.millrace.engine.keyspace;

import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.struct.EntryVisitor;

/**
 * Iterates over or randomly samples the live entries of one database.
 *
 * <p>A table must not change while one of its buckets is visited, so expired entries found by a
 * scan are queued and deleted after the step. The queue is empty between calls.
 *
 * <p>Owned by: executor thread.
 */
public final class KeyIteration {
  private static final long RANDOM_TRIES = 1000;
  private static final long ALL_VOLATILE_TRIES = 100;

  /** A pass over the table visits about this many keys in the time of one random draw. */
  private static final long KEYS_VISITED_PER_TRY = 16;

  /** The number of entries prefetched together. */
  private static final int BATCH = 32;

  private final Keyspace keyspace;
  private final Database database;
  private final LongQueue expired = new LongQueue();
  private final long[] batch = new long[BATCH];
  private final EntryVisitor addToBatch = this::addToBatch;
  private int batched;
  private EntryVisitor visitor = _ -> {};
  private boolean deletesExpired;
  private long visited;
  private long live;
  private long drawn;

  @SuppressWarnings("UnusedVariable") // keeps the prefetch loads from being optimized away
  private long loaded;

  KeyIteration(Keyspace keyspace, Database database) {
    this.keyspace = keyspace;
    this.database = database;
  }

  /** RANDOMKEY: a random live entry, or 0 if there is none. */
  public long randomKey() {
    keyspace.recentChanges().readAll();
    EntryTables tables = database.tables();
    long triesMax = RANDOM_TRIES + tables.size() / KEYS_VISITED_PER_TRY;
    for (long tries = 1; tries <= triesMax && tables.size() > 0; tries++) {
      long entry = tables.sample(false, keyspace.random());
      if (entry == 0) {
        break;
      } else if (!keyspace.isExpired(entry)) {
        return entry;
      } else if (keyspace.expiryMode() == ExpiryMode.DELETE) {
        if (tries <= RANDOM_TRIES) {
          database.expiry().expireNow(entry);
        }
      } else if (tables.expiring().size() == tables.size() && tries == ALL_VOLATILE_TRIES) {
        // There may be no live key to find: every key has a TTL, and a replica keeps expired keys
        // until the master deletes them. Stop searching and return an expired key, as Redis does.
        return entry;
      }
    }
    return tables.visibleSize() == 0 ? 0 : drawFromAll();
  }

  /** Reservoir sampling, for a table in which nearly all entries have expired. */
  private long drawFromAll() {
    live = 0;
    drawn = 0;
    forEach(entry -> {
      if (keyspace.random().nextLong(++live) == 0) {
        drawn = entry;
      }
    });
    return drawn;
  }

  /** KEYS: visits every live entry, and deletes none. The visitor must not change the keyspace. */
  public void forEach(EntryVisitor to) {
    begin(to, false);
    database.tables().forEach(addToBatch);
    visitBatch();
  }

  /** {@link #scan(long, long, long, EntryVisitor)} with a single step. */
  public long scan(long cursor, EntryVisitor to) {
    return scan(cursor, 1, 0, to);
  }

  /**
   * SCAN: takes steps until it has visited {@code wanted} entries. An entry that is present for the
   * whole scan is visited at least once.
   *
   * @param cursor 0 to begin, then the previous result
   * @param furtherSteps how many steps may follow the first
   * @param to receives live entries; must not change the keyspace
   * @return the next cursor, 0 at the end
   */
  public long scan(long cursor, long wanted, long furtherSteps, EntryVisitor to) {
    begin(to, keyspace.expiryMode() == ExpiryMode.DELETE);
    long next = cursor;
    long stepsLeft = furtherSteps;
    boolean isLast;
    do {
      next = database.tables().scan(next, addToBatch);
      isLast = next == 0 || stepsLeft-- == 0;
      // A deletion may shrink the table, which then shows entries again, so none may be batched.
      if (isLast || visited + batched >= wanted || !expired.isEmpty()) {
        visitBatch();
        while (!expired.isEmpty()) {
          database.expiry().expireNow(expired.remove());
        }
      }
    } while (!isLast && visited < wanted);
    return next;
  }

  private void begin(EntryVisitor to, boolean deletes) {
    keyspace.recentChanges().readAll();
    visitor = to;
    deletesExpired = deletes;
    batched = 0;
    visited = 0;
  }

  private void addToBatch(long entry) {
    batch[batched++] = entry;
    if (batched == BATCH) {
      visitBatch();
    }
  }

  private void visitBatch() {
    loaded = Memory.prefetch(batch, batched);
    for (int i = 0; i < batched; i++) {
      if (!keyspace.isExpired(batch[i])) {
        visited++;
        visitor.visit(batch[i]);
      } else if (deletesExpired) {
        expired.add(batch[i]);
      }
    }
    batched = 0;
  }
}
