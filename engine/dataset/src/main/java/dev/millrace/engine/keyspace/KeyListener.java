package dev.millrace.engine.keyspace;

/** Notified when a key is added or a lookup misses. */
@FunctionalInterface
public interface KeyListener {
  /** Called mid-operation: must not modify any key or read a newly added key's value. */
  void happened(Database database, long keyAddress, int keyLength);
}
