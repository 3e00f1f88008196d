package dev.millrace.engine.keyspace;

import dev.millrace.engine.memory.KeyHashing;
import dev.millrace.engine.memory.Loan;
import dev.millrace.engine.memory.SlabAllocator;
import dev.millrace.engine.struct.BlockWalks;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * All databases, plus the background work that runs in short time slices between commands: active
 * expiry, eviction, lazy freeing, rehashing and snapshotting. Pauses do not grow with the dataset
 * (law L6): a slice exceeds its time budget by at most one small step.
 *
 * <p>Commands operate on a {@link Database}. The executor switches the {@link ExpiryMode} between
 * commands as needed.
 *
 * <p>Owned by: executor thread.
 */
public final class Keyspace implements AutoCloseable {
  /** The exclusive upper bound for value type numbers. */
  public static final int TYPES = EntryStore.TYPES;

  private final SlabAllocator memory;
  private final KeyHashing hashing;
  private final EntryKeys keys;
  private final KeyspaceClock clock;
  private final RandomGenerator random;
  private final Recency recency;
  private final EntryStore store;
  private final KeyspaceStatistics statistics = new KeyspaceStatistics();
  private final SkippedData skipped = new SkippedData();
  private final Inspection inspection;
  private final LazyFree lazyFree;
  private final ActiveExpiry activeExpiry;
  private final Eviction eviction;
  private final ActiveDefrag defrag;
  private final ActiveRehash rehash;
  private boolean hasLocalWrites;
  private volatile SourceFacts sourceFacts = SourceFacts.NONE;
  private ShardState shardState = ShardState.NONE;
  private final Database[] databases;
  private final Database scratchDatabase;
  private final @Nullable Slots slots;

  private ExpiryMode expiryMode = ExpiryMode.DELETE;
  private EvictionPolicy policy = EvictionPolicy.NOEVICTION;
  private ExpiredListener expiredListener = (database, keyAddress, keyLength) -> {};
  private EvictedListener evictedListener = (database, keyAddress, keyLength) -> {};
  private KeyListener addedListener = (database, keyAddress, keyLength) -> {};
  private KeyListener missedListener = (database, keyAddress, keyLength) -> {};
  private @Nullable SnapshotWalk walk;

  /** Creates an empty keyspace without cluster hash slots. */
  public Keyspace(
      SlabAllocator memory, KeyspaceClock clock, RandomGenerator random, int databases) {
    this(memory, clock, random, databases, KeyHashing.PLAIN);
  }

  /**
   * Creates an empty keyspace.
   *
   * @param memory the allocator for entries and tables; the keyspace does not close it
   * @param random for sampling and the LFU counter
   * @param databases the number of databases, at least one
   * @param hashing the hash function for keys. In cluster mode, pass one that {@link
   *     KeyHashing#encodesSlot encodes the hash slot}. This partitions database 0 into {@link
   *     #slots}; a cluster uses no other database
   */
  public Keyspace(
      SlabAllocator memory,
      KeyspaceClock clock,
      RandomGenerator random,
      int databases,
      KeyHashing hashing) {
    if (databases < 1) {
      throw new IllegalArgumentException("databases " + databases);
    }
    this.memory = memory;
    this.hashing = hashing;
    this.keys = new EntryKeys(hashing);
    this.clock = clock;
    this.random = random;
    this.recency = new Recency(clock, random);
    this.store = new EntryStore(memory);
    this.inspection = new Inspection(store, recency);
    this.lazyFree = new LazyFree(store, clock, statistics);
    this.activeExpiry = new ActiveExpiry(this);
    this.eviction = new Eviction(this);
    this.defrag = new ActiveDefrag(this);
    this.scratchDatabase = new Database(this, -1, new EntryTables(store, keys));
    this.databases = new Database[databases];
    boolean bySlots = hashing.encodesSlot();
    for (int i = 0; i < databases; i++) {
      EntryTables tables =
          bySlots && i == 0 ? SlotTables.create(store, keys) : new EntryTables(store, keys);
      this.databases[i] = new Database(this, i, tables);
    }
    this.rehash = new ActiveRehash(this.databases, clock);
    this.slots = bySlots ? new Slots(this) : null;
  }

  /** Computes the key hash that all lookup methods expect. */
  public long hash(long keyAddress, long keyLength) {
    return hashing.hash(keyAddress, keyLength);
  }

  /** The hash of an entry's key. */
  public long hashOf(long entry) {
    return keys.hash(entry);
  }

  /** The key hash function, for callers that hash keys in advance. */
  public KeyHashing hashing() {
    return hashing;
  }

  /**
   * The keys by hash slot.
   *
   * @throws IllegalStateException if the keyspace is not partitioned by slot
   */
  public Slots slots() {
    if (slots == null) {
      throw new IllegalStateException("this keyspace knows no hash slots");
    }
    return slots;
  }

  /** Whether {@link #slots} may be called. */
  public boolean hasSlots() {
    return slots != null;
  }

  /** Registers a non-string value type. Call before creating any entry of that type. */
  public void register(int type, ValueType valueType) {
    store.register(type, valueType);
  }

  /** The implementation registered for a type number, or null. */
  public @Nullable ValueType valueType(int type) {
    return store.type(type);
  }

  /**
   * A hidden database for holding entries temporarily. It is exempt from expiry, eviction and
   * snapshots, and must be empty when a command ends.
   */
  public Database scratchDatabase() {
    return scratchDatabase;
  }

  /** The database of that index, 0 to {@link #databases} - 1. */
  public Database database(int index) {
    return databases[index];
  }

  /** How many databases there are. */
  public int databases() {
    return databases.length;
  }

  /**
   * SWAPDB: exchanges the contents of two databases. Call {@link Watches#swapping} first.
   *
   * @throws IllegalStateException in cluster mode, because only database 0 is partitioned into
   *     {@link #slots}
   */
  public void swap(int a, int b) {
    if (slots != null) {
      throw new IllegalStateException("where there are slots no databases are swapped");
    }
    if (a != b) {
      databases[a].swapWith(databases[b]);
    }
  }

  /**
   * FLUSHALL: empties all databases immediately and frees the memory incrementally. Call {@link
   * Watches#flushingAll} first.
   *
   * @param lazily if false, this call also spends a short time freeing memory. That is enough to
   *     free a small dataset completely
   * @return the number of keys removed
   */
  public long flush(boolean lazily) {
    long removed = 0;
    for (Database database : databases) {
      removed += database.flush(true);
    }
    if (!lazily) {
      lazyFree.slice(Database.FLUSH_NANOS);
    }
    return removed;
  }

  /** Sets how subsequent commands treat expired keys. */
  public void expiryMode(ExpiryMode mode) {
    expiryMode = mode;
  }

  public ExpiryMode expiryMode() {
    return expiryMode;
  }

  /** Sets the listener for expired keys. */
  public void onExpired(ExpiredListener listener) {
    expiredListener = listener;
  }

  /** Sets the listener for evicted keys. */
  public void onEvicted(EvictedListener listener) {
    evictedListener = listener;
  }

  /** Sets the listener for newly created keys, and returns the one that it replaces. */
  public KeyListener onAdded(KeyListener listener) {
    KeyListener before = addedListener;
    addedListener = listener;
    return before;
  }

  /** Sets the listener for read misses. */
  public void onMissed(KeyListener listener) {
    missedListener = listener;
  }

  /** {@code maxmemory-policy}: also decides whether entries carry LRU times or LFU counters. */
  public void evictionPolicy(EvictionPolicy wanted) {
    policy = wanted;
    recency.useLfu(wanted.isLfu());
    recency.ignoreReads(wanted.ignoresReads());
    eviction.reset();
  }

  public EvictionPolicy evictionPolicy() {
    return policy;
  }

  /** {@code maxmemory-samples}, at least 1. */
  public void evictionSamples(int samples) {
    eviction.samples(samples);
  }

  /** {@code lfu-log-factor} and {@code lfu-decay-time}. */
  public void lfu(int logFactor, int decayMinutes) {
    recency.configureLfu(logFactor, decayMinutes);
  }

  /** {@code active-expire-effort}, 1 to 10. */
  public void activeExpireEffort(int effort) {
    activeExpiry.effort(effort);
  }

  /**
   * The exact allocated size of entries, values, tables, pending lazy frees, and anything else the
   * executor stores in the same allocator.
   */
  public long usedBytes() {
    return memory.usedBytes();
  }

  /**
   * Sets the memory usage ({@link #usedBytes}) above which keys are evicted. Optional allocations,
   * such as a larger hash table, try to stay below that level.
   */
  public void softLimit(long bytes) {
    memory.softLimit(bytes);
  }

  /** Memory used by the hash tables of all databases. */
  public long tableBytes() {
    long bytes = scratchDatabase.tables().bytes();
    for (Database database : databases) {
      bytes += database.tables().bytes();
    }
    return bytes;
  }

  /** Memory used by one database's main table. */
  public long keyTableBytes(int database) {
    return databases[database].tables().entriesBytes();
  }

  /** Memory used by one database's expiry tables. */
  public long expiryTableBytes(int database) {
    EntryTables tables = databases[database].tables();
    return tables.bytes() - tables.entriesBytes();
  }

  /** The number of keys whose expiry was set by a replica's local clients. */
  public long locallyExpiring() {
    long own = 0;
    for (Database database : databases) {
      own += database.tables().locallyExpiring().size();
    }
    return own;
  }

  /**
   * The number of keys visible to clients. Excludes keys copied from another cluster master ({@link
   * Slots#copies}).
   */
  public long visibleSize(Database database) {
    return database.tables().visibleSize();
  }

  /** The number of keys in all databases. */
  public long size() {
    long size = 0;
    for (Database database : databases) {
      size += database.size();
    }
    return size;
  }

  public KeyspaceStatistics statistics() {
    return statistics;
  }

  /** Counts of the data that was skipped because its type is unsupported. */
  public SkippedData skipped() {
    return skipped;
  }

  /**
   * Whether clients have written directly to this replica. Such writes are not in the replication
   * stream.
   */
  public boolean hasLocalWrites() {
    return hasLocalWrites;
  }

  public void localWrites(boolean has) {
    hasLocalWrites = has;
  }

  /** Describes the server that wrote the commands from the master or the AOF. Thread-safe. */
  public SourceFacts sourceFacts() {
    return sourceFacts;
  }

  public void sourceFacts(SourceFacts facts) {
    sourceFacts = facts;
  }

  public ShardState shardState() {
    return shardState;
  }

  public void shardState(ShardState state) {
    shardState = state;
  }

  /** Per-key introspection, as for OBJECT and MEMORY USAGE. */
  public Inspection inspection() {
    return inspection;
  }

  /**
   * Lends a large string's bytes for reading without a copy. The bytes stay unchanged until the
   * {@link Loan} is returned, even if the key is modified or deleted. Returns null if the caller
   * must copy the bytes instead.
   */
  public @Nullable Loan lendString(long entry) {
    return Entry.encoding(entry) == Entry.BLOB ? memory.lend(Entry.valueAddress(entry)) : null;
  }

  /** Returns the tracker for large strings and Bloom filters that a snapshot is still saving. */
  public BlockWalks blockWalks() {
    return store.blockWalks();
  }

  /** The changes that the AOF may still lack, and the reads that have seen them. */
  public RecentChanges recentChanges() {
    return store.changes;
  }

  /** The queue of memory to be freed incrementally. */
  public LazyFree lazyFree() {
    return lazyFree;
  }

  /**
   * Runs active expiry on keys and then on hash fields, each for up to about {@code budgetNanos}.
   * On a replica ({@link ExpiryMode#HIDE}), only deletes keys whose expiry was set by local
   * clients.
   *
   * @return the number of keys deleted
   */
  public int expireSlice(long budgetNanos) {
    long start = clock.nanos();
    long fieldsBefore = statistics.expiredFields();
    int expired = 0;
    store.changes.ignore(true);
    if (expiryMode == ExpiryMode.DELETE) {
      expired = activeExpiry.slice(budgetNanos);
    } else if (expiryMode == ExpiryMode.HIDE) {
      expired = activeExpiry.localSlice(budgetNanos);
    } else {
      activeExpiry.clearBehind();
    }
    store.changes.ignore(false);
    statistics.expiryNanos += clock.nanos() - start;
    statistics.activelyExpiredKeys += expired;
    statistics.activelyExpiredFields += statistics.expiredFields() - fieldsBefore;
    return expired;
  }

  /** Whether the last {@link #expireSlice} ran out of time while much had expired. */
  public boolean isExpiryBehind() {
    return activeExpiry.isBehind();
  }

  /** The percentage of a busy executor's time that active expiry needs while it is behind. */
  public int expirySharePercent() {
    return activeExpiry.sharePercent();
  }

  /** The active defragmenter, which empties sparsely used slabs to release their memory. */
  public ActiveDefrag defrag() {
    return defrag;
  }

  /** Runs lazy freeing for up to about {@code budgetNanos}; returns whether more remains. */
  public boolean lazyFreeSlice(long budgetNanos) {
    memory.freeReturnedLoans();
    return lazyFree.slice(budgetNanos);
  }

  /**
   * Rehashes tables for up to about {@code budgetNanos}. Does nothing during a snapshot, because
   * each moved bucket would have to be written to the snapshot first. The rehash steps that
   * commands perform are enough during that time.
   *
   * @return whether more can be rehashed now
   */
  public boolean rehashSlice(long budgetNanos) {
    return walk == null && rehash.slice(budgetNanos);
  }

  /**
   * Evicts one key according to the policy and notifies the listener. The caller repeats this, a
   * few times per command, while memory is over the limit. Large values are freed lazily.
   *
   * @return the bytes the entry occupied, or 0 if no key is eligible
   */
  public long evictOne() {
    long edits = store.edits;
    long freed = eviction.evictOne(policy);
    store.edits = edits;
    return freed;
  }

  /**
   * A counter that advances before any key is changed. It ignores a completed eviction, which is
   * not part of the command that needed the memory.
   */
  public long edits() {
    return store.edits;
  }

  /**
   * Starts a point-in-time snapshot of all databases.
   *
   * @throws IllegalStateException if a walk is already active
   */
  public SnapshotWalk startWalk(EntryWriter out) {
    if (walk != null) {
      throw new IllegalStateException("a snapshot walk is on already");
    }
    SnapshotWalk started = new SnapshotWalk(this, out);
    for (Database database : databases) {
      database.joinWalk(started);
    }
    walk = started;
    return started;
  }

  /** The active snapshot walk, or null. */
  public @Nullable SnapshotWalk walk() {
    return walk;
  }

  /**
   * Takes over another keyspace's data in constant time, by swapping entries and memory. Each
   * keyspace must be the only user of its allocator. Call {@link Watches#flushingAll} both before
   * and after this method.
   *
   * <p>Afterwards the other keyspace is unusable. Free its memory with {@link
   * SlabAllocator#abandon}.
   *
   * @param other a keyspace with the same configuration, on which no snapshot was ever started. The
   *     thread that loaded its data must first call {@link SlabAllocator#handOver}
   */
  public void exchange(Keyspace other) {
    if (walk != null
        || other.walk != null
        || databases.length != other.databases.length
        || hashing.encodesSlot() != other.hashing.encodesSlot()) {
      throw new IllegalStateException("a keyspace under a walk, or one of another shape");
    }
    memory.handOver();
    memory.exchange(other.memory);
    lazyFree.discardPending();
    other.lazyFree.discardPending();
    eviction.reset();
    for (int i = 0; i < databases.length; i++) {
      databases[i].tables().exchange(other.databases[i].tables());
    }
    scratchDatabase.tables().exchange(other.scratchDatabase.tables());
    skipped.exchange(other.skipped);
    boolean had = hasLocalWrites;
    hasLocalWrites = other.hasLocalWrites;
    other.hasLocalWrites = had;
    sourceFacts = other.sourceFacts;
    shardState = other.shardState;
  }

  /** Frees everything; the keyspace is not to be used afterwards. */
  @Override
  public void close() {
    if (walk != null) {
      walk.cancel();
    }
    for (Database database : databases) {
      database.close();
    }
    scratchDatabase.close();
    lazyFree.drain();
  }

  void walkEnded(SnapshotWalk ended) {
    assert walk == ended;
    walk = null;
  }

  /** Whether this expiry time is in the past. Always false under {@link ExpiryMode#IGNORE}. */
  public boolean hasPassed(long atMillis) {
    return expiryMode != ExpiryMode.IGNORE && clock.millis() > atMillis;
  }

  /**
   * Whether setting this expiry time would expire the data immediately, because the time is now or
   * in the past.
   */
  public boolean expiresImmediately(long atMillis) {
    return expiryMode != ExpiryMode.IGNORE && clock.millis() >= atMillis;
  }

  boolean isExpired(long entry) {
    return expiryMode != ExpiryMode.IGNORE
        && Entry.hasExpiry(entry)
        && clock.millis() > Entry.expireAt(entry);
  }

  void reportExpired(Database database, long entry) {
    statistics.expiredKeys++;
    expiredListener.expired(database, Entry.keyAddress(entry), Entry.keyLength(entry));
  }

  void reportEvicted(Database database, long entry) {
    statistics.evictedKeys++;
    evictedListener.evicted(database, Entry.keyAddress(entry), Entry.keyLength(entry));
  }

  void reportAdded(Database database, long entry) {
    addedListener.onKey(database, Entry.keyAddress(entry), Entry.keyLength(entry));
  }

  void reportMissed(Database database, long keyAddress, int keyLength) {
    missedListener.onKey(database, keyAddress, keyLength);
  }

  /** The clock used for expiry. */
  public KeyspaceClock clock() {
    return clock;
  }

  /** The random generator for all operations on the dataset. */
  public RandomGenerator random() {
    return random;
  }

  /** Sets whether lookups skip LRU/LFU updates, and returns the previous setting. */
  public boolean withoutTouch(boolean value) {
    boolean before = recency.frozen();
    recency.freeze(value);
    return before;
  }

  Recency recency() {
    return recency;
  }

  EntryStore store() {
    return store;
  }
}
