package dev.millrace.engine.keyspace;

import dev.millrace.engine.memory.SlabAllocator;
import org.jspecify.annotations.Nullable;

/**
 * The WATCH registry, indexed by database and key. Commands report every key change with {@link
 * #touched}, which costs one comparison while no key is watched.
 *
 * <p>Expiry follows Redis 7.0. If a key had already expired at the time of WATCH, deleting the key
 * does not abort the transaction. If a key expires after WATCH, the transaction aborts even if the
 * key has not been deleted yet.
 *
 * <p>Owned by: executor thread.
 */
public final class Watches implements AutoCloseable {
  /** A watched key. */
  static final class Key extends KeyTable.Key<Key> {
    @Nullable Watch first;

    Key(int database, long hash, long address, int length) {
      super(database, hash, address, length);
    }
  }

  /** One client watching one key; a node in both the key's and the client's linked list. */
  static final class Watch {
    final Key key;
    final Watcher watcher;
    final @Nullable Watch nextOfWatcher;

    /** The key was past its expiry when it was watched, and has not been deleted since. */
    boolean expired;

    @Nullable Watch nextOfKey;
    @Nullable Watch previousOfKey;

    Watch(Key key, Watcher watcher, boolean expired) {
      this.key = key;
      this.watcher = watcher;
      this.expired = expired;
      this.nextOfWatcher = watcher.first;
    }
  }

  /** Estimated heap size of one watch. */
  private static final int WATCH_BYTES = 128;

  private final Keyspace keyspace;
  private final KeyTable<Key> keys;

  /** Creates an empty registry. */
  public Watches(Keyspace keyspace, SlabAllocator memory) {
    this.keyspace = keyspace;
    this.keys = new KeyTable<>(memory, Key::new);
  }

  /** How many keys are watched. */
  public int watchedKeys() {
    return keys.size();
  }

  /** Watches one key. Does nothing if the client's transaction is already bound to abort. */
  public void watch(Watcher watcher, Database database, long keyAddress, int keyLength, long hash) {
    if (watcher.changed) {
      return;
    }
    Key key = keys.findOrAdd(database.index(), keyAddress, keyLength, hash);
    // Check whether the client already watches this key. Such a watch would be in both the client's
    // list and the key's list, so the search can stop at the end of the shorter list.
    Watch mine = watcher.first;
    Watch others = key.first;
    while (mine != null && others != null) {
      if (mine.key == key || others.watcher == watcher) {
        return;
      }
      mine = mine.nextOfWatcher;
      others = others.nextOfKey;
    }
    Watch watch = new Watch(key, watcher, database.isExpired(keyAddress, keyLength, hash));
    watcher.first = watch;
    watcher.bytes += WATCH_BYTES + keyLength;
    watcher.keys++;
    watch.nextOfKey = key.first;
    if (key.first != null) {
      key.first.previousOfKey = watch;
    }
    key.first = watch;
  }

  /**
   * Removes a client's watches and clears its dirty flag. Called on UNWATCH, EXEC, DISCARD and
   * disconnect.
   */
  public void unwatch(Watcher watcher) {
    forget(watcher);
    watcher.changed = false;
  }

  /** Call after a key has been written, deleted, expired or evicted. */
  public void touched(Database database, long keyAddress, int keyLength, long hash) {
    if (keys.size() == 0) {
      return;
    }
    Key key = keys.find(database.index(), keyAddress, keyLength, hash);
    if (key == null) {
      return;
    }
    boolean gone = database.findIncludingExpired(keyAddress, keyLength, hash) == 0;
    Watch watch = key.first;
    while (watch != null) {
      // Read the next pointer first, because forget() unlinks the current node from this list.
      Watch next = watch.nextOfKey;
      if (!watch.expired) {
        watch.watcher.changed = true;
        forget(watch.watcher);
      } else if (gone) {
        // The key had already expired at the time of WATCH, so deleting it does not abort the
        // transaction.
        watch.expired = false;
      }
      watch = next;
    }
  }

  /** Reports a key change, for callers that do not have the key's hash. */
  public void touched(Database database, long keyAddress, int keyLength) {
    if (keys.size() != 0) {
      touched(database, keyAddress, keyLength, keyspace.hash(keyAddress, keyLength));
    }
  }

  /** Call before a database is flushed. */
  public void flushing(Database database) {
    replacing(database, null);
  }

  /** Call before all databases are flushed, or replaced by a full sync. */
  public void flushingAll() {
    for (int i = 0; i < keyspace.databases(); i++) {
      flushing(keyspace.database(i));
    }
  }

  /** Call before two databases are swapped. */
  public void swapping(Database a, Database b) {
    if (a != b) {
      replacing(a, b);
      replacing(b, a);
    }
  }

  /**
   * Whether EXEC must be refused: a watched key has changed, or has passed its expiry meanwhile.
   */
  public boolean mustAbort(Watcher watcher) {
    if (watcher.changed) {
      return true;
    }
    for (Watch watch = watcher.first; watch != null; watch = watch.nextOfWatcher) {
      if (!watch.expired && isExpired(keyspace.database(watch.key.database), watch.key)) {
        return true;
      }
    }
    return false;
  }

  /** Removes all watches and marks every remaining watcher as dirty. */
  @Override
  public void close() {
    keys.forEach(key -> {
      for (Watch watch = key.first; watch != null; watch = watch.nextOfKey) {
        watch.watcher.changed = true;
        watch.watcher.first = null;
        watch.watcher.bytes = 0;
        watch.watcher.keys = 0;
      }
    });
    keys.close();
  }

  private void replacing(Database emptied, @Nullable Database replacement) {
    keys.forEach(key -> {
      if (key.database == emptied.index()) {
        replacing(key, emptied, replacement);
      }
    });
  }

  private static void replacing(Key key, Database emptied, @Nullable Database replacement) {
    boolean was = holds(emptied, key);
    boolean willBe = replacement != null && holds(replacement, key);
    if (!was && !willBe) {
      return;
    }
    boolean willBeExpired = replacement != null && willBe && isExpired(replacement, key);
    for (Watch watch = key.first; watch != null; watch = watch.nextOfKey) {
      if (watch.expired && !willBe) {
        watch.expired = false;
      } else if (!watch.expired && !was && willBeExpired) {
        watch.expired = true;
      } else if (!watch.expired || !willBeExpired) {
        // Only flag the client. Its watches cannot be removed now, because the lists that hold them
        // are being iterated. UNWATCH removes them later.
        watch.watcher.changed = true;
      }
    }
  }

  private static boolean holds(Database database, Key key) {
    return database.findIncludingExpired(key.address, key.length, key.hash) != 0;
  }

  private static boolean isExpired(Database database, Key key) {
    return database.isExpired(key.address, key.length, key.hash);
  }

  private void forget(Watcher watcher) {
    for (Watch watch = watcher.first; watch != null; watch = watch.nextOfWatcher) {
      if (watch.previousOfKey == null) {
        watch.key.first = watch.nextOfKey;
      } else {
        watch.previousOfKey.nextOfKey = watch.nextOfKey;
      }
      if (watch.nextOfKey != null) {
        watch.nextOfKey.previousOfKey = watch.previousOfKey;
      }
      if (watch.key.first == null) {
        keys.remove(watch.key);
      }
    }
    watcher.first = null;
    watcher.bytes = 0;
    watcher.keys = 0;
  }
}
