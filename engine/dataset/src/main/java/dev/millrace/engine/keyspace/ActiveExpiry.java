package dev.millrace.engine.keyspace;

import dev.millrace.engine.struct.Dict;
import dev.millrace.engine.struct.EntryVisitor;

/**
 * Deletes expired entries that nobody asks for, a slice at a time. Each slice goes on where the
 * last one stopped: round the databases, and in each by cursor over the entries that have an
 * expiry. A database is left as soon as few enough of those looked at had expired, so that the
 * effort follows the need; the budget bounds it in any case. {@link #isBehind} says whether it
 * ended a slice too soon; {@link ExpiryTurns} gives the next one.
 *
 * <p>Owned by: executor thread.
 */
final class ActiveExpiry {
  private static final int KEYS_PER_LOOP = 20;
  private static final int BUCKETS_PER_KEY = 20;
  private static final int ACCEPTABLE_STALE_PERCENT = 10;
  private static final int EFFORT_MAX = 10;
  private static final int SHARE_PERCENT = 25;
  private static final double MUCH_STALE = 0.25;
  private static final int FIELDS_PER_STEP = 64;

  private final Keyspace keyspace;
  private final EntryVisitor look = this::look;
  private final LongQueue past = new LongQueue();
  private int effort;
  private int nextDatabase;
  private int nextFieldDatabase;
  private long ownCursor;

  /** How many databases in a row were left because few of their entries had expired. */
  private int calmDatabases;

  private boolean keysBehind;
  private boolean fieldsBehind;

  // One loop's findings, gathered by the visitor.
  private long now;
  private long sampled;
  private long ttlSumMillis;
  private long ttlSamples;

  ActiveExpiry(Keyspace keyspace) {
    this.keyspace = keyspace;
  }

  /** {@code active-expire-effort}, 1 to 10. */
  void effort(int configured) {
    if (configured < 1 || configured > EFFORT_MAX) {
      throw new IllegalArgumentException("effort " + configured);
    }
    effort = configured - 1;
  }

  /**
   * How much of the executor's time this may take while clients want it, in percent: more when more
   * than a quarter of the entries that expire are only waiting to be deleted, for then they come
   * faster than they go.
   */
  int sharePercent() {
    int share = SHARE_PERCENT + 2 * effort;
    return keyspace.statistics().expiredStaleFraction > MUCH_STALE ? 2 * share : share;
  }

  /** Whether the last slice ended for want of time, with more to be deleted. */
  boolean isBehind() {
    return keysBehind || fieldsBehind;
  }

  /**
   * Deletes expired entries and expired fields of hashes for at most about the given time, which
   * they share when there is much of both.
   *
   * @return how many entries were deleted
   */
  int slice(long budgetNanos) {
    int expired = keySlice(fieldsBehind ? budgetNanos / 2 : budgetNanos);
    fieldSlice(keysBehind ? budgetNanos / 2 : budgetNanos);
    return expired;
  }

  /** Deletes nothing, for it is not ours to do. */
  void rest() {
    keysBehind = false;
    fieldsBehind = false;
  }

  private int keySlice(long budgetNanos) {
    long start = keyspace.clock().nanos();
    long allSampled = 0;
    long allExpired = 0;
    boolean outOfTime = false;
    if (!keysBehind) {
      calmDatabases = 0;
    }
    while (calmDatabases < keyspace.databases() && !outOfTime) {
      Database database = keyspace.database(nextDatabase);
      nextDatabase = (nextDatabase + 1) % keyspace.databases();
      boolean repeat = true;
      while (repeat && database.expiring() > 0 && !outOfTime) {
        int expired = loop(database);
        allSampled += sampled;
        allExpired += expired;
        repeat = sampled == 0 || isMuch(expired, sampled);
        outOfTime = keyspace.clock().nanos() - start >= budgetNanos;
      }
      if (database.expiring() == 0) {
        database.tables().forgetAverageTtl();
      }
      calmDatabases = repeat && database.expiring() > 0 ? 0 : calmDatabases + 1;
    }
    keysBehind = calmDatabases < keyspace.databases();
    KeyspaceStatistics statistics = keyspace.statistics();
    if (outOfTime) {
      statistics.expireTimeCapReached++;
    }
    if (allSampled > 0) {
      double share = (double) allExpired / allSampled;
      statistics.expiredStaleFraction = share * 0.05 + statistics.expiredStaleFraction * 0.95;
    }
    return (int) allExpired;
  }

  private boolean isMuch(long expired, long looked) {
    return expired * 100 > looked * (ACCEPTABLE_STALE_PERCENT - effort);
  }

  /**
   * Deletes expired entries whose expiry a replica's own client gave, for at most about the given
   * time, and returns how many it deleted.
   */
  int ownSlice(long budgetNanos) {
    long start = keyspace.clock().nanos();
    now = keyspace.clock().millis();
    sampled = 0;
    rest();
    int expired = 0;
    for (int i = 0; i < keyspace.databases(); i++) {
      Database database = keyspace.database(nextDatabase);
      Dict own = database.tables().ownExpiring();
      while (own.size() > 0) {
        ownCursor = own.scan(ownCursor, look);
        while (!past.isEmpty()) {
          expired++;
          database.expiry().expireNow(past.remove());
        }
        if (keyspace.clock().nanos() - start >= budgetNanos) {
          keysBehind = isMuch(expired, sampled);
          return expired;
        }
        if (ownCursor == 0) {
          break;
        }
      }
      ownCursor = 0;
      nextDatabase = (nextDatabase + 1) % keyspace.databases();
    }
    return expired;
  }

  /**
   * Deletes expired fields of hashes for at most about the given time: round the databases once at
   * most, and in each by cursor over the hashes that have fields with an expiry.
   */
  private void fieldSlice(long budgetNanos) {
    long deadline = keyspace.clock().nanos() + budgetNanos;
    long expired = 0;
    long looked = 0;
    fieldsBehind = false;
    for (int i = 0; i < keyspace.databases(); i++) {
      Database database = keyspace.database(nextFieldDatabase);
      boolean more = database.tables().withExpiringFields().size() > 0;
      while (more) {
        more = database.tables().scanExpiringFields(past::add);
        looked += past.size();
        while (!past.isEmpty()) {
          long entry = past.remove();
          expired += database.tables().isCopy(entry) ? 0 : expireFields(database, entry, deadline);
        }
        if (keyspace.clock().nanos() >= deadline) {
          fieldsBehind = isMuch(expired, looked);
          return;
        }
      }
      nextFieldDatabase = (nextFieldDatabase + 1) % keyspace.databases();
    }
  }

  /** Deletes expired fields of one hash while there are some to be found at once. */
  private int expireFields(Database database, long entry, long deadline) {
    ValueType type = keyspace.store().typeOf(entry);
    long hash = keyspace.hashOf(entry);
    int all = 0;
    int found;
    do {
      found = type.expireSome(database, entry, FIELDS_PER_STEP);
      all += found;
      // With its last field the hash itself is gone.
    } while (found > 0
        && database.tables().withExpiringFields().contains(entry, hash)
        && keyspace.clock().nanos() < deadline);
    return all;
  }

  /** Looks at about {@link #KEYS_PER_LOOP} entries of one database and deletes the expired ones. */
  private int loop(Database database) {
    int keysPerLoop = KEYS_PER_LOOP + KEYS_PER_LOOP / 4 * effort;
    long wanted = Math.min(keysPerLoop, database.expiring());
    now = keyspace.clock().millis();
    sampled = 0;
    ttlSumMillis = 0;
    ttlSamples = 0;
    int expired = 0;
    for (int buckets = 0; sampled < wanted && buckets < keysPerLoop * BUCKETS_PER_KEY; buckets++) {
      database.tables().scanExpiring(look);
      // A bucket is emptied before the next one is read, so that no entry is gathered twice.
      while (!past.isEmpty()) {
        long entry = past.remove();
        if (!database.tables().isCopy(entry)) {
          expired++;
          database.expiry().expireNow(entry);
        }
      }
    }
    if (ttlSamples > 0) {
      database.tables().noteAverageTtl(ttlSumMillis / ttlSamples);
    }
    return expired;
  }

  private void look(long entry) {
    long ttlMillis = Entry.expireAt(entry) - now;
    sampled++;
    if (ttlMillis < 0) {
      past.add(entry);
    } else if (ttlMillis > 0) {
      ttlSumMillis += ttlMillis;
      ttlSamples++;
    }
  }
}
