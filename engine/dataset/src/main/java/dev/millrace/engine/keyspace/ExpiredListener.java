package dev.millrace.engine.keyspace;

/**
 * Notified of each expired key, on the executor thread, after it is unlinked and before it is
 * freed. The listener propagates the deletion, touches watchers and sends notifications. It must
 * not modify the keyspace.
 */
@FunctionalInterface
public interface ExpiredListener {
  /** The key's bytes are valid only during the call. */
  void expired(Database database, long keyAddress, int keyLength);
}
