package dev.millrace.engine.keyspace;

/**
 * Called on the executor thread for each expired key. The key is already removed from its database,
 * but not yet freed. The listener propagates the deletion, invalidates any WATCH on the key, and
 * sends keyspace notifications. It must not modify the keyspace.
 */
@FunctionalInterface
public interface ExpiredListener {
  /** The key's bytes are valid only during the call. */
  void expired(Database database, long keyAddress, int keyLength);
}
