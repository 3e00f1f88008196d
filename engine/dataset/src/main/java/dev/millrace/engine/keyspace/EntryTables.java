package dev.millrace.engine.keyspace;

import dev.millrace.engine.memory.BlockMover;
import dev.millrace.engine.struct.Dict;
import dev.millrace.engine.struct.EntryVisitor;
import dev.millrace.engine.struct.Relocation;
import dev.millrace.engine.struct.Walk;
import java.util.random.RandomGenerator;

/**
 * The tables of one database: all its entries by key, and those of them that expire. They are what
 * SWAPDB exchanges. An entry is in the second table exactly when it {@link Entry#hasExpiry has an
 * expiry}; only the first takes part in snapshots. Those whose expiry a replica's own client gave
 * are in one more, for no master will delete them.
 *
 * <p>In cluster mode {@link SlotTables} has the entries apart by slot. Everywhere else this is the
 * only class of its kind that is loaded, and a call of its methods is compiled as what they do.
 *
 * <p>Owned by: executor thread.
 */
class EntryTables implements AutoCloseable {
  /** What one entry takes in one table. */
  static final long SLOT_BYTES = 8;

  private final EntryStore store;
  private final Dict entries;
  private final Dict expiring;
  private final Dict withExpiringFields;
  private final Dict ownExpiring;
  private long expiryCursor;
  private long fieldCursor;
  private double averageTtlMillis;

  EntryTables(EntryStore store, EntryKeys keys) {
    this.store = store;
    this.entries = new Dict(store.memory(), keys);
    this.expiring = new Dict(store.memory(), keys);
    this.withExpiringFields = new Dict(store.memory(), keys);
    this.ownExpiring = new Dict(store.memory(), keys);
  }

  /** How many entries there are. */
  long size() {
    return entries.size();
  }

  /** The entry of a key, or 0. */
  long find(long keyAddress, int keyLength, long hash) {
    // Nearly always the one, and compared without a call that other dicts' keys take as well.
    long likely = entries.likely(hash);
    return likely != 0 && EntryKeys.isKeyOf(likely, keyAddress, keyLength)
        ? likely
        : entries.find(keyAddress, keyLength, hash);
  }

  /** Starts to load what {@link #find} of this hash will read first. */
  void touch(long hash) {
    entries.touch(hash);
  }

  /** The entry that {@link #find} of this hash will most likely compare first, or 0. */
  long likely(long hash) {
    return entries.likely(hash);
  }

  /** Announces that an entry with this hash is about to be changed in place, moved or freed. */
  void aboutToChange(long hash) {
    entries.aboutToChange(hash);
  }

  /** The entries with an expiry. */
  final Dict expiring() {
    return expiring;
  }

  /** Puts an entry into the table of all, and there alone. */
  void insertEntry(long entry, long hash) {
    entries.insert(entry, hash);
  }

  /** Takes an entry out of the table of all, and of no other. */
  boolean removeEntry(long entry, long hash) {
    return entries.removeEntry(entry, hash);
  }

  /** Puts an entry in the place of another in the table of all, and there alone. */
  void replaceEntry(long old, long entry, long hash) {
    entries.replace(old, entry, hash);
  }

  /** Takes an entry whose key is absent. */
  final void link(long entry, long hash) {
    insertEntry(entry, hash);
    if (Entry.hasExpiry(entry)) {
      expiring.insert(entry, hash);
    }
    if (Entry.hasExpiringFields(entry)) {
      withExpiringFields.insert(entry, hash);
    }
  }

  /** Takes the entry out of the tables; its memory is the caller's to free. */
  final void unlink(long entry, long hash) {
    boolean removed = removeEntry(entry, hash);
    assert removed : "not an entry of this database";
    if (Entry.hasExpiry(entry)) {
      boolean removedExpiring = expiring.removeEntry(entry, hash);
      assert removedExpiring : "its expiry is not known";
      forgetOwn(entry, hash);
    }
    if (Entry.hasExpiringFields(entry)) {
      withExpiringFields.removeEntry(entry, hash);
    }
  }

  /** Puts an entry in the place of another with the same key, whose memory the caller frees. */
  final void replace(long old, long entry, long hash) {
    replaceEntry(old, entry, hash);
    replace(expiring, old, Entry.hasExpiry(old), entry, Entry.hasExpiry(entry), hash);
    replace(
        withExpiringFields,
        old,
        Entry.hasExpiringFields(old),
        entry,
        Entry.hasExpiringFields(entry),
        hash);
    if (forgetOwn(old, hash) && Entry.hasExpiry(entry)) {
      ownExpiring.insert(entry, hash);
    }
  }

  private static void replace(
      Dict in, long old, boolean wasIn, long entry, boolean belongsIn, long hash) {
    if (wasIn && belongsIn) {
      in.replace(old, entry, hash);
    } else if (belongsIn) {
      in.insert(entry, hash);
    } else if (wasIn) {
      in.removeEntry(old, hash);
    }
  }

  /** An entry has another encoding and may have become a hash whose fields expire, or none. */
  void encodingChanged(long entry, long hash, boolean hadExpiringFields) {
    boolean has = Entry.hasExpiringFields(entry);
    if (has != hadExpiringFields) {
      replace(withExpiringFields, entry, hadExpiringFields, entry, has, hash);
    }
  }

  /** An entry has changed in place and may have won or lost an expiry by it. */
  void expiryChanged(long entry, long hash, boolean expired) {
    boolean expires = Entry.hasExpiry(entry);
    if (expires && !expired) {
      expiring.insert(entry, hash);
    } else if (expired && !expires) {
      boolean removed = expiring.removeEntry(entry, hash);
      assert removed : "its expiry is not known";
      forgetOwn(entry, hash);
    }
  }

  /** The entry has its expiry from a replica's own client. */
  void expiryIsOwn(long entry, long hash) {
    if (!ownExpiring.contains(entry, hash)) {
      ownExpiring.insert(entry, hash);
    }
  }

  private boolean forgetOwn(long entry, long hash) {
    return ownExpiring.size() > 0 && ownExpiring.removeEntry(entry, hash);
  }

  /** The entries whose expiry a replica's own client gave. */
  Dict ownExpiring() {
    return ownExpiring;
  }

  /** The entry's value has moved to a new entry under the same key; frees the old one's shell. */
  void relocated(long old, long moved, long hash) {
    replace(old, moved, hash);
    store.freeShell(old);
  }

  /** One bucket of expiring entries by the cursor of active expiry. */
  void scanExpiring(EntryVisitor visitor) {
    expiryCursor = expiring.scan(expiryCursor, visitor);
  }

  /** The hashes some of whose fields expire. */
  Dict withExpiringFields() {
    return withExpiringFields;
  }

  /**
   * One bucket of the hashes some of whose fields expire, by a cursor of its own.
   *
   * @return false when it was the last
   */
  boolean scanExpiringFields(EntryVisitor visitor) {
    fieldCursor = withExpiringFields.scan(fieldCursor, visitor);
    return fieldCursor != 0;
  }

  void noteAverageTtl(long sampleMillis) {
    // Each sample weighs 2%, the first one all.
    averageTtlMillis =
        averageTtlMillis == 0 ? sampleMillis : averageTtlMillis * 0.98 + sampleMillis * 0.02;
  }

  /** Nothing expires any more. */
  void forgetAverageTtl() {
    averageTtlMillis = 0;
  }

  double averageTtlMillis() {
    return averageTtlMillis;
  }

  /** Whether an entry is no more than a copy of another master's, who says when it goes. */
  boolean isCopy(long entry) {
    return false;
  }

  /** How many entries clients are shown. */
  long shown() {
    return size();
  }

  /** Visits the entries under a cursor, as {@link Dict#scan} does. */
  long scan(long cursor, EntryVisitor visitor) {
    return entries.scan(cursor, visitor);
  }

  /** Visits every entry once, in the order of the table's memory. */
  void forEach(EntryVisitor visitor) {
    entries.forEach(visitor);
  }

  /** The cut of a snapshot: the walk emits all entries as they are at this instant. */
  Walk startWalk(EntryVisitor emit) {
    return entries.startWalk(emit);
  }

  /** A random entry, or 0 when there is none. */
  long sample(boolean expiringOnly, RandomGenerator random) {
    return (expiringOnly ? expiring : entries).randomEntry(random);
  }

  /** Whether that address is an entry here now; the address may be of freed memory. */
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
    more |= withExpiringFields.rehashStep(buckets);
    return ownExpiring.rehashStep(buckets) || more;
  }

  /**
   * One step of a compaction: a bucket of one of the tables.
   *
   * @param relocation is offered each entry once, and calls {@link #moved} if it moves it
   * @return whether more steps are needed
   */
  final boolean compact(CompactionCursor cursor, BlockMover mover, Relocation relocation) {
    long at = cursor.position();
    switch (cursor.part()) {
      case 0 -> cursor.advance(compactEntries(at, mover, relocation));
      case 1 -> cursor.advance(expiring.compact(at, mover, Relocation.NONE));
      case 2 -> cursor.advance(withExpiringFields.compact(at, mover, Relocation.NONE));
      case 3 -> cursor.advance(ownExpiring.compact(at, mover, Relocation.NONE));
      default -> {
        return false;
      }
    }
    return true;
  }

  /** As {@link Dict#compact}, for the table of all entries. */
  long compactEntries(long position, BlockMover mover, Relocation relocation) {
    return entries.compact(position, mover, relocation);
  }

  /** Follows an entry that a compaction has moved, in every table but that of all entries. */
  final void moved(long old, long entry, EntryKeys keys) {
    if (Entry.hasExpiry(entry)) {
      long hash = keys.hash(entry);
      expiring.moved(old, entry, hash);
      ownExpiring.moved(old, entry, hash);
    }
    if (Entry.hasExpiringFields(entry)) {
      withExpiringFields.moved(old, entry, keys.hash(entry));
    }
  }

  /** Memory of the table of all keys alone. */
  long entriesBytes() {
    return entries.memoryBytes();
  }

  final long bytes() {
    return entriesBytes()
        + expiring.memoryBytes()
        + withExpiringFields.memoryBytes()
        + ownExpiring.memoryBytes();
  }

  /**
   * Empties the tables at once and leaves what was in them to be freed in slices. A snapshot walk
   * that is on goes on over what was in them.
   */
  void clear(LazyFree lazyFree) {
    lazyFree.takeTables(expiring, false);
    lazyFree.takeTables(withExpiringFields, false);
    lazyFree.takeTables(ownExpiring, false);
    lazyFree.takeTables(entries, true);
    expiryCursor = 0;
    fieldCursor = 0;
    averageTtlMillis = 0;
  }

  /** Exchanges all that is in the tables; see {@link Keyspace#exchange}. */
  void exchange(EntryTables other) {
    entries.exchange(other.entries);
    expiring.exchange(other.expiring);
    withExpiringFields.exchange(other.withExpiringFields);
    ownExpiring.exchange(other.ownExpiring);
    expiryCursor = 0;
    fieldCursor = 0;
    averageTtlMillis = 0;
  }

  /** Frees the empty tables. */
  @Override
  public void close() {
    entries.close();
    expiring.close();
    withExpiringFields.close();
    ownExpiring.close();
  }
}
