package dev.millrace.engine.value;

import dev.millrace.engine.keyspace.Database;
import java.io.IOException;

/**
 * Reads values from their RDB form.
 *
 * <p>Owned by: the thread that owns the keyspace.
 */
public interface ValueLoader {
  /** Whether {@link #load} reads values with this type byte. */
  boolean reads(int rdbType);

  /**
   * Reads a value and stores it under a key that does not exist yet. On an exception, the key is
   * not created and no memory is leaked.
   *
   * @param hash the hash of the key
   * @param expireAtMillis when the key expires, or {@link Database#NO_EXPIRY}
   * @return the new entry; 0 if the value is empty, which creates no key
   * @throws ValueFormatException if the bytes are not a valid value
   */
  long load(
      int rdbType,
      ValueSource from,
      Database database,
      long keyAddress,
      int keyLength,
      long hash,
      long expireAtMillis)
      throws IOException;
}
