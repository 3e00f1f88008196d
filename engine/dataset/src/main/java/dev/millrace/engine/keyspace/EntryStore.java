package dev.millrace.engine.keyspace;

import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.SlabAllocator;
import dev.millrace.engine.memory.Staging;
import dev.millrace.engine.struct.BlockWalks;
import org.jspecify.annotations.Nullable;

/**
 * Allocates, resizes and frees entries. This class never touches the hash tables, so a caller that
 * moves an entry must update the tables. Owned by: executor thread.
 */
final class EntryStore {
  static final int TYPES = 16;

  private final SlabAllocator memory;
  private final BlockWalks blockWalks = new BlockWalks();
  private final @Nullable ValueType[] types = new ValueType[TYPES];

  /** See {@link Keyspace#edits}. */
  long edits;

  final RecentChanges changes = new RecentChanges();

  EntryStore(SlabAllocator memory) {
    this.memory = memory;
    types[Entry.STRING] = new StringType(memory, blockWalks);
  }

  void register(int type, ValueType valueType) {
    if (type < 0 || type >= TYPES || types[type] != null) {
      throw new IllegalArgumentException("type " + type + " is out of range or taken");
    }
    types[type] = valueType;
  }

  @Nullable ValueType type(int type) {
    return types[type];
  }

  ValueType typeOf(long entry) {
    ValueType type = types[Entry.type(entry)];
    if (type == null) {
      throw new IllegalStateException("no such type: " + Entry.type(entry));
    }
    return type;
  }

  /**
   * Allocates an entry and leaves its inline value uninitialized. The inline value can later grow
   * in place to {@code inlineCapacity} bytes.
   */
  long create(
      long keyAddress,
      int keyLength,
      int type,
      int encoding,
      boolean external,
      int access,
      int inlineBytes,
      int inlineCapacity,
      long expireAt) {
    int prefix = Entry.prefixBytes(keyLength, expireAt != Entry.NO_EXPIRY);
    long entry = memory.allocate((long) prefix + keyLength + Math.max(inlineBytes, inlineCapacity));
    Entry.putPrefix(entry, type, encoding, external, access, keyLength, inlineBytes, expireAt);
    if (keyLength > 0) {
      Memory.copy(keyAddress, entry + prefix, keyLength);
    }
    return entry;
  }

  /**
   * Reuses an entry's allocation for a new value and expiry under the same key. Call this only if
   * {@link #fits} returned true and the old value owns no memory outside the entry.
   */
  void recreate(
      long entry,
      int type,
      int encoding,
      boolean external,
      int access,
      int inlineBytes,
      long expireAt) {
    assert !Entry.isExternal(entry) && fits(entry, inlineBytes, expireAt);
    int keyLength = Entry.keyLength(entry);
    int prefix = Entry.prefixBytes(keyLength, expireAt != Entry.NO_EXPIRY);
    long keyAddress = Entry.keyAddress(entry);
    if (keyAddress != entry + prefix) {
      Memory.copy(keyAddress, entry + prefix, keyLength);
    }
    Entry.putPrefix(entry, type, encoding, external, access, keyLength, inlineBytes, expireAt);
  }

  /** Whether the new content fits the entry's allocation and wastes at most a quarter of it. */
  boolean fits(long entry, int inlineBytes, long expireAt) {
    int keyLength = Entry.keyLength(entry);
    int prefix = Entry.prefixBytes(keyLength, expireAt != Entry.NO_EXPIRY);
    long needed = (long) prefix + keyLength + inlineBytes;
    long usable = memory.usableBytes(entry);
    return needed <= usable && needed >= usable - usable / 4;
  }

  /**
   * Makes a shallow copy of an entry under another key, with the given LRU/LFU bits. If the value
   * owns memory outside the entry, both entries now point to that memory. The caller must then
   * either drop the original with {@link #freeShallow}, or duplicate the memory with {@link
   * #duplicateExternal}.
   */
  long copyWithKey(long entry, long keyAddress, int keyLength, int access) {
    int inlineBytes = Entry.inlineBytes(entry);
    long copy =
        create(
            keyAddress,
            keyLength,
            Entry.type(entry),
            Entry.encoding(entry),
            Entry.isExternal(entry),
            access,
            inlineBytes,
            inlineBytes,
            Entry.expireAt(entry));
    Memory.copy(Entry.inlineAddress(entry), Entry.inlineAddress(copy), inlineBytes);
    return copy;
  }

  /** Turns a shallow copy made by {@link #copyWithKey} into a deep copy. */
  void duplicateExternal(long original, long copy) {
    if (Entry.isExternal(original)) {
      typeOf(original).duplicate(original, copy);
    }
  }

  /**
   * Adds or removes the entry's expiry field in place. The field precedes the key, so the key and
   * value are shifted.
   *
   * @return false, without any change, if the allocation is too small
   */
  boolean shiftForExpiry(long entry, long expireAt) {
    boolean expires = expireAt != Entry.NO_EXPIRY;
    assert Entry.hasExpiry(entry) != expires;
    int keyLength = Entry.keyLength(entry);
    int inlineBytes = Entry.inlineBytes(entry);
    int prefix = Entry.prefixBytes(keyLength, expires);
    if (prefix + keyLength + (long) inlineBytes > memory.usableBytes(entry)) {
      return false;
    }
    int type = Entry.type(entry);
    int encoding = Entry.encoding(entry);
    boolean external = Entry.isExternal(entry);
    int access = Entry.access(entry);
    Memory.copy(Entry.keyAddress(entry), entry + prefix, (long) keyLength + inlineBytes);
    Entry.putPrefix(entry, type, encoding, external, access, keyLength, inlineBytes, expireAt);
    return true;
  }

  /**
   * Returns a copy of the entry with a resized inline value. The copy takes over any memory that
   * the value owns outside the entry.
   */
  long resized(long entry, int inlineBytes) {
    long copy =
        create(
            Entry.keyAddress(entry),
            Entry.keyLength(entry),
            Entry.type(entry),
            Entry.encoding(entry),
            Entry.isExternal(entry),
            Entry.access(entry),
            inlineBytes,
            inlineBytes,
            Entry.expireAt(entry));
    int kept = Math.min(inlineBytes, Entry.inlineBytes(entry));
    Memory.copy(Entry.inlineAddress(entry), Entry.inlineAddress(copy), kept);
    return copy;
  }

  /**
   * Returns a copy of the entry with the given expiry and the given room for its inline value. The
   * copy takes over any memory that the value owns outside the entry.
   */
  long moved(long entry, int inlineCapacity, long expireAt) {
    int inlineBytes = Entry.inlineBytes(entry);
    long copy =
        create(
            Entry.keyAddress(entry),
            Entry.keyLength(entry),
            Entry.type(entry),
            Entry.encoding(entry),
            Entry.isExternal(entry),
            Entry.access(entry),
            inlineBytes,
            inlineCapacity,
            expireAt);
    Memory.copy(Entry.inlineAddress(entry), Entry.inlineAddress(copy), inlineBytes);
    return copy;
  }

  /** Copies a string into a new allocation of {@code capacity} bytes, and returns its address. */
  long createBlob(long from, long bytes, long capacity) {
    assert capacity >= bytes;
    long blob = memory.allocate(capacity);
    Staging.copy(from, blob, bytes);
    return blob;
  }

  /** Writes the inline value of a {@link Entry#BLOB}. */
  void putBlob(long entry, long blob, long length) {
    long inline = Entry.inlineAddress(entry);
    Memory.putLong(inline, blob);
    Memory.putLong(inline + 8, length);
  }

  /**
   * Returns a copy of the entry whose value is the string at address {@code blob}. Does not free
   * the original entry or its value.
   */
  long withBlob(long entry, long blob, long length) {
    long copy =
        create(
            Entry.keyAddress(entry),
            Entry.keyLength(entry),
            Entry.STRING,
            Entry.BLOB,
            true,
            Entry.access(entry),
            Entry.BLOB_INLINE_BYTES,
            Entry.BLOB_INLINE_BYTES,
            Entry.expireAt(entry));
    putBlob(copy, blob, length);
    return copy;
  }

  /** The entry's inline capacity in bytes. */
  long inlineCapacity(long entry) {
    return memory.usableBytes(entry) - (Entry.inlineAddress(entry) - entry);
  }

  /** The allocated size of the entry and its external memory. */
  long bytes(long entry) {
    long bytes = memory.accountedBytesOf(entry);
    return Entry.isExternal(entry) ? bytes + typeOf(entry).externalBytes(entry) : bytes;
  }

  /** Whether a snapshot still reads the value. */
  boolean isBeingSaved(long entry) {
    return Entry.isExternal(entry) && typeOf(entry).isBeingSaved(entry);
  }

  /** The number of free calls needed for the entry's external memory. */
  long freeEffort(long entry) {
    return Entry.isExternal(entry) ? typeOf(entry).freeEffort(entry) : 0;
  }

  /**
   * Frees up to {@code effort} parts of the value. When the whole value is freed, also frees the
   * entry.
   *
   * @return whether more remains
   */
  boolean freeSome(long entry, int effort) {
    if (Entry.isExternal(entry) && typeOf(entry).freeSome(entry, effort)) {
      return true;
    }
    memory.free(entry);
    return false;
  }

  /**
   * Frees only the entry's own allocation. Use when a copy has taken over the memory that the value
   * owns outside the entry.
   */
  void freeShallow(long entry) {
    memory.free(entry);
  }

  BlockWalks blockWalks() {
    return blockWalks;
  }

  SlabAllocator memory() {
    return memory;
  }
}
