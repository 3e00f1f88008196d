package dev.millrace.engine.keyspace;

/**
 * Remembers how far defragmentation has got in a value or in a database's tables.
 *
 * <p>A command may change the value between two steps, or even replace it with another type. The
 * cursor stays safe to use, because it holds no addresses, and its indexes are validated before
 * use.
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

  /**
   * Where defragmentation continues: a bucket index in a dict, or a rank in a tree. Starts at 0.
   */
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
   * Records where the next step continues. Pass 0 when the current structure is finished; the
   * cursor then moves on to the next one ({@link #part}).
   */
  public void advance(long nextPosition) {
    position = nextPosition;
    if (nextPosition == 0) {
      part++;
    }
  }

  /**
   * Moves on to another consumer group or consumer while a Redis Stream is being defragmented.
   *
   * @param newPart the index of the internal structure to start with; see {@link #part}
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
