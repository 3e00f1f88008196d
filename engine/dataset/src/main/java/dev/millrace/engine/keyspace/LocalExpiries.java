package dev.millrace.engine.keyspace;

import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.Region;
import java.util.ArrayList;
import java.util.List;

/**
 * The keys that a replica expires itself, because its own clients have set their TTLs. An RDB does
 * not tell them from the master's keys, so this copy carries them across a reload.
 */
public final class LocalExpiries {
  private record Key(Database database, byte[] name, long expireAt) {}

  private final Keyspace keyspace;
  private final List<Key> keys = new ArrayList<>();

  /** Copies the names of those keys. */
  public LocalExpiries(Keyspace keyspace) {
    this.keyspace = keyspace;
    for (int i = 0; i < keyspace.databases(); i++) {
      Database database = keyspace.database(i);
      database.tables().locallyExpiring().forEach(entry -> add(database, entry));
    }
  }

  private void add(Database database, long entry) {
    byte[] name = Memory.bytes(Entry.keyAddress(entry), Entry.keyLength(entry));
    keys.add(new Key(database, name, Entry.expireAt(entry)));
  }

  /** Makes the replica expire each key again that still has the same expiry. */
  public void restore() {
    int longest = keys.stream().mapToInt(key -> key.name.length).max().orElse(0);
    try (Region name = new Region(longest + 1L)) {
      for (Key key : keys) {
        Memory.put(name.address(), key.name, 0, key.name.length);
        long hash = keyspace.hash(name.address(), key.name.length);
        long entry = key.database.tables().find(name.address(), key.name.length, hash);
        if (entry != 0 && Entry.expireAt(entry) == key.expireAt) {
          key.database.tables().addLocalExpiry(entry, hash);
        }
      }
    }
  }
}
