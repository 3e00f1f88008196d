package dev.millrace.engine.value.hash;

import dev.millrace.engine.keyspace.Database;
import dev.millrace.engine.memory.SlabAllocator;
import dev.millrace.engine.struct.Element;
import dev.millrace.engine.value.ByteRun;
import dev.millrace.engine.value.ValueFormatException;

/**
 * Builds a hash during loading. Calling close() without finish() deletes the partial hash.
 *
 * <p>Owned by: executor thread.
 */
final class HashLoading implements AutoCloseable {
  private final HashType type;
  private final Database database;
  private final long keyAddress;
  private final int keyLength;
  private final long hash;
  private final long expireAt;
  private final ByteRun field;
  private final ByteRun value;
  private long entry;
  private boolean finished;

  HashLoading(
      HashType type,
      SlabAllocator memory,
      Database database,
      long keyAddress,
      int keyLength,
      long hash,
      long expireAt) {
    this.type = type;
    this.field = new ByteRun(memory);
    this.value = new ByteRun(memory);
    this.database = database;
    this.keyAddress = keyAddress;
    this.keyLength = keyLength;
    this.hash = hash;
    this.expireAt = expireAt;
  }

  void field(long address, long bytes) throws ValueFormatException {
    requireLength(bytes);
    field.set(address, (int) bytes);
  }

  void field(byte[] name) {
    field.set(name);
  }

  void field(Element element) {
    field.set(element);
  }

  void value(Element element) throws ValueFormatException {
    value.set(element);
    value(value.address(), value.length());
  }

  void value(long address, long bytes) throws ValueFormatException {
    requireLength(bytes);
    if (entry == 0) {
      entry = type.create(database, keyAddress, keyLength, hash, expireAt);
    }
    entry = type.set(database, entry, hash, field.address(), field.length(), address, (int) bytes);
    if (!type.changed()) {
      throw HashRdb.corrupt();
    }
  }

  /** Sets the expiry of the most recently added field. */
  void expire(long at) throws ValueFormatException {
    if (at == FieldItem.NO_EXPIRY) {
      return;
    }
    if (at < 0) {
      throw HashRdb.corrupt();
    }
    entry = type.expire(database, entry, hash, field.address(), field.length(), at);
  }

  private static void requireLength(long bytes) throws ValueFormatException {
    if (bytes > Integer.MAX_VALUE) {
      throw HashRdb.corrupt();
    }
  }

  long finish() {
    finished = true;
    return entry;
  }

  @Override
  public void close() {
    field.close();
    value.close();
    if (!finished && entry != 0) {
      database.delete(entry, hash);
    }
  }
}
