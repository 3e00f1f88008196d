package dev.millrace.engine.value;

import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.SlabAllocator;
import dev.millrace.engine.memory.Staging;
import dev.millrace.engine.struct.Element;

/**
 * A growable off-heap buffer, used to keep a copy of bytes that may be moved or freed.
 *
 * <p>Owned by: executor thread.
 */
public final class ByteRun implements AutoCloseable {
  private static final int BYTES = 64;

  private final SlabAllocator memory;
  private long block;
  private int capacity;
  private int length;

  public ByteRun(SlabAllocator memory) {
    this.memory = memory;
  }

  public long address() {
    return block;
  }

  public int length() {
    return length;
  }

  public void set(long address, int bytes) {
    reserve(bytes);
    Staging.copy(address, block, bytes);
    length = bytes;
  }

  public void set(byte[] bytes) {
    reserve(bytes.length);
    Memory.put(block, bytes, 0, bytes.length);
    length = bytes.length;
  }

  /** Copies an element's text. */
  public void set(Element element) {
    reserve(element.length());
    length = element.copyTo(block);
  }

  private void reserve(int bytes) {
    if (block == 0 || bytes > capacity) {
      close();
      capacity = Math.max(BYTES, bytes);
      block = memory.allocate(capacity);
    }
  }

  @Override
  public void close() {
    if (block != 0) {
      memory.free(block);
      block = 0;
    }
  }
}
