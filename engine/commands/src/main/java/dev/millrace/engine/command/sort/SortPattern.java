package dev.millrace.engine.command.sort;

import dev.millrace.engine.command.Call;
import dev.millrace.engine.keyspace.Entry;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.struct.Element;
import dev.millrace.engine.value.hash.HashType;

/**
 * Resolves a BY or GET pattern for an element. The element replaces the asterisk to form a key
 * name, and an optional {@code ->} suffix selects a hash field. {@code #} is the element itself.
 *
 * <p>As in Redis, patterns are searched only up to the first NUL byte.
 *
 * <p>Owned by: executor thread.
 */
final class SortPattern {
  private final HashType hashes;
  private final TextStore texts;

  // The last key looked up. Its bytes are valid only until the next append to the TextStore.
  private long keyAddress;
  private int keyLength;

  SortPattern(HashType hashes, TextStore texts) {
    this.hashes = hashes;
    this.texts = texts;
  }

  /** Whether the pattern has no asterisk, and so resolves identically for all elements. */
  static boolean isConstant(long pattern, int length) {
    return asterisk(pattern, length) < 0;
  }

  private static int asterisk(long pattern, int length) {
    for (int i = 0; i < length; i++) {
      byte c = Memory.getByte(pattern + i);
      if (c == '*') {
        return i;
      }
      if (c == 0) {
        return -1;
      }
    }
    return -1;
  }

  /**
   * Returns the offset of the field name in a pattern such as {@code key_*->field}, or -1 if the
   * field name is absent or empty.
   */
  private static int field(long pattern, int asterisk, int length) {
    for (int i = asterisk + 1; i + 2 < length; i++) {
      byte c = Memory.getByte(pattern + i);
      if (c == 0) {
        return -1;
      }
      if (c == '-' && Memory.getByte(pattern + i + 1) == '>') {
        return Memory.getByte(pattern + i + 2) == 0 ? -1 : i + 2;
      }
    }
    return -1;
  }

  /**
   * Resolves a pattern for one element.
   *
   * @param argument argument index of the pattern
   * @param position the element's position in the text store
   * @param length the element's length
   * @param value receives the result, valid until the next addition to the text store
   * @return whether a value was found
   */
  boolean find(Call call, int argument, long position, int length, Element value) {
    long pattern = call.address(argument);
    int patternLength = call.length(argument);
    if (patternLength == 1 && Memory.getByte(pattern) == '#') {
      value.string(texts.address(position), length);
      return true;
    }
    int asterisk = asterisk(pattern, patternLength);
    if (asterisk < 0) {
      return false;
    }
    int field = field(pattern, asterisk, patternLength);
    int end = field < 0 ? patternLength : field - 2;
    long entry = entry(call, pattern, asterisk, end, position, length);
    if (entry == 0) {
      return false;
    }
    if (field >= 0) {
      return Entry.type(entry) == Entry.HASH
          && findField(call, entry, pattern + field, patternLength - field, value);
    }
    if (Entry.type(entry) != Entry.STRING) {
      return false;
    }
    if (Entry.isInt(entry)) {
      value.number(Entry.longValue(entry));
    } else {
      value.string(Entry.valueAddress(entry), Math.toIntExact(Entry.valueLength(entry)));
    }
    return true;
  }

  /**
   * Looks up a hash field. If the field has expired, this method deletes it, and the deletion is
   * replicated. Just skipping the field would not be enough: replicas run SORT STORE themselves, so
   * they would still find the field and store a different result.
   */
  private boolean findField(Call call, long entry, long field, int length, Element value) {
    long left = entry;
    if (Entry.hasExpiringFields(entry)) {
      long hash = call.keyspace().hashOf(entry);
      call.expiredFields().begin(call);
      left = hashes.deleteIfExpired(call.database(), entry, hash, field, length);
      call.expiredFields().end(call, call.database(), keyAddress, keyLength, left == 0);
    }
    return left != 0 && hashes.get(left, field, length, value);
  }

  private long entry(Call call, long pattern, int asterisk, int end, long position, int length) {
    long key = texts.add(pattern, asterisk);
    // Refer to the element by its position in the TextStore. Its address could become invalid,
    // because the store may move when it grows.
    texts.addCopy(position, length);
    texts.add(pattern + asterisk + 1, end - asterisk - 1);
    keyLength = end - 1 + length;
    keyAddress = texts.address(key);
    long hash = call.keyspace().hash(keyAddress, keyLength);
    long entry = call.database().find(keyAddress, keyLength, hash);
    texts.truncate(key);
    return entry;
  }
}
