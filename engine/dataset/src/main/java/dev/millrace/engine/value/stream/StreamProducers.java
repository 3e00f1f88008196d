package dev.millrace.engine.value.stream;

import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.SlabAllocator;
import dev.millrace.engine.struct.Tree;
import dev.millrace.engine.value.EncodingLimits;

/**
 * The state with which {@code XADD IDMP} detects duplicates. A producer sends an idempotent ID with
 * each entry. For each producer, the stream keeps records that map the latest idempotent IDs to
 * entry IDs. The memory blocks below are allocated only if the stream uses this feature.
 *
 * <pre>
 * state     0 long duration in seconds   8 long records per producer   (0: as configured)
 *          16 long records ever added   24 long duplicates   32 long rank of the next sweep
 *          40 tree of producers by name
 * producer  0 name header   8 oldest record   16 newest record   24 tree of records   56 name
 * record    0 name header   8 next newer record   16 entry ID   32 idempotent ID
 * </pre>
 *
 * <p>Owned by: executor thread.
 */
public final class StreamProducers {
  /** The maximum retention time of a deduplication record. */
  public static final long DURATION_SECONDS_MAX = 86_400;

  /** The maximum number of deduplication records per producer. */
  public static final long RECORDS_MAX = 10_000;

  static final int DURATION = 0;
  static final int SIZE = 8;
  private static final int ADDED = 16;
  private static final int DUPLICATES = 24;
  private static final int SWEEP = 32;
  private static final int PRODUCERS = 40;
  private static final int STATE_BYTES = PRODUCERS + Tree.STATE_BYTES;
  private static final int OLDEST = 8;
  private static final int NEWEST = 16;
  private static final int RECORDS = 24;
  private static final int PRODUCER_NAME = RECORDS + Tree.STATE_BYTES;
  private static final int NEXT = 8;
  private static final int ID = 16;
  private static final int RECORD_NAME = 32;

  /**
   * Each XADD also checks this many other producers for expired deduplication records. A producer
   * with no records left is removed. An XADD adds at most one producer, so checking two lets the
   * cleanup keep up.
   */
  private static final int SWEPT_PER_ADD = 2;

  private final SlabAllocator memory;
  private final EncodingLimits settings;
  private final NameTree names;

  StreamProducers(SlabAllocator memory, EncodingLimits settings) {
    this.memory = memory;
    this.settings = settings;
    this.names = new NameTree(memory);
  }

  private static long state(long stream) {
    return Memory.getLong(stream + StreamHead.PRODUCERS);
  }

  /**
   * Whether the stream has deduplication state. The state is created when the first record is added
   * or a custom limit is set.
   */
  public static boolean hasState(long stream) {
    return state(stream) != 0;
  }

  static long stateField(long stream, int offset) {
    return hasState(stream) ? Memory.getLong(state(stream) + offset) : 0;
  }

  void stateField(long stream, int offset, long value) {
    Memory.putLong(requireState(stream) + offset, value);
  }

  private long requireState(long stream) {
    if (!hasState(stream)) {
      Memory.putLong(stream + StreamHead.PRODUCERS, allocate(stream, STATE_BYTES, 0));
    }
    return state(stream);
  }

  /** How long the stream keeps a deduplication record, in seconds. */
  public long durationSeconds(long stream) {
    long own = stateField(stream, DURATION);
    return own == 0 ? settings.streamIdmpDuration() : own;
  }

  /** How many deduplication records are kept for each producer. */
  public long recordsPerProducer(long stream) {
    long own = stateField(stream, SIZE);
    return own == 0 ? settings.streamIdmpMaxsize() : own;
  }

  /** How many deduplication records were ever added. */
  public static long added(long stream) {
    return stateField(stream, ADDED);
  }

  /** How many entries were rejected as duplicates. */
  public static long duplicates(long stream) {
    return stateField(stream, DUPLICATES);
  }

  /** Sets the {@link #added} and {@link #duplicates} counters. */
  public void counters(long stream, long added, long duplicates) {
    stateField(stream, ADDED, added);
    stateField(stream, DUPLICATES, duplicates);
  }

  public void countDuplicate(long stream) {
    stateField(stream, DUPLICATES, duplicates(stream) + 1);
  }

  /** Sets a stream's deduplication limits. As in Redis, changing a limit discards all records. */
  public void limit(long stream, long durationSeconds, long recordsPerProducer) {
    boolean differs =
        durationSeconds != durationSeconds(stream)
            || recordsPerProducer != recordsPerProducer(stream);
    stateField(stream, DURATION, durationSeconds);
    stateField(stream, SIZE, recordsPerProducer);
    while (differs && count(stream) > 0) {
      dropOldest(stream, first(stream));
    }
  }

  /** The number of producers. */
  public static long count(long stream) {
    return hasState(stream) ? NameTree.size(state(stream) + PRODUCERS) : 0;
  }

  /** The total number of deduplication records across all producers. */
  public long records(long stream) {
    long records = 0;
    for (long producer = first(stream); producer != 0; producer = after(stream, producer)) {
      records += recordsOf(producer);
    }
    return records;
  }

  static long recordsOf(long producer) {
    return NameTree.size(producer + RECORDS);
  }

  /** The first producer by name, or 0. */
  public long first(long stream) {
    return hasState(stream) ? producers(stream).first() : 0;
  }

  public long after(long stream, long producer) {
    return producers(stream).after(producer);
  }

  /** Returns a producer's oldest deduplication record. */
  public static long oldest(long producer) {
    return Memory.getLong(producer + OLDEST);
  }

  /**
   * For a producer, returns the address of its name. For a deduplication record, returns the
   * address of its idempotent ID.
   */
  public static long nameAddress(long block) {
    return NameTree.nameOf(block);
  }

  public static int nameLength(long block) {
    return NameTree.lengthOf(block);
  }

  /** The next record of the same producer, or 0. */
  public static long newer(long record) {
    return Memory.getLong(record + NEXT);
  }

  /** The milliseconds part of the record's entry ID. */
  public static long millis(long record) {
    return Memory.getLong(record + ID);
  }

  /** The sequence part of the record's entry ID. */
  public static long sequence(long record) {
    return Memory.getLong(record + ID + Long.BYTES);
  }

  /** Returns the deduplication record for this producer and idempotent ID, or 0. */
  public long find(long stream, long name, int nameLength, long key, int keyLength) {
    long producer = hasState(stream) ? producers(stream).find(name, nameLength) : 0;
    return producer == 0 ? 0 : names.open(stream, producer + RECORDS).find(key, keyLength);
  }

  /**
   * Adds a deduplication record, which maps a producer's idempotent ID to the stream entry {@code
   * id}.
   */
  public void add(long stream, long name, int nameLength, long key, int keyLength, StreamId id) {
    // A replica may still hold a deduplication record that has expired on its master. If the master
    // has accepted the same idempotent ID again, drop that record and the producer's older records,
    // which have expired too.
    while (find(stream, name, nameLength, key, keyLength) != 0) {
      dropOldest(stream, producers(stream).find(name, nameLength));
    }
    stateField(stream, ADDED, added(stream) + 1);
    long record = allocate(stream, RECORD_NAME, keyLength);
    NameTree.name(record, RECORD_NAME, key, keyLength);
    Memory.putLong(record + ID, id.millis);
    Memory.putLong(record + ID + Long.BYTES, id.sequence);
    long producer = producers(stream).find(name, nameLength);
    if (producer == 0) {
      producer = allocate(stream, PRODUCER_NAME, nameLength);
      NameTree.name(producer, PRODUCER_NAME, name, nameLength);
      producers(stream).insert(producer);
      Memory.putLong(producer + OLDEST, record);
    } else {
      Memory.putLong(Memory.getLong(producer + NEWEST) + NEXT, record);
    }
    Memory.putLong(producer + NEWEST, record);
    names.open(stream, producer + RECORDS).insert(record);
    if (recordsOf(producer) > recordsPerProducer(stream)) {
      dropOldest(stream, producer);
    }
  }

  /**
   * Drops the expired records of one producer, and of a few other producers in round-robin order.
   */
  public void expire(long stream, long name, int nameLength, long nowMillis) {
    long named = hasState(stream) ? producers(stream).find(name, nameLength) : 0;
    if (named != 0) {
      expire(stream, named, nowMillis);
    }
    for (int i = 0; i < SWEPT_PER_ADD && count(stream) > 0; i++) {
      long rank = stateField(stream, SWEEP) % count(stream);
      stateField(stream, SWEEP, rank + 1);
      expire(stream, producers(stream).at(rank), nowMillis);
    }
  }

  /** Drops all expired records. */
  public void expire(long stream, long nowMillis) {
    for (long rank = count(stream) - 1; rank >= 0; rank--) {
      expire(stream, producers(stream).at(rank), nowMillis);
    }
  }

  private void expire(long stream, long producer, long nowMillis) {
    long expiredUpTo = Math.max(0, nowMillis - durationSeconds(stream) * 1000);
    for (long left = recordsOf(producer);
        left > 0 && Long.compareUnsigned(millis(oldest(producer)), expiredUpTo) <= 0;
        left--) {
      dropOldest(stream, producer);
    }
  }

  /**
   * Drops a producer's oldest deduplication record. Also removes the producer if it has no records
   * left.
   */
  private void dropOldest(long stream, long producer) {
    long record = oldest(producer);
    names.open(stream, producer + RECORDS).remove(record);
    Memory.putLong(producer + OLDEST, newer(record));
    free(stream, record);
    if (oldest(producer) == 0) {
      producers(stream).remove(producer);
      free(stream, producer);
    }
  }

  /** Copies the idempotency state to a stream that has none. */
  void copy(long stream, long to) {
    if (!hasState(stream)) {
      return;
    }
    stateField(to, DURATION, stateField(stream, DURATION));
    stateField(to, SIZE, stateField(stream, SIZE));
    StreamId id = new StreamId();
    for (long producer = first(stream); producer != 0; producer = after(stream, producer)) {
      for (long record = oldest(producer); record != 0; record = newer(record)) {
        id.set(millis(record), sequence(record));
        add(
            to,
            NameTree.nameOf(producer),
            NameTree.lengthOf(producer),
            NameTree.nameOf(record),
            NameTree.lengthOf(record),
            id);
      }
    }
    stateField(to, ADDED, added(stream));
    stateField(to, DUPLICATES, duplicates(stream));
  }

  /** Frees part of a deleted stream's deduplication state; returns whether more remains. */
  boolean freeSome(long stream, int effort) {
    for (int left = effort; left > 0 && count(stream) > 0; left--) {
      dropOldest(stream, first(stream));
    }
    if (hasState(stream) && count(stream) == 0) {
      free(stream, state(stream));
      Memory.putLong(stream + StreamHead.PRODUCERS, 0);
    }
    return hasState(stream);
  }

  private NameTree producers(long stream) {
    return names.open(stream, state(stream) + PRODUCERS);
  }

  private long allocate(long stream, int headBytes, int nameLength) {
    long block = memory.allocate(headBytes + (long) nameLength);
    Memory.fill(block, headBytes, (byte) 0);
    StreamHead.addUsedBytes(stream, memory.accountedBytesOf(block));
    return block;
  }

  private void free(long stream, long block) {
    StreamHead.addUsedBytes(stream, -memory.accountedBytesOf(block));
    memory.free(block);
  }
}
