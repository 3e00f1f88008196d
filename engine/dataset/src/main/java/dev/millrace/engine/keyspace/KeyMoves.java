package dev.millrace.engine.keyspace;

/**
 * Implements RENAME, MOVE and COPY for the entries of one database.
 *
 * <p>The target key must not exist yet. The {@link KeyListener} for added keys is notified of it.
 *
 * <p>Two entries never share a value's memory: a move transfers the memory, and a copy duplicates
 * it.
 *
 * <p>Owned by: executor thread.
 */
public final class KeyMoves {
  private final Keyspace keyspace;
  private final Database from;
  private final EntryStore store;

  KeyMoves(Keyspace keyspace, Database from) {
    this.keyspace = keyspace;
    this.from = from;
    this.store = keyspace.store();
  }

  /**
   * RENAME: moves the entry to a new key with its value, expiry and access bits. External memory is
   * transferred, not copied.
   *
   * @param to the target database, in which the new key must be absent
   * @return the new entry
   */
  public long rename(
      long entry, long hash, Database to, long newKeyAddress, int newKeyLength, long newHash) {
    // Notify any running snapshot first. The snapshot may set a "being saved" mark in the old
    // entry, and the renamed entry must inherit that mark.
    from.tables().aboutToChange(hash);
    store.typeOf(entry).renaming(from, entry, newKeyAddress, newKeyLength);
    long renamed = store.copyWithKey(entry, newKeyAddress, newKeyLength, Entry.access(entry));
    from.tables().unlink(entry, hash);
    store.freeShallow(entry);
    add(renamed, newHash, to);
    return renamed;
  }

  /** MOVE: hands the entry over to another database, where its key must be absent. */
  public void move(long entry, long hash, Database to) {
    from.tables().unlink(entry, hash);
    add(entry, hash, to);
  }

  /**
   * COPY: duplicates the entry under a new key, which must be absent in the target database.
   *
   * @return the copy
   */
  public long copy(long entry, Database to, long newKeyAddress, int newKeyLength, long newHash) {
    long copy = store.copyWithKey(entry, newKeyAddress, newKeyLength, keyspace.recency().initial());
    store.duplicateExternal(entry, copy);
    add(copy, newHash, to);
    return copy;
  }

  private void add(long entry, long hash, Database to) {
    to.tables().link(entry, hash);
    store.typeOf(entry).attached(to, entry);
    to.recordLocalExpiry(entry, hash);
    keyspace.reportAdded(to, entry);
  }
}
