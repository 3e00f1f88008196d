package dev.millrace.engine.value.list;

import dev.millrace.engine.keyspace.Database;
import dev.millrace.engine.keyspace.Entry;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.SlabAllocator;
import dev.millrace.engine.struct.Element;
import dev.millrace.engine.struct.Listpack;
import dev.millrace.engine.struct.Quicklist;
import dev.millrace.engine.struct.QuicklistCursor;
import dev.millrace.engine.value.EncodingLimits;

/**
 * Builds a list outside the keyspace, and then stores it under a key. The key's old value stays
 * intact until then, so the caller can copy elements from it.
 *
 * <p>Owned by: executor thread.
 */
public final class ListBuilder {
  private final Quicklist list;
  private final EncodingLimits settings;

  ListBuilder(SlabAllocator memory, EncodingLimits settings) {
    this.list = new Quicklist(memory);
    this.settings = settings;
  }

  /** Starts an empty list. */
  public void begin() {
    list.create();
    list.limits(settings.listMaxListpackSize());
  }

  public void append(Element value) {
    if (value.isInteger()) {
      list.push(false, value.integer());
    } else {
      list.push(false, value.address(), value.length());
    }
  }

  /** Positions a cursor on the first element. */
  public void rewind(QuicklistCursor cursor) {
    cursor.open(list, 0);
  }

  /** Frees the list instead of storing it. */
  public void discard() {
    list.freeSome(Integer.MAX_VALUE);
  }

  /** Replaces the key's value with the list, which must not be empty. */
  public void store(Database database, long keyAddress, int keyLength, long hash) {
    put(list, database, keyAddress, keyLength, hash, Database.NO_EXPIRY);
  }

  /** Stores a list in the encoding that fits its size, and returns the entry. */
  static long put(
      Quicklist built,
      Database database,
      long keyAddress,
      int keyLength,
      long hash,
      long expireAtMillis) {
    long lp = built.onlyListpack();
    boolean packed = lp != 0 && Listpack.bytes(lp) <= ListType.INLINE_BYTES_MAX;
    long entry =
        database.put(
            keyAddress,
            keyLength,
            hash,
            Entry.LIST,
            packed ? ListType.PACKED : ListType.QUICKLIST,
            !packed,
            packed ? Listpack.bytes(lp) : Quicklist.STATE_BYTES,
            expireAtMillis);
    if (packed) {
      Memory.copy(lp, Entry.inlineAddress(entry), Listpack.bytes(lp));
      built.freeSome(1);
    } else {
      built.store(Entry.inlineAddress(entry));
    }
    return entry;
  }
}
