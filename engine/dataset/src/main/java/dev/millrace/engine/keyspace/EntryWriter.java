package dev.millrace.engine.keyspace;

/**
 * Receives the entries of a snapshot ({@link SnapshotWalk}) on the executor thread. Most calls come
 * from {@link SnapshotWalk#advance}. A command also calls the writer, just before it modifies a
 * bucket that the snapshot has not saved yet. The writer must not block or modify the keyspace, and
 * must copy any data it needs before returning.
 */
@FunctionalInterface
public interface EntryWriter {
  /**
   * Writes one entry, which is unchanged since the snapshot began. Entries of different databases
   * may arrive in any order.
   *
   * @param database the index that the entry's database had when the snapshot began
   */
  void write(int database, long entry);

  /**
   * Whether the writer has space for more entries. If not, the snapshot pauses, but entries about
   * to be modified are still written.
   */
  default boolean hasRoom() {
    return true;
  }
}
