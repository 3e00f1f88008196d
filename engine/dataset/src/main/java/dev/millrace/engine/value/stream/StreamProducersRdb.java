package dev.millrace.engine.value.stream;

import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.SlabAllocator;
import dev.millrace.engine.value.ValueFormatException;
import dev.millrace.engine.value.ValueSink;
import dev.millrace.engine.value.ValueSource;
import java.io.IOException;

/**
 * Saves and loads a stream's deduplication state ({@link StreamProducers}).
 *
 * <p>Redis 8.6 uses a new RDB type for this state, but Redis 7.0 and Valkey reject that type.
 * Millrace therefore writes the state after the stream, as extra data that both servers ignore
 * ({@link ValueSink#annotation}). Each item has one of three layouts:
 *
 * <pre>
 * limits    'L'  long duration  long records per producer
 * record    'R'  entry ID  long length of the producer's name  name  idempotent ID
 * counters  'C'  long added  long duplicates
 * </pre>
 *
 * <p>Owned by: the thread that owns the keyspace.
 */
final class StreamProducersRdb {
  private static final byte LIMITS = 'L';
  private static final byte RECORD = 'R';
  private static final byte COUNTERS = 'C';
  private static final int FIRST = 1;
  private static final int SECOND = FIRST + Long.BYTES;
  private static final int PAIR_BYTES = SECOND + Long.BYTES;
  private static final int NAME = PAIR_BYTES + Long.BYTES;

  private final SlabAllocator memory;
  private final StreamProducers producers;
  private final StreamId id = new StreamId();

  StreamProducersRdb(SlabAllocator memory, StreamProducers producers) {
    this.memory = memory;
    this.producers = producers;
  }

  void save(long stream, ValueSink to) {
    if (!StreamProducers.hasState(stream)) {
      return;
    }
    savePair(LIMITS, producers.durationSeconds(stream), producers.recordsPerProducer(stream), to);
    for (long producer = producers.first(stream);
        producer != 0;
        producer = producers.after(stream, producer)) {
      for (long record = StreamProducers.oldest(producer);
          record != 0;
          record = StreamProducers.newer(record)) {
        saveRecord(producer, record, to);
      }
    }
    savePair(COUNTERS, StreamProducers.added(stream), StreamProducers.duplicates(stream), to);
  }

  private void savePair(byte kind, long first, long second, ValueSink to) {
    long block = begin(PAIR_BYTES, kind, first, second);
    to.annotation(block, PAIR_BYTES);
    memory.free(block);
  }

  private void saveRecord(long producer, long record, ValueSink to) {
    long nameLength = NameTree.lengthOf(producer);
    long bytes = NAME + nameLength + NameTree.lengthOf(record);
    long block =
        begin(bytes, RECORD, StreamProducers.millis(record), StreamProducers.sequence(record));
    Memory.putLong(block + PAIR_BYTES, nameLength);
    Memory.copy(NameTree.nameOf(producer), block + NAME, nameLength);
    Memory.copy(NameTree.nameOf(record), block + NAME + nameLength, NameTree.lengthOf(record));
    to.annotation(block, bytes);
    memory.free(block);
  }

  private long begin(long bytes, byte kind, long first, long second) {
    long block = memory.allocate(bytes);
    Memory.putByte(block, kind);
    Memory.putLong(block + FIRST, first);
    Memory.putLong(block + SECOND, second);
    return block;
  }

  /** Loads one item written by {@link #save}: the limits, a record or the counters. */
  void loadAnnotation(long stream, long address, long bytes) throws ValueFormatException {
    if (bytes < PAIR_BYTES) {
      throw corrupt();
    }
    long first = Memory.getLong(address + FIRST);
    long second = Memory.getLong(address + SECOND);
    switch (Memory.getByte(address)) {
      case LIMITS -> limit(stream, first, second);
      case COUNTERS -> producers.counters(stream, first, second);
      case RECORD -> {
        long nameLength = bytes < NAME ? -1 : Memory.getLong(address + PAIR_BYTES);
        if (nameLength < 0 || nameLength > bytes - NAME) {
          throw corrupt();
        }
        id.set(first, second);
        long name = address + NAME;
        producers.add(
            stream,
            name,
            (int) nameLength,
            name + nameLength,
            (int) (bytes - NAME - nameLength),
            id);
      }
      default -> throw corrupt();
    }
  }

  /** Reads the idempotency section that Redis 8.6 and later write at the end of a stream. */
  void load(ValueSource from, long stream) throws IOException {
    long duration = from.length();
    long size = from.length();
    if (duration != producers.durationSeconds(stream)
        || size != producers.recordsPerProducer(stream)) {
      limit(stream, duration, size);
    }
    for (long left = from.length(); left > 0; left--) {
      loadProducer(from, stream);
    }
    long added = from.length();
    long duplicates = from.length();
    if (added != 0 || duplicates != 0) {
      producers.counters(stream, added, duplicates);
    }
  }

  private void loadProducer(ValueSource from, long stream) throws IOException {
    from.string();
    int nameLength = (int) from.bytes();
    long name = copyOfString(from);
    try {
      for (long left = from.length(); left > 0; left--) {
        from.string();
        int keyLength = (int) from.bytes();
        long key = copyOfString(from);
        try {
          id.set(from.number(), from.number());
          producers.add(stream, name, nameLength, key, keyLength, id);
        } finally {
          memory.free(key);
        }
      }
    } finally {
      memory.free(name);
    }
  }

  /**
   * Copies the string that was just read, because the original is valid only until the next read.
   */
  private long copyOfString(ValueSource from) {
    long copy = memory.allocate(Math.max(1, from.bytes()));
    Memory.copy(from.address(), copy, from.bytes());
    return copy;
  }

  private void limit(long stream, long duration, long size) throws ValueFormatException {
    if (duration < 1
        || duration > StreamProducers.DURATION_SECONDS_MAX
        || size < 1
        || size > StreamProducers.RECORDS_MAX) {
      throw corrupt();
    }
    producers.limit(stream, duration, size);
  }

  private static ValueFormatException corrupt() {
    return new ValueFormatException("the idempotency records of a stream are corrupt");
  }
}
