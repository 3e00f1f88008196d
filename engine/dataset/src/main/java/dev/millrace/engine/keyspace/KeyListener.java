package dev.millrace.engine.keyspace;

/** Notified when a key is added or a lookup misses. */
@FunctionalInterface
public interface KeyListener {
  /**
   * Called in the middle of a database operation. The listener must not modify any key. It must not
   * read the value of a newly added key either, because that value may not be written yet.
   */
  void onKey(Database database, long keyAddress, int keyLength);
}
