package dev.millrace.engine.keyspace;

/**
 * Receives the entries of a {@link SnapshotWalk}. Called on the executor thread, from {@link
 * SnapshotWalk#advance} or from a command that is about to modify an unvisited bucket. It must not
 * block or modify the keyspace, and must copy any data it needs before returning.
 */
@FunctionalInterface
public interface EntryWriter {
  /**
   * Writes one entry as of the snapshot point.
   *
   * @param database the database index at the snapshot point; calls for different databases
   *     interleave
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
