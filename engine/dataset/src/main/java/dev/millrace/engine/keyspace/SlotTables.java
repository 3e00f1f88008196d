package dev.millrace.engine.keyspace;

import dev.millrace.engine.memory.BlockMover;
import dev.millrace.engine.memory.SlabAllocator;
import dev.millrace.engine.memory.SlotHashing;
import dev.millrace.engine.struct.Dict;
import dev.millrace.engine.struct.DictWalks;
import dev.millrace.engine.struct.EntryVisitor;
import dev.millrace.engine.struct.PackedTable;
import dev.millrace.engine.struct.Relocation;
import dev.millrace.engine.struct.Walk;
import java.util.BitSet;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The tables of a database that knows its hash slots. The entries of a slot are a dict of their
 * own, made with the first of them and kept until the database is flushed; the table that all
 * entries share elsewhere stays empty. What expires is in one table for all slots.
 *
 * <p>With this many dicts what tells where they are is in no cache when it is wanted, so it is kept
 * small. A key is looked up by one word for its slot; only when an entry comes or goes is the
 * slot's dict taken up, by the one object there is, from a cache line off-heap.
 *
 * <p>Owned by: executor thread.
 */
final class SlotTables extends EntryTables {
  private static final int SAMPLE_TRIES = 100;
  private static final int STATE_SHIFT = 6;
  private static final long STATES_BYTES = (long) SlotHashing.SLOTS << STATE_SHIFT;

  private final SlabAllocator memory;
  private final EntryKeys keys;
  private final DictWalks walks = new DictWalks();

  /** The slot's dict that was taken up last. */
  private final Dict dict;

  /** What {@link Dict#store} writes, for each slot in turn; zeros for one without a dict. */
  private long states;

  private SlotCounts counts = new SlotCounts();

  /** Each slot's {@link Dict#packed}; 0 where it has no dict, or one that is growing. */
  private long[] packed = new long[SlotHashing.SLOTS];

  /** Slots whose dicts were growing or shrinking when they last changed. */
  private BitSet rehashing = new BitSet(SlotHashing.SLOTS);

  /** How many entries a slot's dict has room for from the beginning. */
  private long reserved;

  /** Slots with copies of another master's keys. */
  private BitSet copies = new BitSet();

  private @Nullable SlotWalk walk;

  /** Keeps the loads of {@link #touch} from being optimized away. */
  private long touched;

  private SlotTables(EntryStore store, EntryKeys keys) {
    super(store, keys);
    this.memory = store.memory();
    this.keys = keys;
    this.dict = Dict.unbound(memory, keys, walks);
    this.states = memory.allocateTable(STATES_BYTES);
  }

  /**
   * Empty tables. Declared as what they are one kind of, because the verifier loads a class that it
   * has to compare with another, and outside cluster mode this one must not be loaded.
   */
  static EntryTables create(EntryStore store, EntryKeys keys) {
    return new SlotTables(store, keys);
  }

  SlotCounts counts() {
    return counts;
  }

  /** Where the dict of a slot is kept. */
  static long state(long states, int slot) {
    return states + ((long) slot << STATE_SHIFT);
  }

  private long stateOf(long hash) {
    return state(states, SlotHashing.slotOf(hash));
  }

  @Override
  long size() {
    return counts.all();
  }

  @Override
  long find(long keyAddress, int keyLength, long hash) {
    long table = packed[SlotHashing.slotOf(hash)];
    if (table != 0) {
      return PackedTable.find(table, keys, keyAddress, keyLength, hash);
    }
    // The dict is not taken up: this may be asked by whoever visits entries of another slot.
    long state = stateOf(hash);
    return Dict.isStored(state) ? Dict.findStored(state, keys, keyAddress, keyLength, hash) : 0;
  }

  @Override
  void touch(long hash) {
    long table = packed[SlotHashing.slotOf(hash)];
    if (table != 0) {
      touched = PackedTable.touch(table, hash);
    }
  }

  @Override
  long likely(long hash) {
    long table = packed[SlotHashing.slotOf(hash)];
    return table == 0 ? 0 : PackedTable.likely(table, hash);
  }

  @Override
  boolean holds(long entry, long hash, boolean expiringOnly) {
    if (expiringOnly) {
      return super.holds(entry, hash, true);
    }
    long state = stateOf(hash);
    return Dict.isStored(state) && takeUp(state).contains(entry, hash);
  }

  private Dict takeUp(long state) {
    dict.load(state);
    return dict;
  }

  /** Takes up the dict of a slot that is about to change. */
  private Dict changing(long hash) {
    if (walk != null) {
      walk.begin(SlotHashing.slotOf(hash));
    }
    return takeUp(stateOf(hash));
  }

  /** Puts the dict back that has so many entries more. */
  private void changed(long hash, int more) {
    int slot = SlotHashing.slotOf(hash);
    dict.store(state(states, slot));
    counts.add(slot, more);
    packed[slot] = dict.packed();
    if (dict.isRehashing()) {
      rehashing.set(slot);
    }
  }

  @Override
  void aboutToChange(long hash) {
    if (walk != null) {
      changing(hash).aboutToChange(hash);
    }
  }

  @Override
  void insertEntry(long entry, long hash) {
    long state = stateOf(hash);
    if (!Dict.isStored(state)) {
      dict.create();
      dict.reserve(reserved);
      dict.store(state);
    }
    changing(hash).insert(entry, hash);
    changed(hash, 1);
  }

  @Override
  boolean removeEntry(long entry, long hash) {
    boolean removed = changing(hash).removeEntry(entry, hash);
    changed(hash, removed ? -1 : 0);
    return removed;
  }

  @Override
  void replaceEntry(long old, long entry, long hash) {
    changing(hash).replace(old, entry, hash);
  }

  void copies(BitSet slots) {
    copies = slots;
  }

  @Override
  boolean isCopy(long entry) {
    return !copies.isEmpty() && copies.get(SlotHashing.slotOf(keys.hash(entry)));
  }

  @Override
  long shown() {
    return counts.all() - copies.stream().mapToLong(counts::of).sum();
  }

  /** The lowest bits of the cursor are the slot, those above the cursor in the slot's dict. */
  @Override
  long scan(long cursor, EntryVisitor visitor) {
    int slot = (int) cursor & SlotHashing.SLOTS - 1;
    if (!copies.get(slot)) {
      long next = scan(slot, cursor >>> SlotHashing.SLOT_BITS, visitor);
      if (next != 0) {
        return next << SlotHashing.SLOT_BITS | slot;
      }
    }
    int nextSlot = counts.withKeys(slot + 1);
    while (copies.get(nextSlot)) {
      nextSlot = counts.withKeys(nextSlot + 1);
    }
    return nextSlot == SlotHashing.SLOTS ? 0 : nextSlot;
  }

  @Override
  void forEach(EntryVisitor visitor) {
    for (int slot = counts.withKeys(0);
        slot < SlotHashing.SLOTS;
        slot = counts.withKeys(slot + 1)) {
      if (!copies.get(slot)) {
        takeUp(state(states, slot)).forEach(visitor);
      }
    }
  }

  /** Visits the entries of one slot under a cursor, as {@link Dict#scan} does. */
  long scan(int slot, long cursor, EntryVisitor visitor) {
    return counts.of(slot) == 0 ? 0 : takeUp(state(states, slot)).scan(cursor, visitor);
  }

  @Override
  Walk startWalk(EntryVisitor emit) {
    SlotWalk started = new SlotWalk(walks, states, emit, this::walkEnded);
    walk = started;
    return started;
  }

  private void walkEnded(SlotWalk ended) {
    if (walk == ended) {
      walk = null;
    }
  }

  /** Where most are copies, none may be found. */
  @Override
  long sample(boolean expiringOnly, RandomGenerator random) {
    for (int tries = 0; tries < SAMPLE_TRIES; tries++) {
      long entry = any(expiringOnly, random);
      if (entry == 0 || !isCopy(entry)) {
        return entry;
      }
    }
    return 0;
  }

  private long any(boolean expiringOnly, RandomGenerator random) {
    if (expiringOnly || counts.all() == 0) {
      return super.sample(expiringOnly, random);
    }
    int slot = counts.slotOfKey(random.nextLong(counts.all()));
    return takeUp(state(states, slot)).randomEntry(random);
  }

  /** Which slots the entries will be in is not known; no slot in use has fewer on the average. */
  @Override
  void reserve(long all, long withExpiry) {
    super.reserve(0, withExpiry);
    reserved = all / SlotHashing.SLOTS;
  }

  @Override
  boolean rehashStep(int buckets) {
    boolean more = super.rehashStep(buckets);
    int slot = rehashing.nextSetBit(0);
    if (slot >= 0) {
      long state = state(states, slot);
      if (!takeUp(state).rehashStep(buckets)) {
        rehashing.clear(slot);
        packed[slot] = dict.packed();
      }
      dict.store(state);
    }
    return more || !rehashing.isEmpty();
  }

  /** The position is composed as the cursor of {@link #scan(long, EntryVisitor)} is. */
  @Override
  long compactEntries(long position, BlockMover mover, Relocation relocation) {
    int slot = (int) position & SlotHashing.SLOTS - 1;
    long state = state(states, slot);
    if (Dict.isStored(state)) {
      long next = takeUp(state).compact(position >>> SlotHashing.SLOT_BITS, mover, relocation);
      dict.store(state);
      packed[slot] = dict.packed();
      if (next != 0) {
        return next << SlotHashing.SLOT_BITS | slot;
      }
    }
    // The inherited table is one empty bucket, but it too would keep a slab in use.
    return slot + 1 < SlotHashing.SLOTS ? slot + 1 : super.compactEntries(0, mover, relocation);
  }

  @Override
  long entriesBytes() {
    long bytes = super.entriesBytes() + SlabAllocator.accountedBytes(STATES_BYTES);
    for (int slot = 0; slot < SlotHashing.SLOTS; slot++) {
      long state = state(states, slot);
      bytes += Dict.isStored(state) ? takeUp(state).memoryBytes() : 0;
    }
    return bytes;
  }

  @Override
  void clear(LazyFree lazyFree) {
    super.clear(lazyFree);
    lazyFree.take(new FlushedSlots(memory, walks, states, walk), size());
    states = memory.allocateTable(STATES_BYTES);
    counts = new SlotCounts();
    packed = new long[SlotHashing.SLOTS];
    rehashing.clear();
    reserved = 0;
    walk = null;
  }

  @Override
  void exchange(EntryTables with) {
    super.exchange(with);
    SlotTables other = (SlotTables) with;
    long otherStates = other.states;
    SlotCounts otherCounts = other.counts;
    long[] otherPacked = other.packed;
    BitSet otherRehashing = other.rehashing;
    other.states = states;
    other.counts = counts;
    other.packed = packed;
    other.rehashing = rehashing;
    states = otherStates;
    counts = otherCounts;
    packed = otherPacked;
    rehashing = otherRehashing;
  }

  @Override
  public void close() {
    super.close();
    memory.free(states);
  }

  @Override
  public String toString() {
    return "SlotTables{size=" + size() + ", touched=" + touched + "}";
  }
}
