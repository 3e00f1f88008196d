package dev.millrace.engine.struct;

import dev.millrace.engine.memory.BlockMover;
import dev.millrace.engine.memory.KeyHashing;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.SlabAllocator;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * An off-heap hash table of entry addresses; the caller defines the entry layout. A {@link Bucket}
 * is one cache line with seven addresses. Each address is stored with a fingerprint, which is 16
 * bits of the key's hash. A lookup thus nearly always reads just that cache line and the matching
 * entry.
 *
 * <p>The table is resized by powers of two with incremental rehashing. Each insertion or removal
 * moves one or a few buckets from the current table to the next table. Buckets move in index order,
 * so a lookup can tell from the bucket index which of the two tables to search. {@link #scan} uses
 * a reverse-binary cursor like Redis, so an entry that is present for the whole scan is visited at
 * least once despite resizing.
 *
 * <p>Hashes come from {@link Memory#hash} or a {@link KeyHashing}. Entry addresses are below 2^48
 * and at least 8 bytes apart.
 *
 * <p>Owned by: executor thread.
 */
public final class Dict extends DictTables implements AutoCloseable {
  /** Key comparison and hashing for the caller's entry layout. */
  public interface Keys {
    /** Whether the entry has the given key. */
    boolean matches(long entry, long keyAddress, int keyLength);

    /** The hash of the entry's key. */
    long hash(long entry);
  }

  /** Size of the off-heap state block that {@link #store} writes. */
  public static final int STATE_BYTES = 48;

  private int version;

  /**
   * The registry in which {@link #load} finds a dict's running snapshot. Null unless this object
   * was created by {@link #unbound}.
   */
  private final @Nullable DictWalks walks;

  // Reused by load(), so that switching between dicts does not allocate.
  private DictTable first = new DictTable();
  private DictTable second = new DictTable();

  /** Keeps the loads of {@link #touch} from being optimized away. */
  private long touched;

  /** Creates an empty dict with one bucket. */
  public Dict(SlabAllocator memory, Keys keys) {
    super(memory, keys);
    walks = null;
    create();
  }

  private Dict(SlabAllocator memory, Keys keys, DictWalks walks) {
    super(memory, keys);
    this.walks = walks;
  }

  /**
   * Creates a flyweight: an object that has no table of its own. Call {@link #load} to point it at
   * any dict that {@link #store} has saved off-heap. Many small dicts can thus share one Java
   * object.
   *
   * @param walks the registry of running snapshots; all flyweights that load the same dicts must
   *     share it
   */
  public static Dict unbound(SlabAllocator memory, Keys keys, DictWalks walks) {
    return new Dict(memory, keys, walks);
  }

  /** Number of entries. */
  public long size() {
    return size;
  }

  /**
   * Finds a key.
   *
   * @return its entry, or 0
   */
  public long find(long keyAddress, int keyLength, long hash) {
    long slot = findSlot(keyAddress, keyLength, hash);
    return slot == 0 ? 0 : Memory.getLong(slot) & Bucket.ADDRESS_MASK;
  }

  private long findSlot(long keyAddress, int keyLength, long hash) {
    DictTable table = tableOf(hash);
    return Bucket.slotOfKey(
        table.bucket(hash), table.fingerprint(hash), keys, keyAddress, keyLength);
  }

  /** Adds an entry. Its key must be absent: that is not checked. */
  public void insert(long entry, long hash) {
    requireEntry(entry);
    if (visits == 0) {
      if (next != current) {
        rehash(1);
      } else if (size >= growAbove - (growAbove >>> PREFAULT_MARGIN_LOG2)) {
        maybeGrow();
      }
    }
    DictTable table = tableOf(hash);
    long head = table.bucket(hash);
    if (walk != null) {
      walk.before(head, table.fingerprint(hash));
    }
    childBuckets += Bucket.add(memory, head, table.fingerprint(hash) | entry) ? 1 : 0;
    size++;
  }

  /**
   * Removes a key.
   *
   * @return its entry, which the caller must free, or 0
   */
  public long remove(long keyAddress, int keyLength, long hash) {
    long slot = findSlot(keyAddress, keyLength, hash);
    if (slot == 0) {
      return 0;
    }
    long entry = Memory.getLong(slot) & Bucket.ADDRESS_MASK;
    removeSlot(slot, hash);
    return entry;
  }

  /**
   * Removes an entry by address, without reading keys. The entry must not be freed yet, because a
   * running snapshot may still read it.
   */
  public boolean removeEntry(long entry, long hash) {
    long slot = Bucket.slotOfEntry(tableOf(hash).bucket(hash), entry);
    if (slot == 0) {
      return false;
    }
    removeSlot(slot, hash);
    return true;
  }

  /** Looks up an entry by address, without reading keys. */
  public boolean contains(long entry, long hash) {
    return Bucket.slotOfEntry(tableOf(hash).bucket(hash), entry) != 0;
  }

  private void removeSlot(long slot, long hash) {
    long head = tableOf(hash).bucket(hash);
    if (walk != null) {
      walk.before(head, tableOf(hash).fingerprint(hash));
    }
    size--;
    if (visits > 0) {
      Memory.putLong(slot, 0);
      removedWhileVisiting = true;
      return;
    }
    Memory.putLong(slot, 0);
    childBuckets -= Bucket.compact(memory, head);
    afterRemoval();
  }

  /**
   * Replaces an entry's address. While a snapshot is running, call {@link #aboutToChange} before
   * freeing or moving the old entry, because the snapshot may still need that entry.
   */
  public void replace(long oldEntry, long newEntry, long hash) {
    requireEntry(newEntry);
    DictTable table = tableOf(hash);
    long head = table.bucket(hash);
    long slot = Bucket.slotOfEntry(head, oldEntry);
    if (slot == 0) {
      throw new IllegalStateException("the entry to replace is not in the dict");
    }
    if (walk != null) {
      walk.before(head, table.fingerprint(hash));
    }
    Memory.putLong(slot, table.fingerprint(hash) | newEntry);
  }

  /**
   * Updates the address of an entry that was moved unchanged. Does not read the old address, and
   * does not affect a running snapshot.
   *
   * @return whether the entry is in this dict
   */
  public boolean moved(long oldEntry, long newEntry, long hash) {
    DictTable table = tableOf(hash);
    long slot = Bucket.slotOfEntry(table.bucket(hash), oldEntry);
    if (slot != 0) {
      Memory.putLong(slot, table.fingerprint(hash) | newEntry);
    }
    return slot != 0;
  }

  /**
   * Runs one defragmentation step, which may move one bucket's entries and child buckets in memory.
   * The first step may also move the tables. Entries stay in their buckets, so scans and snapshots
   * are unaffected.
   *
   * <p>Buckets are visited in index order, which is faster than the reverse-binary order of a scan.
   * In return, a pass may miss entries while the table shrinks.
   *
   * @param index 0 to begin, then the previous result
   * @return the next index, 0 at the end
   */
  public long compact(long index, BlockMover mover, Relocation entries) {
    if (index == 0) {
      current.set(mover.compact(current.base), current.log2);
      if (next != current) {
        next.set(mover.compact(next.base), next.log2);
      }
    }
    if (index >= moved) {
      compactBucket(current, index, mover, entries);
    }
    if (next != current) {
      compactBucket(next, index, mover, entries);
    }
    return index < Math.max(current.mask, next.mask) ? index + 1 : 0;
  }

  private void compactBucket(DictTable table, long index, BlockMover mover, Relocation entries) {
    if (index < table.mask && entries.movesEntries()) {
      touched = Bucket.touchEntries(table.bucketAt(index + 1));
    }
    if (index <= table.mask) {
      Bucket.relocate(table.bucketAt(index), mover, entries);
    }
  }

  /**
   * Runs one rehash or shrink step on an idle dict. Repeated calls leave a single right-sized
   * table. Does nothing while a snapshot is running, because each moved bucket would have to be
   * written to the snapshot first.
   *
   * @return whether more steps are needed
   */
  public boolean fitStep(int buckets) {
    if (walk != null) {
      return false;
    }
    if (!rehashStep(buckets) && size < shrinkBelow) {
      shrink();
    }
    return isRehashing();
  }

  /**
   * Call before an entry with this hash is changed in place, moved or freed, so that a running
   * snapshot gets the old content.
   */
  public void aboutToChange(long hash) {
    if (walk != null) {
      DictTable table = tableOf(hash);
      walk.before(table.bucket(hash), table.fingerprint(hash));
    }
  }

  /** Prefetches the bucket that {@link #find} will read for this hash. */
  public void touch(long hash) {
    touched = tableOf(hash).touch(hash);
  }

  /**
   * Returns the entry that {@link #find} will most likely compare first, or 0. Reads only the
   * bucket's fingerprints, not the entries.
   */
  public long likely(long hash) {
    DictTable table = tableOf(hash);
    return Bucket.likely(table.bucket(hash), table.fingerprint(hash));
  }

  /** Whether the state block holds a dict saved by {@link #store}; a zeroed block does not. */
  public static boolean isStored(long state) {
    return Memory.getLong(state) != 0;
  }

  /** Like {@link #find}, on a dict saved by {@link #store}, without loading it. */
  public static long findStored(long state, Keys keys, long keyAddress, int keyLength, long hash) {
    long slot = DictState.slotOfKey(state, keys, keyAddress, keyLength, hash);
    return slot == 0 ? 0 : Memory.getLong(slot) & Bucket.ADDRESS_MASK;
  }

  /**
   * Prefetches the bucket for a hash, like {@link #touch}, in a dict saved by {@link #store}.
   *
   * @return a value that the caller must consume, so that the memory read is not optimized away
   */
  public static long touchStored(long state, long hash) {
    return Memory.getLong(DictState.bucket(state, hash));
  }

  /** Prefetches the first byte of the {@link #likely} entry in a dict saved by {@link #store}. */
  public static int touchEntryStored(long state, long hash) {
    long entry = DictState.likely(state, hash);
    return entry == 0 ? 0 : Memory.getByte(entry);
  }

  /** The address of the bucket for a hash, in a dict saved by {@link #store}. */
  public static long bucketStored(long state, long hash) {
    return DictState.bucket(state, hash);
  }

  /** Like {@link #likely}, in a dict saved by {@link #store}. */
  public static long likelyStored(long state, long hash) {
    return DictState.likely(state, hash);
  }

  /**
   * Visits the entries at a cursor, starting from 0. The visitor may insert and remove entries,
   * because resizing and chain compaction are suspended during the visit.
   *
   * @return the next cursor, or 0 when the scan is complete
   */
  public long scan(long cursor, EntryVisitor visitor) {
    visits++;
    try {
      return scanBuckets(cursor, visitor);
    } finally {
      visits--;
    }
  }

  /** Visits every entry, in no particular order. As in a scan, the visitor may modify the dict. */
  public void forEach(EntryVisitor visitor) {
    visits++;
    try {
      for (long i = moved; i <= current.mask; i++) {
        visit(current.bucketAt(i), visitor);
      }
      if (next != current) {
        for (long i = 0; i <= next.mask; i++) {
          visit(next.bucketAt(i), visitor);
        }
      }
    } finally {
      visits--;
    }
  }

  /**
   * Returns a random entry, or 0 if the dict is empty. The distribution is uniform, except in the
   * rare chains of more than twelve entries.
   */
  public long randomEntry(RandomGenerator random) {
    return size == 0 ? 0 : DictSample.one(this, random);
  }

  /**
   * Adds the entries of consecutive buckets to a sample, from a random one on. Every entry is
   * equally likely. They are {@code wanted} on average, or fewer from a small or sparse table.
   */
  public void sample(RandomGenerator random, int wanted, EntrySample into) {
    if (size > 0) {
      DictSample.some(this, size, random, wanted, into);
    }
  }

  /**
   * Returns the table's address and size packed into a long for {@link PackedTable}, or 0 during a
   * rehash. Valid until the next insertion, removal or {@link #rehashStep}.
   */
  public long packed() {
    return next == current ? PackedTable.of(current) : 0;
  }

  public boolean isRehashing() {
    return next != current;
  }

  /**
   * Advances a rehash, if one is in progress.
   *
   * @return whether the rehash needs more steps
   */
  public boolean rehashStep(int buckets) {
    if (next != current && visits == 0) {
      rehash(buckets);
    }
    return next != current;
  }

  /** Presizes the table for {@code entries}, so that filling it needs no rehash. */
  public void reserve(long entries) {
    int log2 = 64 - Long.numberOfLeadingZeros(Math.max(0, entries - 1) / GROW_LOAD);
    if (next == current && visits == 0 && log2 > current.log2) {
      grow(log2);
    }
  }

  /** Bytes of the tables and chains, as the allocator accounts for them; entries not included. */
  public long memoryBytes() {
    return current.accountedBytes()
        + (next == current ? 0 : next.accountedBytes())
        + childBuckets * Bucket.BYTES;
  }

  /**
   * Starts a point-in-time snapshot, which passes every current entry to the visitor exactly once.
   * Call {@link Walk#advance} to make progress. The visitor must not use the dict.
   *
   * <p>If an entry is about to change before the snapshot has reached it, the entry is visited
   * immediately. That can happen in {@link #insert}, {@link #remove}, {@link #replace} and {@link
   * #aboutToChange}.
   *
   * @throws IllegalStateException if a snapshot is already running
   */
  public Walk startWalk(EntryVisitor emit) {
    if (walk != null) {
      throw new IllegalStateException("a walk is on already");
    }
    version++;
    walk = new DictWalk(this, version, emit, ended -> {});
    return walk;
  }

  /**
   * Empties the dict in constant time. The returned object takes over the entries and any running
   * snapshot, and frees the entries incrementally.
   */
  public DictClear detach() {
    if (visits > 0) {
      throw new IllegalStateException("a visitor cannot empty the dict");
    }
    DictTable empty = new DictTable();
    empty.allocate(memory, 0);
    DictClear clear = new DictClear(memory, current, next, moved, walk);
    first = new DictTable();
    second = new DictTable();
    current = empty;
    next = empty;
    moved = 0;
    size = 0;
    childBuckets = 0;
    walk = null;
    setThresholds();
    return clear;
  }

  /**
   * Swaps contents with another dict. The caller must also swap the contents of their allocators.
   * No snapshot or scan may be running on either dict, and the other dict must never have had a
   * snapshot ({@link #startWalk}).
   */
  public void exchange(Dict other) {
    if (visits > 0 || other.visits > 0 || walk != null || other.walk != null || other.version > 0) {
      throw new IllegalStateException("a dict in use cannot be exchanged");
    }
    DictTable otherCurrent = other.current;
    DictTable otherNext = other.next;
    long otherMoved = other.moved;
    long otherSize = other.size;
    long otherChildBuckets = other.childBuckets;
    other.current = current;
    other.next = next;
    other.moved = moved;
    other.size = size;
    other.childBuckets = childBuckets;
    current = otherCurrent;
    next = otherNext;
    moved = otherMoved;
    size = otherSize;
    childBuckets = otherChildBuckets;
    setThresholds();
    other.setThresholds();
  }

  /**
   * Saves this dict's state to an off-heap block of {@link #STATE_BYTES}. To use the dict again,
   * call {@link #load} on any object that {@link #unbound} created with the same allocator, {@link
   * Keys} and {@link DictWalks}.
   *
   * <p>A dict created with the public constructor cannot be saved while its snapshot (walk) is
   * running.
   *
   * <p>In the block's layout, each field is preceded by its byte offset:
   *
   * <pre>
   * 0 long table   8 long next table or 0   16 long moved   24 long size   32 long child buckets
   * 40 byte log2   42 short low half of the active walk's version, or 0
   * 44 byte log2 of the next table   46 short high half
   * </pre>
   */
  public void store(long state) {
    int walkVersion = 0;
    if (walk != null) {
      if (walks == null) {
        throw new IllegalStateException("a dict under a walk cannot be put away");
      }
      walks.updateTables(walk, this);
      walkVersion = walk.version();
    }
    Memory.putLong(state, current.base);
    Memory.putLong(state + 8, next == current ? 0 : next.base);
    Memory.putLong(state + 16, moved);
    Memory.putLong(state + 24, size);
    Memory.putLong(state + 32, childBuckets);
    DictState.putLog2(state, current.log2, next.log2);
    DictState.putWalk(state, walkVersion);
  }

  /** Binds this object to a dict saved by {@link #store}, leaving the previous dict untouched. */
  public void load(long state) {
    if (walks == null) {
      throw new IllegalStateException("this dict has a table of its own");
    }
    walk = walks.isEmpty() ? null : walks.find(DictState.walk(state));
    current = first;
    next = DictState.tables(state, current, second);
    moved = Memory.getLong(state + 16);
    size = Memory.getLong(state + 24);
    childBuckets = Memory.getLong(state + 32);
    setThresholds();
  }

  /**
   * Allocates a new empty dict and points this object at it. This object forgets its previous dict,
   * so save that one with {@link #store} first.
   */
  public void create() {
    current = new DictTable();
    current.allocate(memory, 0);
    next = current;
    moved = 0;
    size = 0;
    childBuckets = 0;
    walk = null;
    setThresholds();
  }

  /** Frees tables and chains, not the entries. The dict can be used again after {@link #create}. */
  @Override
  public void close() {
    if (current.base == 0) {
      return;
    }
    if (walk != null) {
      walk.cancel();
    }
    if (childBuckets > 0) {
      current.freeAllChildren(memory, moved);
      if (next != current) {
        next.freeAllChildren(memory, 0);
      }
    }
    if (next != current) {
      next.free(memory);
    }
    current.free(memory);
    next = current;
    size = 0;
    moved = 0;
    childBuckets = 0;
  }

  private static void requireEntry(long entry) {
    if (entry == 0 || (entry & ~Bucket.ADDRESS_MASK) != 0) {
      throw new IllegalArgumentException("not the address of an entry: " + entry);
    }
  }

  @Override
  public String toString() {
    return "Dict{size=" + size + ", log2=" + current.log2 + ", touched=" + touched + "}";
  }
}
