package dev.millrace.engine.command.sort;

import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.SlabAllocator;
import dev.millrace.engine.struct.Element;

/**
 * A growable off-heap buffer of strings. Each is identified by its offset, which stays valid when
 * the buffer moves. Memory is held from the first addition until {@link #clear}.
 *
 * <p>Owned by: executor thread.
 */
final class TextStore {
  private static final long BYTES_MIN = 8 * 1024;

  private final SlabAllocator memory;
  private long base;
  private long capacity;
  private long used;

  TextStore(SlabAllocator memory) {
    this.memory = memory;
  }

  /** Appends an element, which must not point into this buffer; returns its position. */
  long add(Element text) {
    reserve(text.length());
    long at = used;
    used += text.copyTo(base + used);
    return at;
  }

  /** Appends bytes from outside this buffer; returns their position. */
  long add(long address, int bytes) {
    reserve(bytes);
    Memory.copy(address, base + used, bytes);
    long at = used;
    used += bytes;
    return at;
  }

  /** Appends a copy of a string that is already in this buffer. */
  void addCopy(long position, int bytes) {
    reserve(bytes);
    Memory.copy(base + position, base + used, bytes);
    used += bytes;
  }

  /** The address of a string, valid until the next addition. */
  long address(long position) {
    return base + position;
  }

  void truncate(long position) {
    used = position;
  }

  private void reserve(int more) {
    long needed = used + more;
    if (base == 0) {
      capacity = Math.max(BYTES_MIN, needed);
      base = memory.allocate(capacity);
    } else if (needed > capacity) {
      capacity = Math.max(needed, capacity * 2);
      base = memory.reallocate(base, capacity);
    }
  }

  /** Frees the buffer. */
  void clear() {
    if (base != 0) {
      memory.free(base);
    }
    base = 0;
    used = 0;
  }
}
