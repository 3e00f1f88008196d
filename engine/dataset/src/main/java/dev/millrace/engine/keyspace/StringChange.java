package dev.millrace.engine.keyspace;

import dev.millrace.engine.memory.Decimal;
import dev.millrace.engine.memory.Memory;

/**
 * Grows strings for in-place modification. A modified string is likely to grow again, so it gets
 * spare capacity. A string under 1 MiB gets twice the space that it needs. A longer string gets an
 * extra eighth of its length, but at least 1 MiB.
 *
 * <p>Owned by: executor thread.
 */
final class StringChange {
  private static final long DOUBLING_BYTES = 1024 * 1024;

  private final EntryStore store;

  StringChange(EntryStore store) {
    this.store = store;
  }

  /**
   * Prepares a string for writes to the byte range {@code [from, newLength)}. The string is
   * converted to raw bytes, and padded with zeros if it is too short.
   *
   * <p>The string may move to a new entry. The caller must then replace the old entry in the
   * database's tables, and free it with {@link EntryStore#freeShallow}.
   *
   * @return the entry that now holds the string
   */
  long reserve(long entry, long from, long newLength) {
    long oldLength = Entry.valueLength(entry);
    long length = Math.max(oldLength, newLength);
    if (Entry.encoding(entry) == Entry.BLOB) {
      long blob = Entry.valueAddress(entry);
      store.blockWalks().aboutToWrite(blob, from, newLength);
      copyIfLent(entry, oldLength);
      growBlob(entry, oldLength, length);
      store.blockWalks().moved(blob, Entry.valueAddress(entry));
      return entry;
    }
    long roomFor = length > oldLength && oldLength > 0 ? withSpare(length) : length;
    return length > Entry.INLINE_STRING_BYTES
        ? toBlob(entry, oldLength, length, roomFor)
        : growInline(entry, oldLength, length, Math.min(roomFor, Entry.INLINE_STRING_BYTES));
  }

  private long growInline(long entry, long oldLength, long length, long roomFor) {
    boolean isNumber = Entry.isInt(entry);
    long number = isNumber ? Entry.longValue(entry) : 0;
    long changed = entry;
    if (store.inlineCapacity(entry) < length) {
      changed = store.moved(entry, (int) roomFor, Entry.expireAt(entry));
    }
    long value = Entry.inlineAddress(changed);
    if (isNumber) {
      Decimal.format(number, value);
    }
    Memory.fill(value + oldLength, length - oldLength, (byte) 0);
    Entry.putInlineBytes(changed, (int) length);
    Entry.putEncoding(changed, Entry.RAW, false);
    return changed;
  }

  private long toBlob(long entry, long oldLength, long length, long roomFor) {
    long blob;
    if (Entry.isInt(entry)) {
      blob = store.memory().allocate(roomFor);
      Decimal.format(Entry.longValue(entry), blob);
    } else {
      blob = store.createBlob(Entry.valueAddress(entry), oldLength, roomFor);
    }
    Memory.fill(blob + oldLength, length - oldLength, (byte) 0);
    return store.withBlob(entry, blob, length);
  }

  /**
   * Gives the entry its own copy of the string if the original is lent to a reply or a snapshot
   * (copy-on-write).
   */
  private void copyIfLent(long entry, long length) {
    long blob = Entry.valueAddress(entry);
    if (store.memory().isLent(blob)) {
      long copy = store.createBlob(blob, length, store.memory().usableBytes(blob));
      store.putBlob(entry, copy, length);
      store.memory().free(blob);
    }
  }

  private void growBlob(long entry, long oldLength, long length) {
    if (length == oldLength) {
      return;
    }
    long blob = Entry.valueAddress(entry);
    if (length > store.memory().usableBytes(blob)) {
      blob = store.memory().reallocate(blob, withSpare(length));
    }
    Memory.fill(blob + oldLength, length - oldLength, (byte) 0);
    store.putBlob(entry, blob, length);
  }

  private static long withSpare(long length) {
    return length < DOUBLING_BYTES ? 2 * length : length + Math.max(DOUBLING_BYTES, length / 8);
  }
}
