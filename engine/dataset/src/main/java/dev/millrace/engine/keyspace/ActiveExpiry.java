package dev.millrace.engine.keyspace;

import dev.millrace.engine.struct.Dict;
import dev.millrace.engine.struct.EntrySample;
import dev.millrace.engine.struct.EntryVisitor;

/**
 * The active expiry cycle, which deletes expired keys that are never accessed. The cycle runs in
 * short time slices, each resuming where the last one stopped. It scans each database's keys with a
 * TTL in turn, and moves on once a sample contains few expired keys. {@link #isBehind} reports
 * whether a slice ran out of time.
 *
 * <p>Owned by: executor thread.
 */
final class ActiveExpiry {
  /** Enough keys to overlap their cache misses. */
  private static final int KEYS_PER_LOOP = 48;

  private static final int BUCKETS_PER_KEY = 20;
  private static final int ACCEPTABLE_STALE_PERCENT = 10;
  private static final int EFFORT_MAX = 10;
  private static final int SHARE_PERCENT = 25;
  private static final double HIGH_STALE_FRACTION = 0.25;
  private static final int FIELDS_PER_STEP = 64;

  private final Keyspace keyspace;
  private final EntryVisitor sample = this::sample;
  private final EntrySample keys = new EntrySample();
  private final LongQueue candidates = new LongQueue();
  private final LongQueue hashes = new LongQueue();
  private int effort;
  private int nextDatabase;
  private int nextFieldDatabase;
  private long localCursor;

  /** The number of consecutive databases that had few expired keys. */
  private int cleanDatabases;

  private boolean keysBehind;
  private boolean fieldsBehind;

  /** Whether this pass over the hashes has left one in which it was finding expired fields. */
  private boolean hasLeftFields;

  // Results of the current key sample, collected by sample().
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
   * Returns the percentage of executor time that active expiry may use under load. The percentage
   * doubles when more than 25 % of the keys with a TTL have expired, because keys are then expiring
   * faster than they are deleted.
   */
  int sharePercent() {
    int share = SHARE_PERCENT + 2 * effort;
    return keyspace.statistics().expiredStaleFraction > HIGH_STALE_FRACTION ? 2 * share : share;
  }

  /** Whether the last expiry run hit its time limit while expired keys or fields remained. */
  boolean isBehind() {
    return keysBehind || fieldsBehind;
  }

  /**
   * Deletes expired keys for about the given time, and then expired hash fields for the same time.
   * If expired fields have a backlog, the time for keys is halved, and vice versa.
   *
   * @return the number of keys deleted
   */
  int slice(long budgetNanos) {
    int expired = keySlice(fieldsBehind ? budgetNanos / 2 : budgetNanos);
    fieldSlice(keysBehind ? budgetNanos / 2 : budgetNanos);
    return expired;
  }

  /** Resets {@link #isBehind} to false. Used when this server must not expire keys itself. */
  void clearBehind() {
    keysBehind = false;
    fieldsBehind = false;
  }

  private int keySlice(long budgetNanos) {
    long start = keyspace.clock().nanos();
    long allSampled = 0;
    long allExpired = 0;
    boolean outOfTime = false;
    if (!keysBehind) {
      cleanDatabases = 0;
    }
    while (cleanDatabases < keyspace.databases() && !outOfTime) {
      Database database = keyspace.database(nextDatabase);
      nextDatabase = (nextDatabase + 1) % keyspace.databases();
      boolean repeat = true;
      while (repeat && database.expiring() > 0 && !outOfTime) {
        int expired = loop(database);
        allSampled += sampled;
        allExpired += expired;
        repeat = sampled == 0 || isAboveStaleLimit(expired, sampled);
        outOfTime = keyspace.clock().nanos() - start >= budgetNanos;
      }
      if (database.expiring() == 0) {
        database.tables().resetAverageTtl();
      }
      cleanDatabases = repeat && database.expiring() > 0 ? 0 : cleanDatabases + 1;
    }
    keysBehind = cleanDatabases < keyspace.databases();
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

  private boolean isAboveStaleLimit(long expired, long checked) {
    return expired * 100 > checked * (ACCEPTABLE_STALE_PERCENT - effort);
  }

  /**
   * Runs active expiry on a replica for about the given time. Deletes only the keys whose TTL was
   * set by the replica's own clients, because the master expires all others. Returns the number
   * deleted.
   */
  int localSlice(long budgetNanos) {
    long start = keyspace.clock().nanos();
    now = keyspace.clock().millis();
    sampled = 0;
    clearBehind();
    int expired = 0;
    for (int i = 0; i < keyspace.databases(); i++) {
      Database database = keyspace.database(nextDatabase);
      Dict own = database.tables().locallyExpiring();
      while (own.size() > 0) {
        localCursor = own.scan(localCursor, sample);
        while (!candidates.isEmpty()) {
          expired++;
          database.expiry().expireNow(candidates.remove());
        }
        if (keyspace.clock().nanos() - start >= budgetNanos) {
          keysBehind = isAboveStaleLimit(expired, sampled);
          return expired;
        }
        if (localCursor == 0) {
          break;
        }
      }
      localCursor = 0;
      nextDatabase = (nextDatabase + 1) % keyspace.databases();
    }
    return expired;
  }

  /**
   * Deletes expired hash fields for about the given time. Visits each database at most once,
   * scanning its hashes that are due.
   */
  private void fieldSlice(long budgetNanos) {
    long deadline = keyspace.clock().nanos() + budgetNanos;
    // Deleted fields, and hashes that are no longer due.
    long progress = 0;
    long checked = 0;
    for (int i = 0; i < keyspace.databases(); i++) {
      Database database = keyspace.database(nextFieldDatabase);
      ExpiringHashes due = database.tables().withExpiringFields();
      long millis = keyspace.clock().millis();
      for (long entry = due.nextDue(millis); entry != 0; entry = due.nextDue(millis)) {
        checked++;
        progress += database.tables().isCopy(entry) ? 0 : expireFields(database, entry, deadline);
        if (keyspace.clock().nanos() >= deadline) {
          fieldsBehind = isAboveStaleLimit(progress, checked);
          return;
        }
      }
      nextFieldDatabase = (nextFieldDatabase + 1) % keyspace.databases();
    }
    fieldsBehind = hasLeftFields;
    hasLeftFields = false;
  }

  /** Returns the number of deleted fields, plus 1 if the hash is no longer due. */
  private int expireFields(Database database, long entry, long deadline) {
    ValueType type = keyspace.store().typeOf(entry);
    int all = 0;
    int found;
    do {
      found = type.expireSome(database, entry, FIELDS_PER_STEP);
      all += found;
      if (!database.tables().withExpiringFields().isStillDue()) {
        return all + 1;
      }
    } while (found > 0 && keyspace.clock().nanos() < deadline);
    hasLeftFields |= found > 0;
    return all;
  }

  /** Samples about {@link #KEYS_PER_LOOP} keys of one database and deletes the expired ones. */
  private int loop(Database database) {
    EntryTables tables = database.tables();
    now = keyspace.clock().millis();
    sampled = 0;
    ttlSumMillis = 0;
    ttlSamples = 0;
    keys.clear();
    int wanted = KEYS_PER_LOOP + KEYS_PER_LOOP / 4 * effort;
    boolean more = true;
    for (int left = wanted * BUCKETS_PER_KEY; more && left > 0 && keys.size() < wanted; left--) {
      more = tables.scanExpiring(keys);
    }
    keys.prefetch();
    for (int i = 0; i < keys.size(); i++) {
      sample(keys.get(i));
    }
    if (ttlSamples > 0) {
      tables.updateAverageTtl(ttlSumMillis / ttlSamples);
    }
    return expireCandidates(database);
  }

  private int expireCandidates(Database database) {
    EntryTables tables = database.tables();
    int count = candidates.size();
    for (int i = 0; i < count; i++) {
      hashes.add(keyspace.hashOf(candidates.get(i)));
    }
    for (int i = 0; i < count; i++) {
      tables.touchForUnlink(hashes.get(i));
    }
    int expired = 0;
    while (!candidates.isEmpty()) {
      long entry = candidates.remove();
      long hash = hashes.remove();
      if (!tables.isCopy(entry)) {
        expired++;
        database.expiry().expire(entry, hash);
      }
    }
    return expired;
  }

  private void sample(long entry) {
    long ttlMillis = Entry.expireAt(entry) - now;
    sampled++;
    if (ttlMillis < 0) {
      candidates.add(entry);
    } else if (ttlMillis > 0) {
      ttlSumMillis += ttlMillis;
      ttlSamples++;
    }
  }
}
