package dev.millrace.engine.snapshot;

import dev.millrace.engine.memory.Memory;

/**
 * The results that {@link RdbScanner} computes in advance for one RDB chunk, so that the reader
 * does not have to. There are two lists of these hints: decompressed strings and key hashes. Each
 * hint carries its offset in the RDB, and both lists are written and read in file order. A hint
 * that does not fit in its list is dropped.
 *
 * <pre>
 * string   long offset of its encoding   long length   its bytes
 * key      long 2 × offset of its end, + 1 if it expires   long hash
 * </pre>
 *
 * <p>Owned by: one thread at a time, with its chunk.
 */
final class RdbHints {
  /** Keys prefetched per batch; about the number of cache misses that a core can overlap. */
  private static final int KEY_GROUP = 16;

  private static final int RECORD_BYTES = 2 * Long.BYTES;
  private static final int STRINGS_BYTES = 4 * RdbChunk.DATA_BYTES;
  private static final int KEYS_BYTES = RdbChunk.DATA_BYTES;

  /** The bytes reserved per RDB chunk for decompressed strings and key hashes. */
  static final int BYTES = STRINGS_BYTES + KEYS_BYTES;

  private final long strings;
  private final long keys;
  private long nextString;
  private long stringsEnd;
  private long nextKey;
  private long keysEnd;

  /** Creates an empty instance, backed by {@link #BYTES} bytes of memory at {@code address}. */
  RdbHints(long address) {
    strings = address;
    keys = address + STRINGS_BYTES;
    clear();
  }

  void clear() {
    nextString = strings;
    stringsEnd = strings;
    nextKey = keys;
    keysEnd = keys;
  }

  /**
   * Decompresses and stores the LZF string found at {@code offset} in the RDB.
   *
   * @return the address of the decompressed bytes; 0 if the string does not fit or is corrupt
   */
  long expand(long offset, long source, long bytes, long plainBytes) {
    long plain = stringsEnd + RECORD_BYTES;
    if (plainBytes <= 0
        || plainBytes > strings + STRINGS_BYTES - plain
        || !LzfDecoder.expand(source, bytes, plain, plainBytes)) {
      return 0;
    }
    Memory.putLong(stringsEnd, offset);
    Memory.putLong(stringsEnd + Long.BYTES, plainBytes);
    stringsEnd = plain + plainBytes;
    return plain;
  }

  /**
   * Returns the address of the decompressed copy of the string at this RDB offset, or 0 if there is
   * none.
   */
  long takeExpanded(long offset) {
    while (nextString < stringsEnd && Memory.getLong(nextString) <= offset) {
      long string = nextString;
      nextString += RECORD_BYTES + Memory.getLong(string + Long.BYTES);
      if (Memory.getLong(string) == offset) {
        return string + RECORD_BYTES;
      }
    }
    return 0;
  }

  void addKey(long endOffset, long hash, boolean expires) {
    if (keysEnd < keys + KEYS_BYTES) {
      Memory.putLong(keysEnd, 2 * endOffset + (expires ? 1 : 0));
      Memory.putLong(keysEnd + Long.BYTES, hash);
      keysEnd += RECORD_BYTES;
    }
  }

  /**
   * Passes the hashes of the next few keys to the visitor, so that it can prefetch their buckets.
   * Does nothing while the reader is still working through the previous batch of keys.
   */
  void prefetchKeys(long offset, int database, RdbVisitor visitor) {
    if (nextKey == keysEnd || Memory.getLong(nextKey) >>> 1 > offset) {
      return;
    }
    long groupEnd = Math.min(keysEnd, nextKey + KEY_GROUP * RECORD_BYTES);
    for (long key = nextKey; key < groupEnd; key += RECORD_BYTES) {
      visitor.prefetch(database, Memory.getLong(key + Long.BYTES), (Memory.getLong(key) & 1) != 0);
    }
    nextKey = groupEnd;
  }
}
