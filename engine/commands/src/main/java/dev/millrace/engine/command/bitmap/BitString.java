package dev.millrace.engine.command.bitmap;

import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.string.StringValue;
import dev.millrace.engine.keyspace.Database;
import dev.millrace.engine.keyspace.Entry;
import dev.millrace.engine.memory.Decimal;
import dev.millrace.engine.memory.Memory;

/** Helpers for reading and writing strings as bitmaps. Stateless; executor thread only. */
final class BitString {
  private BitString() {}

  /**
   * Returns the address of the string's bytes.
   *
   * @param entry a string entry, or 0 for a missing key
   * @param digits buffer of {@link Decimal#MAX_LENGTH} bytes for formatting an integer-encoded
   *     value
   */
  static long address(long entry, long digits) {
    if (entry == 0) {
      return digits;
    }
    if (Entry.isInt(entry)) {
      Decimal.format(Entry.longValue(entry), digits);
      return digits;
    }
    return Entry.valueAddress(entry);
  }

  static long length(long entry) {
    return entry == 0 ? 0 : Entry.valueLength(entry);
  }

  /**
   * Prepares bytes {@code [from, to)} of the command's first key for writing, creating the string
   * if needed.
   *
   * @param entry the key's existing entry, or 0
   * @return the entry
   */
  static long prepare(Call call, long entry, long from, long to) {
    Database database = call.database();
    long hash = call.keyHash(1);
    return entry == 0
        ? database.setZeros(call.address(1), call.length(1), hash, to)
        : database.reserveRange(entry, hash, from, to);
  }

  /** Looks up the first key for writing; throws WRONGTYPE if it is not a string. */
  static long findForWrite(Call call) {
    long entry = call.database().findForWrite(call.address(1), call.length(1), call.keyHash(1));
    StringValue.require(entry);
    return entry;
  }

  /** Looks up the first key for reading; throws WRONGTYPE if it is not a string. */
  static long find(Call call) {
    long entry = call.database().find(call.address(1), call.length(1), call.keyHash(1));
    StringValue.require(entry);
    return entry;
  }

  /** One bit of the string, 0 beyond its end. */
  static int bit(long address, long length, long offset) {
    long at = offset >>> 3;
    return at < length ? (Memory.getByte(address + at) >>> (7 - (int) (offset & 7))) & 1 : 0;
  }
}
