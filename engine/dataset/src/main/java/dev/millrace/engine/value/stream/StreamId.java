package dev.millrace.engine.value.stream;

/**
 * A mutable, reusable stream entry ID: a millisecond timestamp and a sequence number, both unsigned
 * 64-bit.
 *
 * <p>Owned by: executor thread.
 */
public final class StreamId {
  /** The maximum unsigned value of either part. */
  public static final long MAX = -1;

  /** Timestamp in milliseconds. */
  public long millis;

  /** Sequence number within the millisecond. */
  public long sequence;

  public StreamId() {}

  /** Negative, zero or positive as one ID comes before, equals or comes after the other. */
  public static int compare(long millis, long sequence, long otherMillis, long otherSequence) {
    int byTime = Long.compareUnsigned(millis, otherMillis);
    return byTime != 0 ? byTime : Long.compareUnsigned(sequence, otherSequence);
  }

  public void set(long newMillis, long newSequence) {
    millis = newMillis;
    sequence = newSequence;
  }

  public void set(StreamId other) {
    set(other.millis, other.sequence);
  }

  /** Sets the ID to 0-0, which precedes every entry. */
  public void setMin() {
    set(0, 0);
  }

  /** Sets the ID to the maximum. */
  public void setMax() {
    set(MAX, MAX);
  }

  public boolean isMin() {
    return (millis | sequence) == 0;
  }

  public boolean isMax() {
    return (millis & sequence) == MAX;
  }

  public int compareTo(long otherMillis, long otherSequence) {
    return compare(millis, sequence, otherMillis, otherSequence);
  }

  public int compareTo(StreamId other) {
    return compare(millis, sequence, other.millis, other.sequence);
  }

  /** Advances to the next ID; at the maximum, returns false and leaves it unchanged. */
  public boolean increment() {
    if (isMax()) {
      return false;
    }
    sequence++;
    if (sequence == 0) {
      millis++;
    }
    return true;
  }

  /** Steps to the previous ID; at 0-0, returns false and leaves it unchanged. */
  public boolean decrement() {
    if (isMin()) {
      return false;
    }
    if (sequence == 0) {
      millis--;
    }
    sequence--;
    return true;
  }

  @Override
  public String toString() {
    return Long.toUnsignedString(millis) + "-" + Long.toUnsignedString(sequence);
  }
}
