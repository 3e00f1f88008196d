package dev.millrace.engine.timeseries.store;

import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.Scratch;

/**
 * An off-heap array of samples: a time and a value, 8 bytes each.
 *
 * <p>Owned by: the thread that owns the keyspace.
 */
public final class Samples implements AutoCloseable {
  static final int SAMPLE_BYTES = 16;

  private final Scratch memory = new Scratch();
  private long base;
  private int size;

  /** Empties the array and makes room for this many samples. Returns their address. */
  long reserve(int capacity) {
    base = memory.reserve((long) capacity * SAMPLE_BYTES);
    size = 0;
    return base;
  }

  public int size() {
    return size;
  }

  /** Keeps the first samples. */
  public void size(int count) {
    size = count;
  }

  public long time(int index) {
    return Memory.getLong(base + (long) index * SAMPLE_BYTES);
  }

  public double value(int index) {
    return Double.longBitsToDouble(Memory.getLong(base + (long) index * SAMPLE_BYTES + 8));
  }

  public void set(int index, long time, double value) {
    Memory.putLong(base + (long) index * SAMPLE_BYTES, time);
    Memory.putLong(base + (long) index * SAMPLE_BYTES + 8, Double.doubleToRawLongBits(value));
  }

  /** Replaces the content by one sample. */
  public void setOnly(long time, double value) {
    reserve(1);
    set(size++, time, value);
  }

  void reverse() {
    for (int low = 0, high = size - 1; low < high; low++, high--) {
      long time = time(low);
      double value = value(low);
      set(low, time(high), value(high));
      set(high, time, value);
    }
  }

  /** Gives back the memory that an unusually large chunk needed. */
  void shrink() {
    memory.done();
  }

  @Override
  public void close() {
    memory.close();
  }
}
