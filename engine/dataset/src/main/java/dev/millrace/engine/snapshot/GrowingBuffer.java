package dev.millrace.engine.snapshot;

import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.MemoryWatch;
import dev.millrace.engine.memory.Region;
import dev.millrace.engine.memory.Staging;
import org.jspecify.annotations.Nullable;

/**
 * An append-only off-heap buffer. It is allocated on the first append, and moves to an allocation
 * of twice the size when full.
 *
 * <p>Owned by: one thread.
 */
final class GrowingBuffer implements AutoCloseable {
  private final int initialBytes;
  private final boolean isStaged;
  private @Nullable Region region;
  private long size;

  GrowingBuffer(int initialBytes) {
    this(initialBytes, false);
  }

  private GrowingBuffer(int initialBytes, boolean isStaged) {
    this.initialBytes = initialBytes;
    this.isStaged = isStaged;
  }

  /** Creates a buffer for the strings of values, which {@link Staging#copy} may take out of it. */
  static GrowingBuffer staged(int initialBytes) {
    return new GrowingBuffer(initialBytes, true);
  }

  /** The buffer's address, valid until the next append; 0 if not yet allocated. */
  long address() {
    return region == null ? 0 : region.address();
  }

  long size() {
    return size;
  }

  /** Empties the buffer, and frees its memory if it has grown large. */
  void clear() {
    size = 0;
    if (region != null && region.bytes() > 16L * initialBytes) {
      close();
    }
  }

  /** Empties the buffer, and keeps its memory. */
  void rewind() {
    size = 0;
  }

  /** Appends {@code bytes} uninitialized bytes and returns their address. */
  long extend(long bytes) {
    long needed = size + bytes;
    Region current = region;
    if (current == null || needed > current.bytes()) {
      current = grow(current, needed);
    }
    long at = current.address() + size;
    size = needed;
    return at;
  }

  void append(long address, long bytes) {
    MemoryWatch.require(bytes);
    Memory.copy(address, extend(bytes), bytes);
  }

  void append(byte[] source, int offset, int length) {
    Memory.put(extend(length), source, offset, length);
  }

  private Region grow(@Nullable Region full, long needed) {
    long doubled = full == null ? initialBytes : 2 * full.bytes();
    Region larger = Region.sparse(Math.max(needed, doubled));
    if (full != null) {
      Staging.move(full.address(), larger.address(), size);
      unmap(full);
    }
    if (isStaged) {
      Staging.open(larger.address(), larger.bytes());
    }
    region = larger;
    return larger;
  }

  private void unmap(Region old) {
    if (isStaged) {
      Staging.close(old.address(), old.bytes());
    }
    old.close();
  }

  @Override
  public void close() {
    if (region != null) {
      unmap(region);
      region = null;
    }
    size = 0;
  }
}
