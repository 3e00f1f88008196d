package dev.millrace.engine.bloom;

import dev.millrace.engine.command.Call;
import dev.millrace.engine.keyspace.CompactionCursor;
import dev.millrace.engine.keyspace.Database;
import dev.millrace.engine.keyspace.Entry;
import dev.millrace.engine.keyspace.EvictionPolicy;
import dev.millrace.engine.keyspace.Keyspace;
import dev.millrace.engine.memory.BlockMover;
import dev.millrace.engine.memory.MachineMemory;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.SlabAllocator;
import dev.millrace.engine.memory.Staging;
import dev.millrace.engine.struct.BlockWalks;
import dev.millrace.engine.struct.Walk;
import dev.millrace.engine.value.ModuleRdb;
import dev.millrace.engine.value.ModuleType;
import dev.millrace.engine.value.SliceSink;
import dev.millrace.engine.value.ValueFormatException;
import dev.millrace.engine.value.ValueSink;
import dev.millrace.engine.value.ValueSource;
import dev.millrace.engine.value.WalkSequence;
import java.io.IOException;

/**
 * What the five value types share. An entry holds the address of a head ({@link Layout}), and this
 * class measures, copies, defragments, saves and frees its arrays, large ones in slices (L6).
 *
 * <p>A subclass calls {@link BlockWalks#aboutToWrite} before it changes an array.
 *
 * <p>Owned by: executor thread.
 */
abstract class SketchType implements ModuleType {
  /**
   * Lazy freeing releases arrays in chunks of this size, each of which counts as an effort of 1.
   */
  private static final long CHUNK_BYTES = 256 * 1024;

  final Layout layout;
  final SlabAllocator memory;
  final BlockWalks walks;

  private final String name;
  private final int version;
  private final int entryType;
  private final Keyspace keyspace;
  private final Draft draft = new Draft();

  SketchType(
      String name,
      int version,
      Layout layout,
      int entryType,
      SlabAllocator memory,
      Keyspace keyspace) {
    this.name = name;
    this.version = version;
    this.layout = layout;
    this.entryType = entryType;
    this.memory = memory;
    this.keyspace = keyspace;
    this.walks = keyspace.blockWalks();
  }

  /** Writes a value's RDB fields, through the end marker. */
  abstract void write(long head, ValueSink to, ArraySink arrays);

  /** Reads and validates what {@link #write} wrote, or another encoding version that it reads. */
  abstract void read(int version, ValueSource from, Draft into) throws IOException;

  /** A value under construction. Closing it frees the value unless that was stored. */
  final class Draft implements AutoCloseable {
    private long head;

    /** The head, which moves when an array is appended. */
    long head() {
      return head;
    }

    /** Appends an array of zeros. */
    void append(long bytes) {
      head = withArray(head, bytes);
    }

    /** Appends the next field of an RDB value, which must be a string of the given length. */
    void append(ValueSource from, long bytes) throws IOException {
      ModuleRdb.readString(from);
      require(from.bytes() == bytes, "array length");
      append(bytes);
      Staging.copy(from.address(), layout.array(head, Layout.arrays(head) - 1), bytes);
    }

    /** Stores the value at a command's first key, without a TTL. Returns the entry. */
    long store(Call call) {
      return store(
          call.database(), call.address(1), call.length(1), call.keyHash(1), Database.NO_EXPIRY);
    }

    private long store(Database database, long key, int keyLength, long hash, long expireAtMillis) {
      long entry =
          database.put(key, keyLength, hash, entryType, 0, true, Long.BYTES, expireAtMillis);
      Memory.putLong(Entry.inlineAddress(entry), head);
      head = 0;
      return entry;
    }

    @Override
    public void close() {
      if (head != 0) {
        boolean _ = free(head, Integer.MAX_VALUE);
        head = 0;
      }
    }
  }

  /** Starts a value whose fields are zero. There is one draft at a time. */
  final Draft draft() {
    assert draft.head == 0;
    draft.head = memory.allocateZeroed(layout.bytesWith(1));
    return draft;
  }

  static long head(long entry) {
    return Memory.getLong(Entry.inlineAddress(entry));
  }

  /** Whether the entry exists and has this type. */
  final boolean holds(long entry) {
    return entry != 0 && Entry.type(entry) == entryType;
  }

  /** Appends an array of zeros to a stored value, and returns its new head. */
  final long append(long entry, long bytes) {
    Memory.putLong(Entry.inlineAddress(entry), withArray(head(entry), bytes));
    return head(entry);
  }

  private long withArray(long head, long bytes) {
    int index = Layout.arrays(head);
    long array = memory.allocateTable(bytes);
    long moved = memory.reallocate(head, layout.bytesWith(index + 1));
    Memory.fill(layout.slot(moved, index), layout.slotBytes(), (byte) 0);
    layout.putArray(moved, index, array, bytes);
    Layout.putArrays(moved, index + 1);
    return moved;
  }

  /**
   * Whether a command may allocate this much. A small block may exceed {@code maxmemory} as that of
   * any other write does, and what another server has accepted is never refused.
   */
  final boolean hasRoomFor(Call call, long bytes) {
    if (bytes <= CHUNK_BYTES || call.client().isMasterOrInternal()) {
      return true;
    }
    long machineBytes = MachineMemory.totalBytes();
    if (machineBytes > 0 && bytes > machineBytes - memory.usedBytes()) {
      return false;
    }
    // Eviction makes room afterwards, and so does freeing garbage.
    return keyspace.evictionPolicy() == EvictionPolicy.NOEVICTION && keyspace.lazyFree().isIdle()
        ? memory.hasRoomFor(bytes)
        : bytes < memory.softLimitBytes();
  }

  final void require(boolean isValid, String what) throws ValueFormatException {
    if (!isValid) {
      throw new ValueFormatException("invalid " + what + " in a value of type " + name);
    }
  }

  @Override
  public final String name() {
    return name;
  }

  @Override
  public final String encodingName(long entry) {
    return "raw";
  }

  @Override
  public long externalBytes(long entry) {
    long head = head(entry);
    long bytes = memory.accountedBytesOf(head);
    for (int i = 0; i < Layout.arrays(head); i++) {
      bytes += memory.accountedBytesOf(layout.array(head, i));
    }
    return bytes;
  }

  @Override
  public long freeEffort(long entry) {
    return 1 + Layout.arrays(head(entry)) + layout.totalBytes(head(entry)) / CHUNK_BYTES;
  }

  @Override
  public final boolean freeSome(long entry, int effort) {
    return free(head(entry), effort);
  }

  /** Frees a value from the end of its last array. Returns whether more remains. */
  boolean free(long head, int effort) {
    for (int left = effort; left > 0 && Layout.arrays(head) > 0; left--) {
      int last = Layout.arrays(head) - 1;
      long array = layout.array(head, last);
      long bytes = layout.bytes(head, last);
      if (bytes > CHUNK_BYTES) {
        long rest = (bytes - 1) / CHUNK_BYTES * CHUNK_BYTES;
        memory.discard(array, rest, bytes - rest);
        layout.putArray(head, last, array, rest);
      } else {
        memory.free(array);
        Layout.putArrays(head, last);
      }
    }
    if (Layout.arrays(head) > 0) {
      return true;
    }
    memory.free(head);
    return false;
  }

  @Override
  public boolean compact(long entry, CompactionCursor cursor, BlockMover mover) {
    long index = cursor.position();
    if (index < 0 || index >= Layout.arrays(head(entry))) {
      mover.compactAt(Entry.inlineAddress(entry));
      return false;
    }
    mover.compactAt(layout.slot(head(entry), (int) index));
    cursor.advance(index + 1);
    return true;
  }

  @Override
  public void duplicate(long from, long to) {
    long head = head(from);
    long copy = copyOf(head, layout.bytesWith(Layout.arrays(head)));
    for (int i = 0; i < Layout.arrays(head); i++) {
      Memory.putLong(layout.slot(copy, i), copyOf(layout.array(head, i), layout.bytes(head, i)));
    }
    Memory.putLong(Entry.inlineAddress(to), copy);
  }

  @Override
  public final boolean isCopyableInRedis() {
    return false;
  }

  final long copyOf(long block, long bytes) {
    long copy = memory.allocate(bytes);
    Memory.copy(block, copy, bytes);
    return copy;
  }

  @Override
  public final void save(long entry, ValueSink to) {
    ModuleRdb.begin(to, ModuleRdb.id(name, version));
    write(head(entry), to, new ArraySink.AtOnce(to));
  }

  @Override
  public final boolean isSavedInSlices(long entry, long bytesMax) {
    return externalBytes(entry) > bytesMax;
  }

  @Override
  public final Walk startSaving(long entry, SliceSink to) {
    WalkSequence started = new WalkSequence();
    ModuleRdb.begin(to, ModuleRdb.id(name, version));
    write(head(entry), to, new ArraySink.InSlices(to, walks, started));
    return started;
  }

  @Override
  public final boolean isBeingSaved(long entry) {
    long head = head(entry);
    for (int i = 0; i < Layout.arrays(head); i++) {
      if (walks.isWalked(layout.array(head, i))) {
        return true;
      }
    }
    return false;
  }

  @Override
  public boolean readsVersion(int stored) {
    return stored == version;
  }

  @Override
  public final long load(
      int stored,
      ValueSource from,
      Database database,
      long keyAddress,
      int keyLength,
      long hash,
      long expireAtMillis)
      throws IOException {
    try (Draft loaded = draft()) {
      read(stored, from, loaded);
      return loaded.store(database, keyAddress, keyLength, hash, expireAtMillis);
    }
  }
}
