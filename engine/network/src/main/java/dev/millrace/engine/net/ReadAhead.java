package dev.millrace.engine.net;

import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.Region;
import java.util.ArrayDeque;

/**
 * Buffers a client's further requests while one of its commands is waiting. They are kept as raw
 * bytes to save memory. Decoding would build an index on the Java heap, and for short commands that
 * index is larger than the commands themselves.
 *
 * <p>Owned by: the connection's event loop. Any thread may call {@link #bytes}.
 */
final class ReadAhead {
  /** Size of one buffer chunk. Its pages use physical memory only once they are written. */
  static final int CHUNK_BYTES = 1 << 20;

  private final ArrayDeque<Region> chunks = new ArrayDeque<>(0);

  /** The position of the oldest byte in the first chunk. */
  private int start;

  /** The position after the newest byte in the last chunk. */
  private int end;

  private volatile long bytes;

  boolean isEmpty() {
    return chunks.isEmpty();
  }

  long bytes() {
    return bytes;
  }

  void append(long address, int length) {
    for (int done = 0; done < length; ) {
      if (chunks.isEmpty() || end == CHUNK_BYTES) {
        chunks.addLast(new Region(CHUNK_BYTES));
        end = 0;
      }
      int piece = Math.min(length - done, CHUNK_BYTES - end);
      Memory.copy(address + done, chunks.getLast().address() + end, piece);
      end += piece;
      done += piece;
    }
    count(length);
  }

  /** The address of the oldest byte. The buffer must not be empty. */
  long address() {
    return chunks.getFirst().address() + start;
  }

  /** The number of contiguous bytes at {@link #address}. */
  int contiguousBytes() {
    return (chunks.size() == 1 ? end : CHUNK_BYTES) - start;
  }

  /** Removes the oldest bytes, at most {@link #contiguousBytes}. */
  void skip(int length) {
    start += length;
    count(-length);
    if (contiguousBytes() == 0) {
      chunks.removeFirst().close();
      start = 0;
    }
  }

  void clear() {
    chunks.forEach(Region::close);
    chunks.clear();
    start = 0;
    bytes = 0;
  }

  private void count(int change) {
    long total = bytes + change;
    bytes = total;
  }
}
