package dev.millrace.engine.keyspace;

/**
 * A queue of longs in a growable ring buffer. Adding allocates only when the buffer has to grow.
 */
final class LongQueue {
  private long[] ring = new long[64];
  private int head;
  private int size;

  void add(long value) {
    if (size == ring.length) {
      long[] wider = new long[ring.length * 2];
      int untilEnd = ring.length - head;
      System.arraycopy(ring, head, wider, 0, untilEnd);
      System.arraycopy(ring, 0, wider, untilEnd, head);
      ring = wider;
      head = 0;
    }
    ring[(head + size) & (ring.length - 1)] = value;
    size++;
  }

  long peek() {
    return get(0);
  }

  /** The value with this many others ahead of it. */
  long get(int index) {
    assert index < size;
    return ring[(head + index) & (ring.length - 1)];
  }

  long remove() {
    long value = peek();
    head = (head + 1) & (ring.length - 1);
    size--;
    return value;
  }

  int size() {
    return size;
  }

  boolean isEmpty() {
    return size == 0;
  }
}
