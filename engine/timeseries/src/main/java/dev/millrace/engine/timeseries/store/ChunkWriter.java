package dev.millrace.engine.timeseries.store;

import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.Scratch;
import dev.millrace.engine.memory.SlabAllocator;

/**
 * Creates, extends and edits {@link Chunk}s, and accounts for their memory in their {@link Series}.
 *
 * <p>An edit encodes again from the changed sample only until the encoder's state equals the old
 * stream's, usually after a few samples. The remaining bits are then copied.
 *
 * <p>Owned by: the thread that owns the keyspace.
 */
final class ChunkWriter implements AutoCloseable {
  /** The step by which an edit raises the capacity of a full compressed chunk. */
  private static final int GROWTH_BYTES = 32;

  private static final int WINDOW_BITS = 11;

  private final SlabAllocator memory;
  private final Scratch scratch = new Scratch();
  private final ChunkReader rest = new ChunkReader();

  /** A copy of the chunk that is being edited, as it was before {@link #cut}. */
  private long original;

  ChunkWriter(SlabAllocator memory) {
    this.memory = memory;
  }

  long create(long series, int capacity, int dataBytes) {
    long data = memory.allocateZeroed(Math.max(dataBytes, Samples.SAMPLE_BYTES));
    long chunk = memory.allocateZeroed(Chunk.BYTES);
    Memory.putLong(chunk + Chunk.DATA, data);
    Memory.putInt(chunk + Chunk.CAPACITY, capacity);
    Memory.putShort(chunk + Chunk.WINDOW, (short) Chunk.NO_WINDOW);
    Memory.putByte(chunk + Chunk.ENCODING, Series.encoding(series).code);
    Series.addBytes(series, bytesOf(chunk));
    return chunk;
  }

  long copy(long series, long chunk) {
    long copy = create(series, 0, Chunk.bytesFor(Chunk.bits(chunk)));
    copyTo(chunk, copy, Chunk.data(copy));
    return copy;
  }

  private static void copyTo(long chunk, long header, long data) {
    Memory.copy(chunk, header, Chunk.BYTES);
    Memory.putLong(header + Chunk.DATA, data);
    Memory.copy(Chunk.data(chunk), data, Chunk.bytesFor(Chunk.bits(chunk)));
  }

  long bytesOf(long chunk) {
    return Chunk.BYTES + memory.accountedBytesOf(Chunk.data(chunk));
  }

  void free(long chunk) {
    memory.free(Chunk.data(chunk));
    memory.free(chunk);
  }

  /** Appends a sample. Returns false, without any change, if it exceeds the capacity. */
  boolean append(long series, long chunk, long time, long value) {
    int count = Chunk.count(chunk);
    if (!Chunk.isCompressed(chunk)) {
      if (!reserve(series, chunk, 2 * Long.SIZE)) {
        return false;
      }
      put(chunk, time, Long.SIZE);
      put(chunk, value, Long.SIZE);
    } else if (count > 0 && !encode(series, chunk, time, value)) {
      return false;
    }
    if (count == 0) {
      Memory.putLong(chunk + Chunk.FIRST_TIME, time);
      Memory.putLong(chunk + Chunk.FIRST_VALUE, value);
    }
    Memory.putLong(chunk + Chunk.LAST_TIME, time);
    Memory.putLong(chunk + Chunk.LAST_VALUE, value);
    Memory.putInt(chunk + Chunk.COUNT, count + 1);
    return true;
  }

  /** Appends a sample, and raises the capacity if necessary. */
  void appendAnyway(long series, long chunk, long time, long value) {
    while (!append(series, chunk, time, value)) {
      raiseCapacity(chunk);
    }
  }

  private static void raiseCapacity(long chunk) {
    int step = Chunk.isCompressed(chunk) ? GROWTH_BYTES : Samples.SAMPLE_BYTES;
    Memory.putInt(chunk + Chunk.CAPACITY, Chunk.capacity(chunk) + step);
  }

  private boolean encode(long series, long chunk, long time, long value) {
    long step = time - Chunk.lastTime(chunk);
    long change = step - Memory.getLong(chunk + Chunk.STEP);
    int needed = change == 0 ? 0 : 65 - Long.numberOfLeadingZeros(change < 0 ? ~change : change);
    int timeClass = 0;
    while (Chunk.timeWidth(timeClass) < needed) {
      timeClass++;
    }
    int prefix = Math.min(timeClass + 1, Chunk.TIME_CLASS_MAX);
    int width = Chunk.timeWidth(timeClass);

    long xor = value ^ Memory.getLong(chunk + Chunk.LAST_VALUE);
    int window = Chunk.window(chunk);
    int control = 0;
    int controlBits = 1;
    int length = 0;
    if (xor != 0) {
      int leading = Math.min(Long.numberOfLeadingZeros(xor), 31);
      int trailing = Long.numberOfTrailingZeros(xor);
      int exact = Long.SIZE - leading - trailing;
      length = Long.SIZE - (window >> 8) - (window & 0xff);
      control = 1;
      controlBits = 2;
      if (leading < window >> 8 || trailing < (window & 0xff) || exact + WINDOW_BITS <= length) {
        window = leading << 8 | trailing;
        length = exact;
        control = 3 | leading << 2 | (exact - 1) << 7;
        controlBits += WINDOW_BITS;
      }
    }
    if (!reserve(series, chunk, prefix + width + controlBits + length)) {
      return false;
    }
    if (timeClass == 0) {
      put(chunk, (long) control << 1, 1 + controlBits);
    } else {
      put(chunk, (1 << timeClass) - 1, prefix);
      put(chunk, change, width);
      put(chunk, control, controlBits);
    }
    put(chunk, xor >>> (window & 0xff), length);
    Memory.putLong(chunk + Chunk.STEP, step);
    Memory.putShort(chunk + Chunk.WINDOW, (short) window);
    return true;
  }

  private boolean reserve(long series, long chunk, int moreBits) {
    int bytes = Chunk.bytesFor(Chunk.bits(chunk) + moreBits);
    if (bytes > Chunk.capacity(chunk)) {
      return false;
    }
    if (bytes > Chunk.bytesFor(Chunk.bits(chunk))
        && bytes > memory.usableBytes(Chunk.data(chunk))) {
      resize(series, chunk, Math.min(2 * bytes, Chunk.capacity(chunk)));
    }
    return true;
  }

  private void resize(long series, long chunk, int bytes) {
    long before = bytesOf(chunk);
    Memory.putLong(chunk + Chunk.DATA, memory.reallocate(Chunk.data(chunk), bytes));
    Series.addBytes(series, bytesOf(chunk) - before);
  }

  /** Frees the memory beyond the used words. */
  void shrink(long series, long chunk) {
    resize(series, chunk, Math.max(Samples.SAMPLE_BYTES, Chunk.bytesFor(Chunk.bits(chunk))));
  }

  private static void put(long chunk, long value, int width) {
    if (width > 0) {
      int at = Chunk.bits(chunk);
      long word = Chunk.data(chunk) + (at >>> 6 << 3);
      int used = at & 63;
      long bits = value & -1L >>> -width;
      Memory.putLong(word, used == 0 ? bits : Memory.getLong(word) | bits << used);
      if (used + width > Long.SIZE) {
        Memory.putLong(word + Long.BYTES, bits >>> -used);
      }
      Memory.putInt(chunk + Chunk.BITS, at + width);
    }
  }

  /**
   * Truncates a chunk to the samples that a reader has read. Returns a reader of the others, for
   * {@link #appendRest}.
   */
  ChunkReader cut(long chunk, ChunkReader at) {
    original = scratch.reserve((long) Chunk.BYTES + Chunk.bytesFor(Chunk.bits(chunk)));
    copyTo(chunk, original, original + Chunk.BYTES);
    rest.openAt(original, at);
    endAt(chunk, at);
    at.bookmark(chunk);
    return rest;
  }

  /** Makes a reader's state the state at the end of the chunk. */
  static void endAt(long chunk, ChunkReader at) {
    Memory.putInt(chunk + Chunk.COUNT, at.index);
    Memory.putInt(chunk + Chunk.BITS, at.position);
    Memory.putLong(chunk + Chunk.LAST_TIME, at.time);
    Memory.putLong(chunk + Chunk.LAST_VALUE, at.value);
    Memory.putLong(chunk + Chunk.STEP, at.step);
    Memory.putShort(chunk + Chunk.WINDOW, (short) at.window);
    if (at.index == 0) {
      Memory.fill(chunk, Chunk.DATA, (byte) 0);
    }
    if ((at.position & 63) != 0) {
      long word = Chunk.data(chunk) + (at.position >>> 6 << 3);
      Memory.putLong(word, Memory.getLong(word) & -1L >>> -at.position);
    }
  }

  /** Appends the unread samples of the last {@link #cut}. */
  void appendRest(long series, long chunk) {
    while (rest.next()) {
      appendAnyway(series, chunk, rest.time, rest.value);
      if (rest.step == Memory.getLong(chunk + Chunk.STEP) && rest.window == Chunk.window(chunk)) {
        copyRest(series, chunk);
        break;
      }
    }
    scratch.done();
  }

  private void copyRest(long series, long chunk) {
    int end = Chunk.bits(original);
    while (!reserve(series, chunk, end - rest.position)) {
      raiseCapacity(chunk);
    }
    int at = rest.position;
    int head = Math.min(end - at, -Chunk.bits(chunk) & 63);
    put(chunk, head == 0 ? 0 : rest.bitsAt(at, head), head);
    at += head;
    long word = Chunk.data(chunk) + (Chunk.bits(chunk) >>> 3);
    Memory.putInt(chunk + Chunk.BITS, Chunk.bits(chunk) + end - at);
    if (at < end) {
      int words = (end - at - 1) / Long.SIZE;
      copyShifted(Chunk.data(original) + (at >>> 6 << 3), at & 63, word, words);
      at += words * Long.SIZE;
      Memory.putLong(word + (long) words * Long.BYTES, rest.bitsAt(at, end - at));
    }
    Memory.copy(original + Chunk.LAST_TIME, chunk + Chunk.LAST_TIME, Chunk.DATA - Chunk.LAST_TIME);
    Memory.putShort(chunk + Chunk.WINDOW, (short) Chunk.window(original));
    Memory.putInt(chunk + Chunk.COUNT, Chunk.count(chunk) + Chunk.count(original) - rest.index);
  }

  /** Copies words that begin {@code skipped} bits into the source. It reads one word more. */
  private static void copyShifted(long from, int skipped, long to, int words) {
    long low = Memory.getLong(from);
    for (int i = 0; i < words; i++) {
      long high = Memory.getLong(from + 8L * i + 8);
      // Two shifts, because one by 64 would do nothing.
      Memory.putLong(to + 8L * i, low >>> skipped | high << 1 << (63 - skipped));
      low = high;
    }
  }

  @Override
  public void close() {
    scratch.close();
  }
}
