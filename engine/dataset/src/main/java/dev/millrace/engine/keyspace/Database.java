package dev.millrace.engine.keyspace;

import dev.millrace.engine.memory.Decimal;
import dev.millrace.engine.memory.Memory;

/**
 * One Redis database. It maps keys to entries, and tracks which entries have an expiry. Keys are
 * passed as an address, a length and a {@link Keyspace#hash}; entries are returned as addresses
 * (see {@link Entry}).
 *
 * <p>A method that takes an entry and returns one may have moved the entry. The caller must then
 * use only the returned address. Key and value arguments must not point into the entry being
 * replaced or changed.
 *
 * <p>An entry is <em>live</em> unless the current {@link ExpiryMode} treats it as expired. In
 * {@link ExpiryMode#DELETE}, accessing an expired entry deletes it and notifies a listener.
 *
 * <p>This class is the hot path: looking up, writing and deleting one key. The rarer operations are
 * in {@link KeyExpiry}, {@link KeyMoves} and {@link KeyIteration}, which follow the same rules.
 *
 * <p>This class does not invalidate a WATCH or write to the replication stream, except through the
 * listeners of {@link Keyspace}. Owned by: executor thread.
 */
public final class Database {
  /** Expiry argument meaning that the key does not expire. */
  public static final long NO_EXPIRY = Entry.NO_EXPIRY;

  /** Pass this as the expiry to keep the key's current TTL, as SET KEEPTTL does. */
  public static final long KEEP_EXPIRY = -2;

  /**
   * How long a synchronous FLUSHDB or FLUSHALL frees memory before it leaves the rest to lazy
   * freeing. This limit keeps the command under 1 ms (law L6).
   */
  static final long FLUSH_NANOS = 300_000;

  private final Keyspace keyspace;
  private final int index;
  private final EntryStore store;
  private final RecentChanges changes;
  private final Recency recency;
  private final KeyspaceStatistics statistics;
  private final StringChange stringChange;
  private final KeyExpiry expiry;
  private final KeyMoves moves;
  private final KeyIteration iteration;

  /** This database's content. Not final, because SWAPDB exchanges it. */
  private EntryTables tables;

  Database(Keyspace keyspace, int index, EntryTables tables) {
    this.keyspace = keyspace;
    this.index = index;
    this.store = keyspace.store();
    this.changes = store.changes;
    this.recency = keyspace.recency();
    this.statistics = keyspace.statistics();
    this.stringChange = new StringChange(store);
    this.tables = tables;
    this.expiry = new KeyExpiry(keyspace, this);
    this.moves = new KeyMoves(keyspace, this);
    this.iteration = new KeyIteration(keyspace, this);
  }

  /** Returns the operations behind EXPIRE, PERSIST and related commands. */
  public KeyExpiry expiry() {
    return expiry;
  }

  /** Returns the operations behind RENAME, MOVE and COPY. */
  public KeyMoves moves() {
    return moves;
  }

  /** Returns the operations behind SCAN, KEYS and RANDOMKEY. */
  public KeyIteration iteration() {
    return iteration;
  }

  public int index() {
    return index;
  }

  /** DBSIZE: the number of keys, including expired keys that are not yet deleted. */
  public long size() {
    return tables.size();
  }

  /** Whether any key or hash field has an expiry. */
  public boolean hasExpiries() {
    return tables.expiring().size() > 0 || tables.withExpiringFields().size() > 0;
  }

  /** How many entries have an expiry. */
  public long expiring() {
    return tables.expiring().size();
  }

  /** The number of hashes that have a field with an expiry. */
  public long withExpiringFields() {
    return tables.withExpiringFields().size();
  }

  /** The avg_ttl of INFO keyspace, estimated by active expiry; 0 if no key has a TTL. */
  public long averageTtlMillis() {
    return expiring() == 0 ? 0 : (long) tables.averageTtlMillis();
  }

  /** Prefetch stage 1: loads the bucket for an upcoming lookup. */
  public void prefetch(long hash) {
    tables.touch(hash);
  }

  /**
   * Prefetch stage 2, after {@link #prefetch}. Returns the entry that an upcoming lookup will most
   * likely find, so that the caller can prefetch it. Returns 0 if there is none.
   */
  public long likely(long hash) {
    return tables.likely(hash);
  }

  /**
   * Returns the address of a collection's dict ({@link ValueType#membersDict}), or 0 if it has
   * none. The caller uses it to prefetch for commands such as HGET; this is the third prefetch
   * stage, after {@link #likely}. Keys are not compared, so the dict may belong to another key.
   */
  public long membersDict(long hash) {
    return membersDictOf(tables.likely(hash));
  }

  /** Like {@link #membersDict}, for an entry or 0. */
  public long membersDictOf(long entry) {
    return entry == 0 ? 0 : store.typeOf(entry).membersDict(entry);
  }

  /**
   * The state of a {@link dev.millrace.engine.struct.Tree} in which a type may index its values in
   * this database. A flush frees the tree; until then its address does not change.
   */
  public long secondaryIndex(int type) {
    changes.readAll();
    return tables.indexes().of(type);
  }

  /** Updates LRU/LFU for a write to an entry that was found without doing so. */
  public void touch(long entry) {
    recency.touch(entry);
  }

  /** Like {@link #touch}, for a read. */
  public void touchForRead(long entry) {
    recency.touchForRead(entry);
  }

  /** Whether the entry is hidden from clients, as a copy of another cluster master's key. */
  public boolean isCopy(long entry) {
    return tables.isCopy(entry);
  }

  /** Presizes the tables, so that loading this many entries needs no rehash. */
  public void reserve(long entries, long withExpiry) {
    tables.reserve(entries, withExpiry);
  }

  // Lookups

  /** Read lookup: returns the live entry or 0. Counts a hit or miss and updates LRU/LFU. */
  public long find(long keyAddress, int keyLength, long hash) {
    long entry = peek(keyAddress, keyLength, hash);
    if (entry != 0) {
      recency.touchForRead(entry);
    }
    return entry;
  }

  /** Write lookup: returns the live entry or 0. Updates LRU/LFU but counts no hit or miss. */
  public long findForWrite(long keyAddress, int keyLength, long hash) {
    long entry = live(keyAddress, keyLength, hash);
    if (entry != 0) {
      recency.touch(entry);
    }
    return entry;
  }

  /** Returns the live entry or 0. Counts a hit or miss but skips LRU/LFU (TTL, TYPE, OBJECT). */
  public long peek(long keyAddress, int keyLength, long hash) {
    long entry = inspect(keyAddress, keyLength, hash);
    if (entry == 0) {
      keyspace.reportMissed(this, keyAddress, keyLength);
    }
    return entry;
  }

  /** Like {@link #peek}, but does not notify the key-miss listener. Used by OBJECT. */
  public long inspect(long keyAddress, int keyLength, long hash) {
    long entry = live(keyAddress, keyLength, hash);
    if (entry == 0) {
      statistics.misses++;
    } else {
      statistics.hits++;
    }
    return entry;
  }

  /** Returns the live entry or 0, without side effects. */
  public long findQuietly(long keyAddress, int keyLength, long hash) {
    long entry = findIncludingExpired(keyAddress, keyLength, hash);
    return entry == 0 || keyspace.isExpired(entry) ? 0 : entry;
  }

  /** Whether a live entry exists. Has no side effects. */
  public boolean exists(long keyAddress, int keyLength, long hash) {
    return findQuietly(keyAddress, keyLength, hash) != 0;
  }

  /** Returns the entry, even if expired, or 0. Has no side effects. */
  public long findIncludingExpired(long keyAddress, int keyLength, long hash) {
    changes.read(hash);
    return tables.find(keyAddress, keyLength, hash);
  }

  /** Whether the key is present but expired. Does not delete it. */
  public boolean isExpired(long keyAddress, int keyLength, long hash) {
    long entry = tables.find(keyAddress, keyLength, hash);
    return entry != 0 && keyspace.isExpired(entry);
  }

  private long live(long keyAddress, int keyLength, long hash) {
    long entry = findIncludingExpired(keyAddress, keyLength, hash);
    if (entry == 0 || !keyspace.isExpired(entry)) {
      return entry;
    }
    if (keyspace.expiryMode() == ExpiryMode.DELETE) {
      expiry.expire(entry, hash);
    }
    return 0;
  }

  /**
   * Looks up a key that is about to be overwritten or deleted. Returns its entry, or 0. An expired
   * entry is returned too, except in {@link ExpiryMode#DELETE}, where this method deletes it and
   * returns 0.
   */
  private long findToReplace(long keyAddress, int keyLength, long hash) {
    long entry = tables.find(keyAddress, keyLength, hash);
    if (entry != 0 && keyspace.expiryMode() == ExpiryMode.DELETE && keyspace.isExpired(entry)) {
      expiry.expire(entry, hash);
      return 0;
    }
    return entry;
  }

  // Writing

  /**
   * Sets the key to a string, overwriting any type. Canonical integers become {@link Entry#INT}.
   *
   * @param expireAtMillis Unix milliseconds, {@link #NO_EXPIRY} or {@link #KEEP_EXPIRY}
   * @return the entry
   */
  public long setString(
      long keyAddress,
      int keyLength,
      long hash,
      long valueAddress,
      long valueLength,
      long expireAtMillis) {
    if (Decimal.isLong(valueAddress, valueLength)) {
      long number = Decimal.parse(valueAddress, valueLength);
      return setLong(keyAddress, keyLength, hash, number, expireAtMillis);
    }
    if (valueLength <= Entry.INLINE_STRING_BYTES) {
      int encoding = valueLength <= Entry.EMBSTR_BYTES ? Entry.EMBSTR : Entry.RAW;
      int bytes = (int) valueLength;
      long entry =
          put(keyAddress, keyLength, hash, Entry.STRING, encoding, false, bytes, expireAtMillis);
      Memory.copy(valueAddress, Entry.inlineAddress(entry), bytes);
      return entry;
    }
    long blob = store.createBlob(valueAddress, valueLength, valueLength);
    return putBlob(keyAddress, keyLength, hash, blob, valueLength, expireAtMillis);
  }

  /** Sets the key to a zero-filled string. The key is unchanged if allocation fails. */
  public long setZeros(long keyAddress, int keyLength, long hash, long length) {
    if (length > Entry.INLINE_STRING_BYTES) {
      long blob = store.memory().allocateZeroed(length);
      return putBlob(keyAddress, keyLength, hash, blob, length, NO_EXPIRY);
    }
    int bytes = (int) length;
    long entry = put(keyAddress, keyLength, hash, Entry.STRING, Entry.RAW, false, bytes, NO_EXPIRY);
    Memory.fill(Entry.inlineAddress(entry), bytes, (byte) 0);
    return entry;
  }

  private long putBlob(
      long keyAddress, int keyLength, long hash, long blob, long length, long expireAtMillis) {
    long entry =
        put(
            keyAddress,
            keyLength,
            hash,
            Entry.STRING,
            Entry.BLOB,
            true,
            Entry.BLOB_INLINE_BYTES,
            expireAtMillis);
    store.putBlob(entry, blob, length);
    return entry;
  }

  /** Sets the key to an integer-encoded string, overwriting any type; returns the entry. */
  public long setLong(long keyAddress, int keyLength, long hash, long value, long expireAtMillis) {
    long entry =
        put(
            keyAddress,
            keyLength,
            hash,
            Entry.STRING,
            Entry.INT,
            false,
            Entry.NUMBER_BYTES,
            expireAtMillis);
    Memory.putLong(Entry.inlineAddress(entry), value);
    return entry;
  }

  /**
   * Sets the key to a value of the given type, overwriting any existing value. The caller must
   * write the inline value at {@link Entry#inlineAddress} before any other call.
   *
   * @param external whether the value holds memory outside the entry
   * @param inlineBytes at most {@link Entry#INLINE_BYTES_MAX}
   * @return the entry
   */
  public long put(
      long keyAddress,
      int keyLength,
      long hash,
      int type,
      int encoding,
      boolean external,
      int inlineBytes,
      long expireAtMillis) {
    long old = findToReplace(keyAddress, keyLength, hash);
    long expireAt = expireAtMillis;
    if (expireAt == KEEP_EXPIRY) {
      // Keep the old expiry only if it has not passed. The old entry can be an expired one, because
      // a replica keeps expired keys until the master deletes them.
      expireAt = old == 0 || keyspace.isExpired(old) ? NO_EXPIRY : Entry.expireAt(old);
    } else if (expireAt < KEEP_EXPIRY) {
      expireAt = 0;
    }
    if (old == 0) {
      int access = recency.initial();
      long entry =
          store.create(
              keyAddress, keyLength, type, encoding, external, access, inlineBytes, 0, expireAt);
      tables.link(entry, hash);
      recordLocalExpiry(entry, hash);
      keyspace.reportAdded(this, entry);
      return entry;
    }
    int access = recency.isLfu() ? Entry.access(old) : recency.initial();
    if (!Entry.isExternal(old) && store.fits(old, inlineBytes, expireAt)) {
      tables.aboutToChange(hash);
      boolean hadExpiry = Entry.hasExpiry(old);
      store.recreate(old, type, encoding, external, access, inlineBytes, expireAt);
      tables.expiryChanged(old, hash, hadExpiry);
      recordLocalExpiry(old, hash);
      return old;
    }
    long entry =
        store.create(
            keyAddress, keyLength, type, encoding, external, access, inlineBytes, 0, expireAt);
    tables.replace(old, entry, hash);
    tables.detach(old);
    recordLocalExpiry(entry, hash);
    keyspace.lazyFree().release(old);
    return entry;
  }

  /**
   * Overwrites the number of an {@link Entry#isInt} entry in place (INCR).
   *
   * @return the entry, which has not moved
   */
  public long changeLong(long entry, long hash, long value) {
    assert Entry.isInt(entry);
    tables.aboutToChange(hash);
    Memory.putLong(Entry.inlineAddress(entry), value);
    return entry;
  }

  /**
   * Prepares a string for in-place modification: converts it to raw bytes and zero-pads it. The
   * caller then writes at {@link Entry#valueAddress}.
   *
   * @param newLength the minimum length; a longer string keeps its length
   * @return the entry
   */
  public long reserveString(long entry, long hash, long newLength) {
    return reserveRange(entry, hash, 0, Math.max(newLength, Entry.valueLength(entry)));
  }

  /**
   * Prepares the bytes {@code [from, to)} of a string for an in-place write. Works like {@link
   * #reserveString}, but a running snapshot has to save only that range instead of the whole
   * string.
   *
   * @return the entry
   */
  public long reserveRange(long entry, long hash, long from, long to) {
    tables.aboutToChange(hash);
    long changed = stringChange.reserve(entry, from, to);
    if (changed != entry) {
      tables.relocated(entry, changed, hash);
    }
    return changed;
  }

  /**
   * Resizes an entry's inline value, preserving the content that fits. Added bytes are
   * uninitialized.
   *
   * @return the entry
   */
  public long resizeInline(long entry, long hash, int inlineBytes) {
    tables.aboutToChange(hash);
    if (store.fits(entry, inlineBytes, Entry.expireAt(entry))) {
      Entry.putInlineBytes(entry, inlineBytes);
      return entry;
    }
    long moved = store.resized(entry, inlineBytes);
    tables.relocated(entry, moved, hash);
    return moved;
  }

  /**
   * Sets a value's encoding and the flag that says whether the value owns memory outside its entry.
   */
  public void encode(long entry, long hash, int encoding, boolean external) {
    tables.aboutToChange(hash);
    boolean hadExpiringFields = Entry.hasExpiringFields(entry);
    Entry.putEncoding(entry, encoding, external);
    tables.encodingChanged(entry, hash, hadExpiringFields);
  }

  /**
   * Call before modifying a value's memory directly, so that a running snapshot gets the old
   * content. This class's own write methods already do so.
   */
  public void aboutToChange(long hash) {
    tables.aboutToChange(hash);
  }

  /**
   * On a replica, records that a local client set the key's TTL. The replica must expire such a key
   * itself, because the master will not.
   */
  void recordLocalExpiry(long entry, long hash) {
    if (Entry.hasExpiry(entry) && keyspace.expiryMode() == ExpiryMode.HIDE) {
      tables.addLocalExpiry(entry, hash);
    }
  }

  /**
   * Deletes the key. A large value is freed incrementally, for both DEL and UNLINK.
   *
   * @return whether there was an entry
   */
  public boolean delete(long keyAddress, int keyLength, long hash) {
    long entry = findToReplace(keyAddress, keyLength, hash);
    if (entry == 0) {
      return false;
    }
    delete(entry, hash);
    return true;
  }

  /** Deletes an entry of this database. */
  public void delete(long entry, long hash) {
    tables.unlink(entry, hash);
    keyspace.lazyFree().release(entry);
  }

  /**
   * Creates a temporary entry for lazy freeing. The entry has no key and is in no table. For
   * example, a command that removes many nodes from a list stores them as this entry's value, and
   * then passes the entry to {@link #release}.
   */
  public long createDetached(int type, int encoding, int inlineBytes) {
    return store.create(0, 0, type, encoding, true, 0, inlineBytes, 0, NO_EXPIRY);
  }

  /** Frees an entry made by {@link #createDetached}, incrementally if it is large. */
  public void release(long detached) {
    keyspace.lazyFree().release(detached);
  }

  /**
   * FLUSHDB: empties the database immediately and frees the memory incrementally.
   *
   * @param lazily if false, this call already frees memory for up to {@link #FLUSH_NANOS}, which is
   *     enough to free a small database completely
   * @return the number of keys removed
   */
  public long flush(boolean lazily) {
    long removed = tables.size();
    store.edits++;
    changes.changedAll();
    tables.clear(keyspace.lazyFree());
    if (!lazily) {
      keyspace.lazyFree().slice(FLUSH_NANOS);
    }
    return removed;
  }

  // Package-internal methods

  EntryTables tables() {
    return tables;
  }

  void joinWalk(SnapshotWalk walk) {
    if (size() > 0) {
      walk.add(index, tables);
    }
  }

  void swapWith(Database other) {
    store.edits++;
    changes.changedAll();
    EntryTables mine = tables;
    tables = other.tables;
    other.tables = mine;
  }

  void close() {
    tables.clear(keyspace.lazyFree());
    tables.close();
  }
}
