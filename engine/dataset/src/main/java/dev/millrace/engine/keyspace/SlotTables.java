package dev.millrace.engine.keyspace;

import dev.millrace.engine.memory.BlockMover;
import dev.millrace.engine.memory.SlabAllocator;
import dev.millrace.engine.memory.SlotHashing;
import dev.millrace.engine.struct.Dict;
import dev.millrace.engine.struct.DictWalks;
import dev.millrace.engine.struct.EntrySample;
import dev.millrace.engine.struct.EntryVisitor;
import dev.millrace.engine.struct.PackedTable;
import dev.millrace.engine.struct.Relocation;
import dev.millrace.engine.struct.Walk;
import java.util.BitSet;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The tables of a database in cluster mode. Each hash slot has its own dict, created on first
 * insert and kept until a flush. These dicts replace the superclass's main table, which stays
 * empty. All slots share one expiry table.
 *
 * <p>There is only one {@link Dict} object. Each slot stores its dict's fields off-heap, in one
 * cache line. An insert or removal first loads those fields into the shared object.
 *
 * <p>Lookups avoid that step, because 16,384 cache lines would not stay in the CPU cache. They use
 * a compact array instead: one long per slot, with the address and size of the slot's table.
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

  /**
   * The one {@link Dict} object that all hash slots share, bound to the most recently loaded slot.
   */
  private final Dict dict;

  /**
   * The address of an off-heap array that holds the state of each hash slot's dict ({@link
   * Dict#store}). The state is all zeros if the slot has no dict.
   */
  private long states;

  private SlotCounts counts = new SlotCounts();

  /**
   * The table address and size of each hash slot's dict, packed into one long ({@link
   * Dict#packed}). The value is 0 if the dict does not exist or is being rehashed.
   */
  private long[] packed = new long[SlotHashing.SLOTS];

  /** The hash slots whose dicts may still have a rehash in progress. */
  private BitSet rehashing = new BitSet(SlotHashing.SLOTS);

  /** The initial capacity of a slot's dict. */
  private long reserved;

  /** The memory used by all slots' dicts. A running total, because every INFO asks for it. */
  private long dictBytes;

  /** The hash slots whose keys are only hidden copies of another cluster master's keys. */
  private BitSet copies = new BitSet();

  private @Nullable SlotWalk walk;

  /**
   * {@link #touch} prefetches a bucket by reading it. The result is stored here, so that the JIT
   * compiler cannot remove the read.
   */
  private long touched;

  private SlotTables(EntryStore store, EntryKeys keys) {
    super(store, keys);
    this.memory = store.memory();
    this.keys = keys;
    this.dict = Dict.unbound(memory, keys, walks);
    this.states = memory.allocateTable(STATES_BYTES);
  }

  /**
   * Creates empty tables.
   *
   * <p>Do not narrow the return type to SlotTables. The bytecode verifier would then load this
   * class even outside cluster mode. Once this subclass is loaded, the methods of {@link
   * EntryTables} are harder for the JIT compiler to inline.
   */
  static EntryTables create(EntryStore store, EntryKeys keys) {
    return new SlotTables(store, keys);
  }

  SlotCounts counts() {
    return counts;
  }

  /**
   * Returns the off-heap address at which the fields of this hash slot's {@link Dict} are stored.
   */
  static long state(long states, int slot) {
    return states + ((long) slot << STATE_SHIFT);
  }

  private long stateOf(long hash) {
    return state(states, SlotHashing.slotOf(hash));
  }

  @Override
  long size() {
    return counts.total();
  }

  @Override
  long find(long keyAddress, int keyLength, long hash) {
    long table = packed[SlotHashing.slotOf(hash)];
    if (table != 0) {
      return PackedTable.find(table, keys, keyAddress, keyLength, hash);
    }
    // Search the dict without calling loadDict(). All hash slots share one Dict object, and the
    // caller may be in the middle of scanning another slot with it.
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
    return Dict.isStored(state) && loadDict(state).contains(entry, hash);
  }

  private Dict loadDict(long state) {
    dict.load(state);
    return dict;
  }

  private void storeDict(long state, long bytesBefore) {
    dict.store(state);
    dictBytes += dict.memoryBytes() - bytesBefore;
  }

  /**
   * Returns the dict of the key's hash slot, ready to be modified. If a snapshot is running, it is
   * notified first.
   */
  private Dict loadForChange(long hash) {
    if (walk != null) {
      walk.begin(SlotHashing.slotOf(hash));
    }
    return loadDict(stateOf(hash));
  }

  /**
   * Saves the state of a hash slot's dict after a change.
   *
   * @param more the change in the slot's key count: 1, 0 or -1
   */
  private void storeAfterChange(long hash, long bytesBefore, int more) {
    int slot = SlotHashing.slotOf(hash);
    storeDict(state(states, slot), bytesBefore);
    counts.add(slot, more);
    packed[slot] = dict.packed();
    if (dict.isRehashing()) {
      rehashing.set(slot);
    }
  }

  @Override
  void preserve(long hash) {
    if (walk != null) {
      loadForChange(hash).aboutToChange(hash);
    }
  }

  @Override
  void insertEntry(long entry, long hash) {
    long state = stateOf(hash);
    if (!Dict.isStored(state)) {
      dict.create();
      dict.reserve(reserved);
      storeDict(state, 0);
    }
    long bytesBefore = loadForChange(hash).memoryBytes();
    dict.insert(entry, hash);
    storeAfterChange(hash, bytesBefore, 1);
  }

  @Override
  boolean removeEntry(long entry, long hash) {
    long bytesBefore = loadForChange(hash).memoryBytes();
    boolean removed = dict.removeEntry(entry, hash);
    storeAfterChange(hash, bytesBefore, removed ? -1 : 0);
    return removed;
  }

  @Override
  void replaceEntry(long old, long entry, long hash) {
    loadForChange(hash).replace(old, entry, hash);
  }

  void copies(BitSet slots) {
    copies = slots;
  }

  @Override
  boolean isCopy(long entry) {
    return !copies.isEmpty() && copies.get(SlotHashing.slotOf(keys.hash(entry)));
  }

  @Override
  long visibleSize() {
    return counts.total() - copies.stream().mapToLong(counts::of).sum();
  }

  /**
   * Runs one SCAN step. The cursor's low bits are the hash slot, and its high bits are the cursor
   * within that slot's dict.
   */
  @Override
  long scan(long cursor, EntryVisitor visitor) {
    int slot = (int) cursor & SlotHashing.SLOTS - 1;
    if (!copies.get(slot)) {
      long next = scan(slot, cursor >>> SlotHashing.SLOT_BITS, visitor);
      if (next != 0) {
        return next << SlotHashing.SLOT_BITS | slot;
      }
    }
    int nextSlot = counts.nextNonEmpty(slot + 1);
    while (copies.get(nextSlot)) {
      nextSlot = counts.nextNonEmpty(nextSlot + 1);
    }
    return nextSlot == SlotHashing.SLOTS ? 0 : nextSlot;
  }

  @Override
  void forEach(EntryVisitor visitor) {
    for (int slot = counts.nextNonEmpty(0);
        slot < SlotHashing.SLOTS;
        slot = counts.nextNonEmpty(slot + 1)) {
      if (!copies.get(slot)) {
        loadDict(state(states, slot)).forEach(visitor);
      }
    }
  }

  /** Visits the entries at a scan cursor within one hash slot, as {@link Dict#scan} does. */
  long scan(int slot, long cursor, EntryVisitor visitor) {
    return counts.of(slot) == 0 ? 0 : loadDict(state(states, slot)).scan(cursor, visitor);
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

  /**
   * Returns a random entry, but never a hidden copy of another cluster master's key. Gives up and
   * returns 0 if {@link #SAMPLE_TRIES} tries find only such copies.
   */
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
    if (expiringOnly || counts.total() == 0) {
      return super.sample(expiringOnly, random);
    }
    return dictOfRandomKey(random).randomEntry(random);
  }

  /** Takes one bucket from each slot that it draws, or small slots would be sampled too rarely. */
  @Override
  void sample(boolean expiringOnly, RandomGenerator random, int wanted, EntrySample into) {
    if (expiringOnly || counts.total() == 0) {
      super.sample(expiringOnly, random, wanted, into);
      return;
    }
    int end = into.size() + wanted;
    for (int draws = 0; draws < wanted && into.size() < end; draws++) {
      dictOfRandomKey(random).sample(random, 1, into);
    }
  }

  private Dict dictOfRandomKey(RandomGenerator random) {
    return loadDict(state(states, counts.slotOfKey(random.nextLong(counts.total()))));
  }

  /**
   * Presizes each hash slot's dict as if the keys were spread evenly over all 16,384 slots, because
   * the real distribution is unknown. If this node serves only some of the slots, their dicts will
   * still have to grow.
   */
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
      long bytesBefore = loadDict(state).memoryBytes();
      if (!dict.rehashStep(buckets)) {
        rehashing.clear(slot);
        packed[slot] = dict.packed();
      }
      storeDict(state, bytesBefore);
    }
    return more || !rehashing.isEmpty();
  }

  /**
   * Defragments one bucket. The position is encoded like the cursor of {@link #scan(long,
   * EntryVisitor)}.
   */
  @Override
  long compactEntries(long position, BlockMover mover, Relocation relocation) {
    int slot = (int) position & SlotHashing.SLOTS - 1;
    long state = state(states, slot);
    if (Dict.isStored(state)) {
      long bytesBefore = loadDict(state).memoryBytes();
      long next = dict.compact(position >>> SlotHashing.SLOT_BITS, mover, relocation);
      storeDict(state, bytesBefore);
      packed[slot] = dict.packed();
      if (next != 0) {
        return next << SlotHashing.SLOT_BITS | slot;
      }
    }
    // After the last hash slot, also defragment the superclass's key table. Cluster mode does not
    // use that table, but it still allocates one bucket, which could keep a whole slab in use.
    return slot + 1 < SlotHashing.SLOTS ? slot + 1 : super.compactEntries(0, mover, relocation);
  }

  @Override
  long entriesBytes() {
    assert dictBytes == countDictBytes() : "the running total has drifted";
    return super.entriesBytes() + SlabAllocator.accountedBytes(STATES_BYTES) + dictBytes;
  }

  private long countDictBytes() {
    long bytes = 0;
    for (int slot = 0; slot < SlotHashing.SLOTS; slot++) {
      long state = state(states, slot);
      bytes += Dict.isStored(state) ? loadDict(state).memoryBytes() : 0;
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
    dictBytes = 0;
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
    long otherDictBytes = other.dictBytes;
    other.dictBytes = dictBytes;
    other.states = states;
    other.counts = counts;
    other.packed = packed;
    other.rehashing = rehashing;
    dictBytes = otherDictBytes;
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
