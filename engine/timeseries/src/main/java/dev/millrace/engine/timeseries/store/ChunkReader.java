package dev.millrace.engine.timeseries.store;

import dev.millrace.engine.memory.Memory;

/**
 * Decodes a {@link Chunk}. Its state after some samples is the encoder's state after the same
 * samples, so a chunk can be cut and continued anywhere. It never reads beyond the used words, even
 * in corrupt data.
 *
 * <p>Owned by: the thread that owns the keyspace.
 */
final class ChunkReader {
  private boolean isCompressed;
  private long data;
  private int lastWord;
  private int count;

  // The state after the samples read so far. Before the first, time and value are already its own.
  int index;
  int position;
  long time;
  long value;
  long step;
  int window;

  void open(long chunk) {
    isCompressed = Chunk.isCompressed(chunk);
    data = Chunk.data(chunk);
    lastWord = Math.max(0, Chunk.bytesFor(Chunk.bits(chunk)) - Long.BYTES);
    count = Chunk.count(chunk);
    index = 0;
    position = 0;
    time = Chunk.firstTime(chunk);
    value = Memory.getLong(chunk + Chunk.FIRST_VALUE);
    step = 0;
    window = Chunk.NO_WINDOW;
  }

  /** Opens a chunk, or a copy of it, at the place that another reader has reached. */
  void openAt(long chunk, ChunkReader other) {
    open(chunk);
    index = other.index;
    position = other.position;
    time = other.time;
    value = other.value;
    step = other.step;
    window = other.window;
  }

  /** Opens a chunk, and skips the samples before a time. */
  void openFrom(long chunk, long firstTime) {
    open(chunk);
    if (Memory.getInt(chunk + Chunk.BOOKMARK_INDEX) > 0
        && Memory.getLong(chunk + Chunk.BOOKMARK_TIME) < firstTime) {
      index = Memory.getInt(chunk + Chunk.BOOKMARK_INDEX);
      position = Memory.getInt(chunk + Chunk.BOOKMARK_POSITION);
      time = Memory.getLong(chunk + Chunk.BOOKMARK_TIME);
      value = Memory.getLong(chunk + Chunk.BOOKMARK_VALUE);
      step = Memory.getLong(chunk + Chunk.BOOKMARK_STEP);
      window = Memory.getShort(chunk + Chunk.BOOKMARK_WINDOW);
    }
    skipThrough(firstTime - 1);
  }

  /** Moves the bookmark of the open chunk here. */
  void bookmark(long chunk) {
    Memory.putInt(chunk + Chunk.BOOKMARK_INDEX, index);
    Memory.putInt(chunk + Chunk.BOOKMARK_POSITION, position);
    Memory.putLong(chunk + Chunk.BOOKMARK_TIME, time);
    Memory.putLong(chunk + Chunk.BOOKMARK_VALUE, value);
    Memory.putLong(chunk + Chunk.BOOKMARK_STEP, step);
    Memory.putShort(chunk + Chunk.BOOKMARK_WINDOW, (short) window);
  }

  boolean next() {
    return read(0, 1, Long.MAX_VALUE) == 1;
  }

  /** Skips the samples up to and including a time, and returns their number. */
  int skipThrough(long lastTime) {
    return read(0, count, lastTime);
  }

  /**
   * Reads the samples up to and including a time, and returns their number.
   *
   * @param out receives them in the layout of {@link Samples}; 0 to discard them
   */
  int read(long out, int countMax, long lastTime) {
    int start = index;
    int end = start + Math.min(countMax, count - start);
    if (!isCompressed) {
      readUncompressed(out, end, lastTime);
    } else if (start > 0) {
      decode(out, end, lastTime);
    } else if (end > 0 && time <= lastTime) {
      index = 1;
      decode(emit(out, time, value), end, lastTime);
    }
    return index - start;
  }

  private static long emit(long out, long time, long value) {
    if (out == 0) {
      return 0;
    }
    Memory.putLong(out, time);
    Memory.putLong(out + 8, value);
    return out + Samples.SAMPLE_BYTES;
  }

  private void readUncompressed(long out, int end, long lastTime) {
    long first = data + (long) index * Samples.SAMPLE_BYTES;
    for (int high = end; index < high; ) {
      int middle = (index + high) >>> 1;
      if (Memory.getLong(data + (long) middle * Samples.SAMPLE_BYTES) <= lastTime) {
        index = middle + 1;
      } else {
        high = middle;
      }
    }
    long after = data + (long) index * Samples.SAMPLE_BYTES;
    position = index * Samples.SAMPLE_BYTES * Byte.SIZE;
    if (after > first) {
      time = Memory.getLong(after - 16);
      value = Memory.getLong(after - 8);
      if (out != 0) {
        Memory.copy(first, out, after - first);
      }
    }
  }

  /** The inner loop of every query. It keeps the state in local variables, and so in registers. */
  private void decode(long out, int end, long lastTime) {
    int at = position;
    long now = time;
    long bits = value;
    long delta = step;
    int trailing = window & 0xff;
    int length = Long.SIZE - (window >> 8) - trailing;
    int i = index;
    for (; i < end; i++) {
      long word = peek(at);
      int valueAt = at + 1;
      long nextDelta = delta;
      if ((word & 1) == 0) {
        word >>>= 1;
      } else {
        int timeClass = Math.min(Long.numberOfTrailingZeros(~word), Chunk.TIME_CLASS_MAX);
        int prefix = Math.min(timeClass + 1, Chunk.TIME_CLASS_MAX);
        int width = Chunk.timeWidth(timeClass);
        nextDelta += bitsAt(at + prefix, width) << -width >> -width;
        valueAt = at + prefix + width;
        word = peek(valueAt);
      }
      if (now + nextDelta > lastTime) {
        break;
      }
      delta = nextDelta;
      now += delta;
      if ((word & 1) == 0) {
        at = valueAt + 1;
      } else {
        at = valueAt + 2;
        if ((word & 2) != 0) {
          length = ((int) word >>> 7 & 63) + 1;
          trailing = Long.SIZE - ((int) word >>> 2 & 31) - length;
          at += 11;
        }
        bits ^= bitsAt(at, length) << trailing;
        at += length;
      }
      out = emit(out, now, bits);
    }
    index = i;
    position = at;
    time = now;
    value = bits;
    step = delta;
    window = (Long.SIZE - length - trailing) << 8 | trailing;
  }

  /** Returns 1 to 64 bits. */
  long bitsAt(int at, int width) {
    long bits = peek(at);
    if (width > 56) {
      bits |= peek(at + 32) << 32;
    }
    return bits & -1L >>> -width;
  }

  /** Returns the next 57 or more bits, or as many as remain. */
  private long peek(int at) {
    int offset = Math.min(at >>> 3, lastWord);
    return Memory.getLong(data + offset) >>> (at - (offset << 3));
  }
}
