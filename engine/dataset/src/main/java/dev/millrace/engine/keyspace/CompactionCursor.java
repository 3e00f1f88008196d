package dev.millrace.engine.keyspace;

/**
 * The defragmentation progress within a value or a database's tables. It holds no addresses, and
 * its indexes are validated before use, so it stays safe even if a command replaces the value with
 * another type between steps.
 *
 * <p>Owned by: executor thread.
 */
public final class CompactionCursor {
  private int part;
  private long position;
  private long group;
  private long consumer;

  /** The zero-based index of the value's substructure being compacted. */
  public int part() {
    return part;
  }

  /** The bucket or rank within the current substructure, starting at 0. */
  public long position() {
    return position;
  }

  /** The rank of a stream's consumer group. */
  public long group() {
    return group;
  }

  /** The rank of a consumer within the current group. */
  public long consumer() {
    return consumer;
  }

  /** Sets the next position; 0 finishes the current part and starts the next. */
  public void advance(long nextPosition) {
    position = nextPosition;
    if (nextPosition == 0) {
      part++;
    }
  }

  /** Begins a part of a stream's group or consumer. */
  public void begin(int newPart, long groupRank, long consumerRank) {
    part = newPart;
    position = 0;
    group = groupRank;
    consumer = consumerRank;
  }

  void reset() {
    begin(0, 0, 0);
  }
}
