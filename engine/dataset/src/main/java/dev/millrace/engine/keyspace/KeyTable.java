package dev.millrace.engine.keyspace;

import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.SlabAllocator;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A hash table of the keys that clients WATCH or block on, indexed by database and key name. Such a
 * key need not exist in the dataset, so the table keeps its own copy of each name. Lookups do not
 * allocate.
 *
 * <p>Owned by: executor thread.
 */
public final class KeyTable<K extends KeyTable.Key<K>> implements AutoCloseable {
  private static final int INITIAL_BUCKETS = 64;

  /** One key in the table. Subclasses add the clients that watch or block on the key. */
  public abstract static class Key<K extends Key<K>> {
    public final int database;
    public final long hash;

    /** The address of the name, valid until the key is removed. */
    public final long address;

    public final int length;
    @Nullable K next;

    /** Instances are created only through {@link KeyTable#findOrAdd}. */
    protected Key(int database, long hash, long address, int length) {
      this.database = database;
      this.hash = hash;
      this.address = address;
      this.length = length;
    }

    final boolean matches(int otherDatabase, long keyAddress, int keyLength, long otherHash) {
      return hash == otherHash
          && database == otherDatabase
          && length == keyLength
          && Memory.equal(address, keyAddress, keyLength);
    }
  }

  /** Creates key objects. */
  @FunctionalInterface
  public interface Factory<K> {
    /** Takes the same arguments as the {@link Key} constructor. */
    K create(int database, long hash, long address, int length);
  }

  private final SlabAllocator memory;
  private final Factory<K> factory;
  private @Nullable K[] buckets = buckets(INITIAL_BUCKETS);
  private int size;

  /** Creates an empty table. */
  public KeyTable(SlabAllocator memory, Factory<K> factory) {
    this.memory = memory;
    this.factory = factory;
  }

  @SuppressWarnings("unchecked") // the array only ever holds K
  private static <K extends Key<K>> @Nullable K[] buckets(int count) {
    return (@Nullable K[]) new @Nullable Key<?>[count];
  }

  public int size() {
    return size;
  }

  /** Looks up a key by database and name. Returns null if it is not in this table. */
  public @Nullable K find(int database, long keyAddress, int keyLength, long hash) {
    K key = buckets[bucketOf(hash)];
    while (key != null && !key.matches(database, keyAddress, keyLength, hash)) {
      key = key.next;
    }
    return key;
  }

  /** Returns the key with this name, adding it if absent. */
  public K findOrAdd(int database, long keyAddress, int keyLength, long hash) {
    K found = find(database, keyAddress, keyLength, hash);
    if (found != null) {
      return found;
    }
    if (size == buckets.length) {
      grow();
    }
    long address = memory.allocate(Math.max(1, keyLength));
    Memory.copy(keyAddress, address, keyLength);
    K key = factory.create(database, hash, address, keyLength);
    link(key);
    size++;
    return key;
  }

  /** Removes a key and frees its name. */
  @SuppressWarnings("ReferenceEquality") // key objects are unique, so compare by identity
  public void remove(K removed) {
    int bucket = bucketOf(removed.hash);
    K before = null;
    for (K key = buckets[bucket]; key != removed && key != null; key = key.next) {
      before = key;
    }
    if (before == null) {
      buckets[bucket] = removed.next;
    } else {
      before.next = removed.next;
    }
    size--;
    memory.free(removed.address);
  }

  /** Visits every key; the visitor must not change the table. */
  public void forEach(Consumer<K> visitor) {
    for (K bucket : buckets) {
      for (K key = bucket; key != null; key = key.next) {
        visitor.accept(key);
      }
    }
  }

  /** Removes all keys and frees their names; the table remains usable. */
  @Override
  public void close() {
    forEach(key -> memory.free(key.address));
    buckets = buckets(INITIAL_BUCKETS);
    size = 0;
  }

  private void grow() {
    @Nullable K[] old = buckets;
    buckets = buckets(old.length * 2);
    for (K bucket : old) {
      K key = bucket;
      while (key != null) {
        K next = key.next;
        link(key);
        key = next;
      }
    }
  }

  private void link(K key) {
    int bucket = bucketOf(key.hash);
    key.next = buckets[bucket];
    buckets[bucket] = key;
  }

  private int bucketOf(long hash) {
    return (int) (hash ^ (hash >>> 32)) & (buckets.length - 1);
  }
}
