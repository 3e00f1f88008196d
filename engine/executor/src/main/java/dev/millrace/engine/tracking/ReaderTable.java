package dev.millrace.engine.tracking;

import dev.millrace.engine.memory.KeyHashing;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.SlabAllocator;
import dev.millrace.engine.struct.Dict;
import java.util.random.RandomGenerator;

/**
 * Maps each tracked key to the clients that have read it since its last invalidation. The table is
 * off-heap and rehashes incrementally.
 *
 * <pre>
 * entry: 0 int key length   4 int client count   8 int client capacity   12 int unused
 *        16 long client IDs, ascending   then the key
 * </pre>
 *
 * <p>Owned by: executor thread.
 */
final class ReaderTable implements AutoCloseable {
  private static final int CLIENTS = 16;
  private static final int INITIAL_CAPACITY = 1;

  private final SlabAllocator memory;
  private final KeyHashing hashing;
  private final Dict dict;
  private long items;
  private long cursor;

  /**
   * Creates an empty table.
   *
   * @param hashing must produce the hashes passed to {@link #add} and {@link #take}
   */
  ReaderTable(SlabAllocator memory, KeyHashing hashing) {
    this.memory = memory;
    this.hashing = hashing;
    this.dict =
        new Dict(
            memory,
            new Dict.Keys() {
              @Override
              public boolean matches(long entry, long keyAddress, int keyLength) {
                return keyLength(entry) == keyLength
                    && Memory.equal(keyAddress(entry), keyAddress, keyLength);
              }

              @Override
              public long hash(long entry) {
                return hashOf(entry);
              }
            });
  }

  private long hashOf(long entry) {
    return hashing.hash(keyAddress(entry), keyLength(entry));
  }

  /** The number of tracked keys. */
  long keys() {
    return dict.size();
  }

  /** The number of (key, client) pairs. */
  long items() {
    return items;
  }

  /** Notes that a client has read a key. */
  void add(long key, int length, long hash, long client) {
    long entry = dict.find(key, length, hash);
    if (entry == 0) {
      entry = create(key, length, INITIAL_CAPACITY);
      dict.insert(entry, hash);
    }
    int count = clients(entry);
    int at = position(entry, client);
    if (at < count && client(entry, at) == client) {
      return;
    }
    if (count == capacity(entry)) {
      entry = enlarge(entry, hash);
    }
    long place = entry + CLIENTS + 8L * at;
    for (int i = count; i > at; i--) {
      Memory.putLong(entry + CLIENTS + 8L * i, client(entry, i - 1));
    }
    Memory.putLong(place, client);
    Memory.putInt(entry + 4, count + 1);
    items++;
  }

  /** The index of a client ID in an entry, or its insertion point. */
  private static int position(long entry, long client) {
    int low = 0;
    int high = clients(entry);
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (client(entry, middle) < client) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low;
  }

  /** Removes a key and returns its entry, which the caller must {@link #free}; 0 if absent. */
  long take(long key, int length, long hash) {
    long entry = dict.remove(key, length, hash);
    if (entry != 0) {
      items -= clients(entry);
    }
    return entry;
  }

  /** Removes and returns a random entry; 0 if the table is empty. */
  long takeAny(RandomGenerator random) {
    long entry = dict.randomEntry(random);
    if (entry != 0) {
      dict.removeEntry(entry, hashOf(entry));
      items -= clients(entry);
    }
    return entry;
  }

  void free(long entry) {
    memory.free(entry);
  }

  static long keyAddress(long entry) {
    return entry + CLIENTS + 8L * capacity(entry);
  }

  static int keyLength(long entry) {
    return Memory.getInt(entry);
  }

  static int clients(long entry) {
    return Memory.getInt(entry + 4);
  }

  static long client(long entry, int index) {
    return Memory.getLong(entry + CLIENTS + 8L * index);
  }

  private static int capacity(long entry) {
    return Memory.getInt(entry + 8);
  }

  private long create(long key, int length, int capacity) {
    long entry = memory.allocate(CLIENTS + 8L * capacity + length);
    Memory.putInt(entry, length);
    Memory.putInt(entry + 4, 0);
    Memory.putInt(entry + 8, capacity);
    Memory.putInt(entry + 12, 0);
    Memory.copy(key, entry + CLIENTS + 8L * capacity, length);
    return entry;
  }

  private long enlarge(long entry, long hash) {
    int count = clients(entry);
    long larger = create(keyAddress(entry), keyLength(entry), capacity(entry) * 2);
    Memory.copy(entry + CLIENTS, larger + CLIENTS, 8L * count);
    Memory.putInt(larger + 4, count);
    dict.replace(entry, larger, hash);
    memory.free(entry);
    return larger;
  }

  /** Clears up to {@code buckets} buckets; returns whether any keys remain. */
  boolean clearSome(int buckets) {
    for (int i = 0; i < buckets && dict.size() > 0; i++) {
      cursor =
          dict.scan(
              cursor,
              entry -> {
                dict.removeEntry(entry, hashOf(entry));
                items -= clients(entry);
                memory.free(entry);
              });
    }
    return dict.size() > 0;
  }

  @Override
  public void close() {
    while (clearSome(1)) {
      // Repeat until the table is empty.
    }
    dict.close();
  }
}
