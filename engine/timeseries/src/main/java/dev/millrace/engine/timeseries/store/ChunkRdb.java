package dev.millrace.engine.timeseries.store;

import static dev.millrace.engine.value.ModuleRdb.readUnsigned;
import static dev.millrace.engine.value.ModuleRdb.writeUnsigned;

import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.Scratch;
import dev.millrace.engine.value.ModuleRdb;
import dev.millrace.engine.value.ValueSink;
import dev.millrace.engine.value.ValueSource;
import java.io.IOException;

/**
 * Saves and loads a {@link Chunk}. In an RDB, its data is padded to its capacity.
 *
 * <p>Owned by: the thread that owns the keyspace.
 */
final class ChunkRdb implements AutoCloseable {
  /** Late samples grow a chunk beyond the chunk size, but never this far. */
  private static final int CAPACITY_MAX = 16 * Series.CHUNK_SIZE_MAX;

  /** The fields that describe the encoder's last state, which decoding gives as well. */
  private static final int STATE_FIELDS = 5;

  private final ChunkWriter writer;
  private final ChunkReader reader = new ChunkReader();
  private final Scratch padded = new Scratch();

  ChunkRdb(ChunkWriter writer) {
    this.writer = writer;
  }

  void save(long chunk, ValueSink to) {
    int capacity = Chunk.capacity(chunk);
    if (Chunk.isCompressed(chunk)) {
      writeUnsigned(to, capacity);
      writeUnsigned(to, Chunk.count(chunk));
      writeUnsigned(to, Chunk.bits(chunk));
      writeUnsigned(to, Memory.getLong(chunk + Chunk.FIRST_VALUE));
      writeUnsigned(to, Chunk.firstTime(chunk));
      writeUnsigned(to, Chunk.lastTime(chunk));
      writeUnsigned(to, Memory.getLong(chunk + Chunk.STEP));
      writeUnsigned(to, Memory.getLong(chunk + Chunk.LAST_VALUE));
      writeUnsigned(to, Chunk.window(chunk) >> 8);
      writeUnsigned(to, Chunk.window(chunk) & 0xff);
    } else {
      writeUnsigned(to, Chunk.firstTime(chunk));
      writeUnsigned(to, Chunk.count(chunk));
      writeUnsigned(to, capacity);
    }
    int used = Chunk.bytesFor(Chunk.bits(chunk));
    long data = padded.reserve(capacity);
    Memory.copy(Chunk.data(chunk), data, used);
    Memory.fill(data + used, capacity - used, (byte) 0);
    ModuleRdb.beginString(to);
    to.string(data, capacity);
  }

  /**
   * Loads a chunk, and verifies it by decoding it. Its samples must be later than {@code
   * afterTime}.
   */
  long load(long series, long afterTime, ValueSource from) throws IOException {
    boolean isCompressed = Series.encoding(series) == Encoding.COMPRESSED;
    long first = readUnsigned(from);
    long count = readUnsigned(from);
    long third = readUnsigned(from);
    long capacity = isCompressed ? first : third;
    long bits = isCompressed ? third : count * Samples.SAMPLE_BYTES * Byte.SIZE;
    long firstValue = isCompressed ? readUnsigned(from) : 0;
    long firstTime = isCompressed ? readUnsigned(from) : 0;
    for (int i = 0; isCompressed && i < STATE_FIELDS; i++) {
      readUnsigned(from);
    }
    ModuleRdb.readString(from);
    SeriesRdb.require(
        capacity == from.bytes()
            && capacity <= CAPACITY_MAX
            && bits >= 0
            && bits <= capacity * Byte.SIZE
            && count >= 0
            && count <= bits / 2 + 1,
        "chunk size");

    int used = Chunk.bytesFor((int) bits);
    long chunk =
        writer.create(
            series,
            Math.max(Math.max(used, (int) capacity), isCompressed ? 0 : Samples.SAMPLE_BYTES),
            used);
    long data = Chunk.data(chunk);
    Memory.copy(from.address(), data, Math.min(used, capacity));
    Memory.putInt(chunk + Chunk.COUNT, (int) count);
    Memory.putInt(chunk + Chunk.BITS, (int) bits);
    Memory.putLong(chunk + Chunk.FIRST_TIME, isCompressed ? firstTime : Memory.getLong(data));
    Memory.putLong(chunk + Chunk.FIRST_VALUE, isCompressed ? firstValue : Memory.getLong(data + 8));
    boolean isSound = isSound(chunk, afterTime);
    if (!isSound) {
      writer.free(chunk);
    }
    SeriesRdb.require(isSound, "chunk");
    ChunkWriter.endAt(chunk, reader);
    return chunk;
  }

  private boolean isSound(long chunk, long afterTime) {
    reader.open(chunk);
    long value = reader.value;
    for (long time = afterTime; reader.next(); time = reader.time, value = reader.value) {
      boolean lacksWindow =
          Chunk.isCompressed(chunk) && reader.window == Chunk.NO_WINDOW && reader.value != value;
      if (reader.time <= time
          || reader.window < 0
          || lacksWindow
          || reader.position > Chunk.bits(chunk)) {
        return false;
      }
    }
    return reader.position == Chunk.bits(chunk);
  }

  @Override
  public void close() {
    padded.close();
  }
}
