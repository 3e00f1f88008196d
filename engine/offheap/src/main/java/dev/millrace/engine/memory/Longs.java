package dev.millrace.engine.memory;

import org.jspecify.annotations.Nullable;

/**
 * A growable off-heap array of longs, for per-command results that may have millions of entries,
 * too many for the small Java heap. Memory is allocated lazily, doubles when full, and is reused by
 * the next command unless it has grown large.
 *
 * <p>Owned by: one thread.
 */
public final class Longs implements AutoCloseable {
  private static final int CAPACITY_MIN = 512;
  private static final int CAPACITY_KEPT = 8192;

  private @Nullable Region region;
  private long base;
  private long capacity;
  private long size;

  public long size() {
    return size;
  }

  /** Ensures capacity for one more value, so that the next {@link #add} cannot fail. */
  public void ensureCapacity() {
    if (size == capacity) {
      grow();
    }
  }

  /** Appends a value. */
  public void add(long value) {
    ensureCapacity();
    Memory.putLong(base + Long.BYTES * size, value);
    size++;
  }

  /** Returns the value at a zero-based index. */
  public long get(long index) {
    assert index >= 0 && index < size : index + " of " + size;
    return Memory.getLong(base + Long.BYTES * index);
  }

  /** Replaces the value at a zero-based index. */
  public void set(long index, long value) {
    assert index >= 0 && index < size : index + " of " + size;
    Memory.putLong(base + Long.BYTES * index, value);
  }

  /** Truncates the array to {@code newSize} values. */
  public void truncate(long newSize) {
    assert newSize >= 0 && newSize <= size : newSize + " of " + size;
    size = newSize;
  }

  /** Empties the array, and frees its memory if it has grown large. */
  public void clear() {
    size = 0;
    if (capacity > CAPACITY_KEPT) {
      close();
    }
  }

  @Override
  public void close() {
    if (region != null) {
      region.close();
    }
    region = null;
    base = 0;
    capacity = 0;
    size = 0;
  }

  private void grow() {
    long larger = Math.max(CAPACITY_MIN, capacity * 2);
    Region grown = new Region(larger * Long.BYTES);
    if (region != null) {
      Memory.copy(base, grown.address(), size * Long.BYTES);
      region.close();
    }
    region = grown;
    base = grown.address();
    capacity = larger;
  }
}
