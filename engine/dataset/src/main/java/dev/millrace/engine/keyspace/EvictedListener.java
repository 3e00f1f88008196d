package dev.millrace.engine.keyspace;

/**
 * Notified of each evicted key, on the executor thread, after it is unlinked and before it is
 * freed. Must not modify the keyspace.
 */
@FunctionalInterface
public interface EvictedListener {
  /** The key's bytes are valid only during the call. */
  void evicted(Database database, long keyAddress, int keyLength);
}
