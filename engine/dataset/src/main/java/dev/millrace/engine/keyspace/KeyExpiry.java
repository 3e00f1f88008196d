package dev.millrace.engine.keyspace;

/**
 * Sets, removes and enforces the expiry of one database's entries.
 *
 * <p>The expiry is stored inside the entry, so adding one may move the entry. Invariant: an entry
 * is in the expiry table if and only if it has an expiry.
 *
 * <p>Owned by: executor thread.
 */
public final class KeyExpiry {
  private final Keyspace keyspace;
  private final Database database;
  private final EntryStore store;

  KeyExpiry(Keyspace keyspace, Database database) {
    this.keyspace = keyspace;
    this.database = database;
    this.store = keyspace.store();
  }

  /** Prefetches the key's bucket in the expiry table. */
  public void prefetch(long hash) {
    database.tables().expiring().touch(hash);
  }

  /**
   * Sets when the entry expires, in Unix milliseconds. A negative time is treated as 0.
   *
   * @return the entry's address, which changes if the entry had to be reallocated
   */
  public long set(long entry, long hash, long atMillis) {
    long at = Math.max(0, atMillis);
    EntryTables tables = database.tables();
    tables.aboutToChange(hash);
    if (Entry.hasExpiry(entry)) {
      Entry.putExpireAt(entry, at);
      database.recordLocalExpiry(entry, hash);
      return entry;
    }
    if (store.shiftForExpiry(entry, at)) {
      tables.expiryChanged(entry, hash, false);
      database.recordLocalExpiry(entry, hash);
      return entry;
    }
    long moved = store.moved(entry, 0, at);
    tables.relocated(entry, moved, hash);
    database.recordLocalExpiry(moved, hash);
    return moved;
  }

  /** Removes the entry's expiry; returns false if it had none. The entry does not move. */
  public boolean persist(long entry, long hash) {
    if (!Entry.hasExpiry(entry)) {
      return false;
    }
    EntryTables tables = database.tables();
    tables.aboutToChange(hash);
    boolean shifted = store.shiftForExpiry(entry, Database.NO_EXPIRY);
    assert shifted : "an entry without its expiry is smaller";
    tables.expiryChanged(entry, hash, true);
    return true;
  }

  /** Changes the {@linkplain ExpiringHashes due time} of a hash with field TTLs. */
  public void rescheduleFields(long entry, long hash, long dueMillis) {
    database.tables().withExpiringFields().reschedule(entry, hash, dueMillis);
  }

  /** When the entry expires, or {@link Database#NO_EXPIRY}. */
  public long at(long entry) {
    return Entry.expireAt(entry);
  }

  /** As {@link #expire}, for a caller that does not have the key's hash. */
  void expireNow(long entry) {
    expire(entry, keyspace.hashOf(entry));
  }

  /** Deletes an expired entry. Notifies the {@link ExpiredListener} before freeing the entry. */
  void expire(long entry, long hash) {
    database.tables().unlink(entry, hash);
    keyspace.reportExpired(database, entry);
    keyspace.lazyFree().release(entry);
  }
}
