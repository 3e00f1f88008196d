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

  /** The zero-based index of the internal structure (such as a dict or tree) being defragmented. */
  public int part() {
    return part;
  }

  /** The bucket or rank within the current substructure, starting at 0. */
  public long position() {
    return position;
  }

  /** For a Redis Stream: the index of the consumer group being defragmented. */
  public long group() {
    return group;
  }

  /** For a Redis Stream: the index of the current consumer within its group. */
  public long consumer() {
    return consumer;
  }

  /**
   * Sets the next position. A position of 0 means that the current {@link #part} is done, and moves
   * to the next part.
   */
  public void advance(long nextPosition) {
    position = nextPosition;
    if (nextPosition == 0) {
      part++;
    }
  }

  /**
   * Selects a consumer group and a consumer of a Redis Stream, and moves to the start of one of
   * their internal structures ({@link #part}).
   */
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
