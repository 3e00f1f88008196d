package dev.millrace.engine.value;

import dev.millrace.engine.keyspace.Database;
import dev.millrace.engine.keyspace.Entry;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.SlabAllocator;
import dev.millrace.engine.struct.Listpack;

/**
 * Storage for a small collection's packed bytes (a listpack or intset). Up to {@link #INLINE_MAX}
 * bytes are stored inside the key's entry. Larger data goes into a separate block. The entry then
 * stores the block's address and is marked as external.
 *
 * <p>Owned by: executor thread.
 */
public final class Packed {
  /** A listpack or intset of up to this many bytes is stored inside the key's entry. */
  static final int INLINE_MAX = 16 * 1024;

  /** Data in a separate block moves back into the entry when it shrinks to this size. */
  private static final int REINLINE_BYTES = INLINE_MAX / 2;

  /** The hard limit on a listpack's size, regardless of settings. */
  public static final long LISTPACK_BYTES_MAX = 1 << 30;

  private final SlabAllocator memory;

  Packed(SlabAllocator memory) {
    this.memory = memory;
  }

  /** The address of the packed data. */
  public static long address(long entry) {
    long inline = Entry.inlineAddress(entry);
    return Entry.isExternal(entry) ? Memory.getLong(inline) : inline;
  }

  /**
   * Ensures capacity for {@code bytes} of packed data, preserving the content. The caller may then
   * modify the data, and does not need to call {@link Database#aboutToChange} first.
   *
   * @param currentBytes the current length; 0 if nothing is written yet
   * @return the entry
   */
  public long reserve(Database database, long entry, long hash, int currentBytes, int bytes) {
    if (!Entry.isExternal(entry)) {
      if (bytes <= INLINE_MAX) {
        return database.resizeInline(entry, hash, bytes);
      }
      long block = memory.allocate(withSpare(bytes));
      Memory.copy(Entry.inlineAddress(entry), block, currentBytes);
      return intoBlock(database, entry, hash, block);
    }
    database.aboutToChange(hash);
    long block = address(entry);
    if (memory.usableBytes(block) < bytes) {
      Memory.putLong(Entry.inlineAddress(entry), memory.reallocate(block, withSpare(bytes)));
    }
    return entry;
  }

  /**
   * Releases excess capacity after the packed data has shrunk.
   *
   * @param bytes the new length
   * @return the entry
   */
  public long shrink(Database database, long entry, long hash, int bytes) {
    if (!Entry.isExternal(entry)) {
      return database.resizeInline(entry, hash, bytes);
    }
    long block = address(entry);
    if (bytes <= REINLINE_BYTES) {
      database.encode(entry, hash, Entry.encoding(entry), false);
      long moved = database.resizeInline(entry, hash, bytes);
      Memory.copy(block, Entry.inlineAddress(moved), bytes);
      memory.free(block);
      return moved;
    }
    if (memory.usableBytes(block) / 2 > bytes) {
      Memory.putLong(Entry.inlineAddress(entry), memory.reallocate(block, withSpare(bytes)));
    }
    return entry;
  }

  /**
   * Stores a copy of a listpack or intset under a new key. The key must not exist yet.
   *
   * @return the key's entry
   */
  public long create(
      Database database,
      long keyAddress,
      int keyLength,
      long hash,
      int type,
      int encoding,
      long data,
      int bytes,
      long expireAt) {
    boolean inside = bytes <= INLINE_MAX;
    long block = inside ? 0 : memory.allocate(bytes);
    int inline = inside ? bytes : Long.BYTES;
    long entry =
        database.put(keyAddress, keyLength, hash, type, encoding, !inside, inline, expireAt);
    if (inside) {
      Memory.copy(data, Entry.inlineAddress(entry), bytes);
    } else {
      Memory.copy(data, block, bytes);
      Memory.putLong(Entry.inlineAddress(entry), block);
    }
    return entry;
  }

  /** Creates a key, which must be absent, with an empty listpack; returns the entry. */
  public static long createListpack(
      Database database,
      long keyAddress,
      int keyLength,
      long hash,
      int type,
      int encoding,
      long expireAt) {
    int bytes = Listpack.EMPTY_BYTES;
    long entry = database.put(keyAddress, keyLength, hash, type, encoding, false, bytes, expireAt);
    Listpack.create(Entry.inlineAddress(entry));
    return entry;
  }

  /**
   * Frees a key's listpack or intset after the value has been converted to a hash table. Also
   * resizes the key's entry to hold the table's state.
   *
   * @param stateBytes the size of that state
   * @return the key's entry
   */
  public long releaseForTable(
      Database database, long entry, long hash, int encoding, int stateBytes) {
    if (Entry.isExternal(entry)) {
      free(entry);
    }
    database.encode(entry, hash, encoding, true);
    return database.resizeInline(entry, hash, stateBytes);
  }

  private static long intoBlock(Database database, long entry, long hash, long block) {
    database.encode(entry, hash, Entry.encoding(entry), true);
    long moved = database.resizeInline(entry, hash, Long.BYTES);
    Memory.putLong(Entry.inlineAddress(moved), block);
    return moved;
  }

  private static long withSpare(int bytes) {
    return (long) bytes + (bytes >>> 3);
  }

  /** The bytes allocated for a listpack or intset that is stored outside its key's entry. */
  long externalBytes(long entry) {
    return memory.accountedBytesOf(address(entry));
  }

  /** Frees a listpack or intset that is stored outside its key's entry. */
  void free(long entry) {
    memory.free(address(entry));
  }

  /**
   * Completes the copy of a key whose listpack or intset is in a separate memory block. Copies that
   * block, and points the new entry at the copy.
   */
  public void duplicate(long from, long to, int bytes) {
    long block = memory.allocate(bytes);
    Memory.copy(address(from), block, bytes);
    Memory.putLong(Entry.inlineAddress(to), block);
  }
}
