package dev.millrace.engine.snapshot;

import dev.millrace.engine.value.ValueFormatException;
import dev.millrace.engine.value.ValueSource;
import java.io.IOException;

/**
 * Receives the content of an RDB file in file order, on the reader's thread. An exception aborts
 * the read. Addresses are valid only during the call, and storing a long value in a keyspace
 * consumes it.
 *
 * <p>Expired keys are reported too, and the visitor decides whether to keep them. A replica keeps
 * them until its master sends a DEL.
 */
public interface RdbVisitor {
  /** Receives an aux field, for example {@code repl-offset}. */
  default void aux(String name, String value) {}

  /**
   * Receives a sizing hint: the database's total key count and its count of keys with an expiry.
   */
  default void sizes(int database, long keys, long expiring) {}

  /**
   * Receives the hash of an upcoming key, for prefetching. The database number is only a guess.
   * Called in batches, and only by a reader with an {@link RdbReadAhead}.
   */
  default void prefetch(int database, long hash, boolean expires) {}

  /** Reports that a module's aux data was skipped. */
  default void moduleData(String name) throws ValueFormatException {}

  /** Reports that BLESS protects this key from eviction. Its value follows. */
  default void blessed(RdbEntry entry) throws ValueFormatException {}

  /** Receives the source code of a function library. */
  default void functionLibrary(long address, long bytes) {}

  /**
   * Whether the visitor needs this key's value. Only a hint: an unwanted value is still delivered
   * if it cannot be skipped cheaply.
   */
  default boolean wants(RdbEntry entry) {
    return true;
  }

  /**
   * Receives a key with a non-string value.
   *
   * @param rdbType its type byte
   * @param from the value, which the visitor must consume completely because parsing resumes after
   *     it
   * @throws IOException if {@code from} fails, or a {@link
   *     dev.millrace.engine.value.ValueFormatException} if the value is invalid or of an unknown
   *     type
   */
  void value(RdbEntry entry, int rdbType, ValueSource from) throws IOException;

  /** Receives a key with a string value. */
  void string(RdbEntry entry, long valueAddress, long valueLength);

  /** Receives a key with an integer-encoded string value. */
  void integer(RdbEntry entry, long value);
}
