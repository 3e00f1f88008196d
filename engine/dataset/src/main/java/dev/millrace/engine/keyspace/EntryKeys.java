package dev.millrace.engine.keyspace;

import dev.millrace.engine.memory.KeyHashing;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.struct.Dict;

/** Key comparison and hashing for keyspace entries in a dict. Stateless. */
final class EntryKeys implements Dict.Keys {
  private final KeyHashing hashing;

  EntryKeys(KeyHashing hashing) {
    this.hashing = hashing;
  }

  @Override
  public boolean matches(long entry, long keyAddress, int keyLength) {
    return isKeyOf(entry, keyAddress, keyLength);
  }

  static boolean isKeyOf(long entry, long keyAddress, int keyLength) {
    return Entry.keyLength(entry) == keyLength
        && Memory.equal(Entry.keyAddress(entry), keyAddress, keyLength);
  }

  @Override
  public long hash(long entry) {
    return hashing.hash(Entry.keyAddress(entry), Entry.keyLength(entry));
  }
}
