package dev.millrace.engine.keyspace;

import dev.millrace.engine.memory.BlockMover;
import dev.millrace.engine.struct.Dict;
import dev.millrace.engine.struct.EntrySample;
import dev.millrace.engine.struct.EntryVisitor;
import dev.millrace.engine.struct.Relocation;
import dev.millrace.engine.struct.Walk;
import java.util.random.RandomGenerator;

/**
 * The hash tables of one database. SWAPDB exchanges these objects.
 *
 * <p>The main table holds all entries, and is the only one that snapshots read. The expiry table
 * holds exactly the entries that {@link Entry#hasExpiry have an expiry}. On a replica, another
 * table holds the keys whose expiry was set by a local client. The replica must expire those keys
 * itself, because the master will not.
 *
 * <p>In cluster mode, the subclass {@link SlotTables} partitions the entries by hash slot. Outside
 * cluster mode that subclass is never loaded, so the JIT compiler can inline these methods.
 *
 * <p>Owned by: executor thread.
 */
class EntryTables implements AutoCloseable {
  /** The memory used by one entry in one table. */
  static final long SLOT_BYTES = 8;

  private final EntryStore store;
  private final Dict entries;
  private final Dict expiring;
  private final ExpiringHashes withExpiringFields;
  private final Dict locallyExpiring;
  private final SecondaryIndexes indexes;
  private long expiryCursor;
  private double averageTtlMillis;

  EntryTables(EntryStore store, EntryKeys keys) {
    this.store = store;
    this.entries = new Dict(store.memory(), keys);
    this.expiring = new Dict(store.memory(), keys);
    this.locallyExpiring = new Dict(store.memory(), keys);
    this.indexes = new SecondaryIndexes(store.memory());
    this.withExpiringFields = new ExpiringHashes(store.memory(), indexes);
  }

  final SecondaryIndexes indexes() {
    return indexes;
  }

  long size() {
    return entries.size();
  }

  /** The entry of a key, or 0. */
  long find(long keyAddress, int keyLength, long hash) {
    // Fast path: an entry with a matching hash fingerprint nearly always has the wanted key.
    // Compare that key directly, which avoids the virtual call in Dict.find().
    long likely = entries.likely(hash);
    return likely != 0 && EntryKeys.isKeyOf(likely, keyAddress, keyLength)
        ? likely
        : entries.find(keyAddress, keyLength, hash);
  }

  /** Prefetches the bucket that {@link #find} will read for this hash. */
  void touch(long hash) {
    entries.touch(hash);
  }

  /**
   * Guesses which entry has this hash, without comparing keys. Returns the entry that {@link #find}
   * will most likely check first, or 0 if there is none.
   */
  long likely(long hash) {
    return entries.likely(hash);
  }

  /**
   * Call before an entry with this hash is changed in place, moved or freed, so that a running
   * snapshot gets the old content.
   */
  final void aboutToChange(long hash) {
    countEdit(hash);
    preserve(hash);
  }

  private void countEdit(long hash) {
    store.edits++;
    store.changes.changed(hash);
  }

  /** Gives a running snapshot the entries with this hash. */
  void preserve(long hash) {
    entries.aboutToChange(hash);
  }

  /** The entries with an expiry. */
  final Dict expiring() {
    return expiring;
  }

  /** Inserts an entry into the main table only. */
  void insertEntry(long entry, long hash) {
    entries.insert(entry, hash);
  }

  /** Removes an entry from the main table only. */
  boolean removeEntry(long entry, long hash) {
    return entries.removeEntry(entry, hash);
  }

  /** Replaces an entry in the main key table, without updating the expiry tables. */
  void replaceEntry(long old, long entry, long hash) {
    entries.replace(old, entry, hash);
  }

  /** Adds an entry to all applicable tables. Its key must be absent. */
  final void link(long entry, long hash) {
    countEdit(hash);
    insertEntry(entry, hash);
    if (Entry.hasExpiry(entry)) {
      expiring.insert(entry, hash);
    }
    if (Entry.hasExpiringFields(entry)) {
      withExpiringFields.add(entry, hash);
    }
  }

  /** Removes the entry from all tables. The caller must free it. */
  final void unlink(long entry, long hash) {
    countEdit(hash);
    boolean removed = removeEntry(entry, hash);
    assert removed : "not an entry of this database";
    detach(entry);
    if (Entry.hasExpiry(entry)) {
      boolean removedExpiring = expiring.removeEntry(entry, hash);
      assert removedExpiring : "its expiry is not known";
      removeLocalExpiry(entry, hash);
    }
    if (Entry.hasExpiringFields(entry)) {
      withExpiringFields.remove(entry, hash);
    }
  }

  /** Tells a plugin's type that the value is leaving its key. */
  final void detach(long entry) {
    if (Entry.isModuleValue(entry)) {
      store.typeOf(entry).detached(entry);
    }
  }

  /** Replaces an entry with another that has the same key. The caller must free the old one. */
  final void replace(long old, long entry, long hash) {
    countEdit(hash);
    replaceEntry(old, entry, hash);
    replaceExpiring(old, entry, hash);
    if (Entry.hasExpiringFields(old)) {
      withExpiringFields.remove(old, hash);
    }
    if (Entry.hasExpiringFields(entry)) {
      withExpiringFields.add(entry, hash);
    }
    if (removeLocalExpiry(old, hash) && Entry.hasExpiry(entry)) {
      locallyExpiring.insert(entry, hash);
    }
  }

  private void replaceExpiring(long old, long entry, long hash) {
    if (Entry.hasExpiry(old) && Entry.hasExpiry(entry)) {
      expiring.replace(old, entry, hash);
    } else if (Entry.hasExpiry(entry)) {
      expiring.insert(entry, hash);
    } else if (Entry.hasExpiry(old)) {
      expiring.removeEntry(old, hash);
    }
  }

  /**
   * Updates the table that lists the Redis hashes with field TTLs. Call after an entry's encoding
   * has changed, because the encoding determines whether the entry belongs in that table.
   */
  void encodingChanged(long entry, long hash, boolean hadExpiringFields) {
    boolean has = Entry.hasExpiringFields(entry);
    if (has && !hadExpiringFields) {
      withExpiringFields.add(entry, hash);
    } else if (hadExpiringFields && !has) {
      withExpiringFields.remove(entry, hash);
    }
  }

  /** Updates the expiry table after an in-place change that may have added or removed a TTL. */
  void expiryChanged(long entry, long hash, boolean hadExpiry) {
    boolean expires = Entry.hasExpiry(entry);
    if (expires && !hadExpiry) {
      expiring.insert(entry, hash);
    } else if (hadExpiry && !expires) {
      boolean removed = expiring.removeEntry(entry, hash);
      assert removed : "its expiry is not known";
      removeLocalExpiry(entry, hash);
    }
  }

  /**
   * On a replica, records that the entry's TTL was set by a client rather than by the master. The
   * replica must expire such an entry itself.
   */
  void addLocalExpiry(long entry, long hash) {
    if (!locallyExpiring.contains(entry, hash)) {
      locallyExpiring.insert(entry, hash);
    }
  }

  private boolean removeLocalExpiry(long entry, long hash) {
    return locallyExpiring.size() > 0 && locallyExpiring.removeEntry(entry, hash);
  }

  /** On a writable replica, the entries whose TTL was set by a client rather than by the master. */
  Dict locallyExpiring() {
    return locallyExpiring;
  }

  /**
   * Replaces an entry with its reallocated copy and frees the old entry. The copy keeps the value's
   * external memory.
   */
  void relocated(long old, long moved, long hash) {
    replace(old, moved, hash);
    store.freeShallow(old);
  }

  /**
   * Scans the next bucket of the expiry table, for active expiry.
   *
   * @return false at the end of the table, after which the same entries come again
   */
  boolean scanExpiring(EntryVisitor visitor) {
    expiryCursor = expiring.scan(expiryCursor, visitor);
    return expiryCursor != 0;
  }

  /** Prefetches the buckets that {@link #unlink} will change. */
  final void touchForUnlink(long hash) {
    touch(hash);
    expiring.touch(hash);
  }

  /** The hashes that have field TTLs. */
  ExpiringHashes withExpiringFields() {
    return withExpiringFields;
  }

  void updateAverageTtl(long sampleMillis) {
    // Exponential moving average with weight 2%, initialized from the first sample.
    averageTtlMillis =
        averageTtlMillis == 0 ? sampleMillis : averageTtlMillis * 0.98 + sampleMillis * 0.02;
  }

  /** Resets the average TTL, for when no key has an expiry. */
  void resetAverageTtl() {
    averageTtlMillis = 0;
  }

  double averageTtlMillis() {
    return averageTtlMillis;
  }

  /**
   * Whether the key is a copy of another cluster master's key. Only that master may expire or evict
   * it.
   */
  boolean isCopy(long entry) {
    return false;
  }

  long visibleSize() {
    return size();
  }

  /** Visits the entries at a scan cursor, as {@link Dict#scan} does. */
  long scan(long cursor, EntryVisitor visitor) {
    return entries.scan(cursor, visitor);
  }

  /** Visits every entry once, in bucket order. */
  void forEach(EntryVisitor visitor) {
    entries.forEach(visitor);
  }

  /** Starts a point-in-time snapshot of all entries. */
  Walk startWalk(EntryVisitor emit) {
    return entries.startWalk(emit);
  }

  /** A random entry, or 0 when there is none. */
  long sample(boolean expiringOnly, RandomGenerator random) {
    return (expiringOnly ? expiring : entries).randomEntry(random);
  }

  /** Adds about {@code wanted} random entries, which may include {@linkplain #isCopy copies}. */
  void sample(boolean expiringOnly, RandomGenerator random, int wanted, EntrySample into) {
    (expiringOnly ? expiring : entries).sample(random, wanted, into);
  }

  /**
   * Whether this database still has an entry at this address. Safe to call even if the entry has
   * been freed, but another key in the same bucket may have the address by now.
   */
  boolean holds(long entry, long hash, boolean expiringOnly) {
    return (expiringOnly ? expiring : entries).contains(entry, hash);
  }

  void reserve(long all, long withExpiry) {
    entries.reserve(all);
    expiring.reserve(withExpiry);
  }

  boolean rehashStep(int buckets) {
    boolean more = entries.isRehashing() && entries.rehashStep(buckets);
    more |= expiring.rehashStep(buckets);
    return locallyExpiring.rehashStep(buckets) || more;
  }

  /**
   * Runs one defragmentation step, which covers one hash bucket.
   *
   * @param relocation a callback that runs once per entry. If it moves the entry, it must call
   *     {@link #moved}
   * @return whether more steps are needed
   */
  final boolean compact(CompactionCursor cursor, BlockMover mover, Relocation relocation) {
    long at = cursor.position();
    switch (cursor.part()) {
      case 0 -> cursor.advance(compactEntries(at, mover, relocation));
      case 1 -> cursor.advance(expiring.compact(at, mover, Relocation.NONE));
      case 2 -> cursor.advance(locallyExpiring.compact(at, mover, Relocation.NONE));
      default -> {
        int type = cursor.part() - 3;
        if (indexes.next(type) < 0) {
          return false;
        }
        cursor.advance(indexes.compact(type, at, mover));
      }
    }
    return true;
  }

  /** As {@link Dict#compact}, for the main table. */
  long compactEntries(long position, BlockMover mover, Relocation relocation) {
    return entries.compact(position, mover, relocation);
  }

  /** Updates all tables except the main one after defragmentation has moved an entry. */
  final void moved(long old, long entry, EntryKeys keys) {
    if (Entry.hasExpiry(entry)) {
      long hash = keys.hash(entry);
      expiring.moved(old, entry, hash);
      locallyExpiring.moved(old, entry, hash);
    }
    if (Entry.hasExpiringFields(entry)) {
      withExpiringFields.moved(old, entry, keys.hash(entry));
    }
  }

  /** Memory used by the main table only. */
  long entriesBytes() {
    return entries.memoryBytes();
  }

  final long bytes() {
    return entriesBytes()
        + expiring.memoryBytes()
        + withExpiringFields.memoryBytes()
        + locallyExpiring.memoryBytes();
  }

  /**
   * Empties the tables immediately and frees their content lazily. A running snapshot continues
   * over the old content.
   */
  void clear(LazyFree lazyFree) {
    lazyFree.takeTables(expiring, false);
    lazyFree.takeTables(locallyExpiring, false);
    lazyFree.takeTables(entries, true);
    indexes.clear(lazyFree);
    expiryCursor = 0;
    averageTtlMillis = 0;
  }

  /** Swaps the contents of all tables; see {@link Keyspace#exchange}. */
  void exchange(EntryTables other) {
    entries.exchange(other.entries);
    expiring.exchange(other.expiring);
    locallyExpiring.exchange(other.locallyExpiring);
    indexes.exchange(other.indexes);
    expiryCursor = 0;
    averageTtlMillis = 0;
  }

  /** Frees the empty tables. */
  @Override
  public void close() {
    entries.close();
    expiring.close();
    locallyExpiring.close();
  }
}
