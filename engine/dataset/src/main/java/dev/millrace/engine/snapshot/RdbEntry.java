package dev.millrace.engine.snapshot;

import dev.millrace.engine.memory.Memory;

/**
 * The reader's current key and its metadata, reused for each key. Its addresses are valid only
 * during the visitor call.
 *
 * <p>Owned by: the reader's thread.
 */
public final class RdbEntry {
  /** Marks an expiry, idle time or LFU counter that is absent from the file. */
  public static final int NONE = -1;

  private int database;
  private long keyAddress;
  private int keyLength;
  private long expireAtMillis = NONE;
  private long idleSeconds = NONE;
  private int frequency = NONE;

  /** The database the key belongs to. */
  public int database() {
    return database;
  }

  /** The address of the key's bytes. */
  public long keyAddress() {
    return keyAddress;
  }

  /** Number of bytes of the key. */
  public int keyLength() {
    return keyLength;
  }

  /** A copy of the key's bytes. */
  public byte[] key() {
    return Memory.bytes(keyAddress, keyLength);
  }

  /** When the key expires, in milliseconds since 1970; {@link #NONE} when it does not. */
  public long expireAtMillis() {
    return expireAtMillis;
  }

  /** The key's idle time when the file was written, or {@link #NONE} if absent. */
  public long idleSeconds() {
    return idleSeconds;
  }

  /** The key's LFU counter, 0 to 255; {@link #NONE} when not given. */
  public int frequency() {
    return frequency;
  }

  void database(int index) {
    database = index;
  }

  void key(long address, int length) {
    keyAddress = address;
    keyLength = length;
  }

  void expireAtMillis(long millis) {
    expireAtMillis = millis;
  }

  void idleSeconds(long seconds) {
    idleSeconds = seconds;
  }

  void frequency(int counter) {
    frequency = counter;
  }

  void clearAttributes() {
    expireAtMillis = NONE;
    idleSeconds = NONE;
    frequency = NONE;
  }
}
