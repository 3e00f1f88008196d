package dev.millrace.engine.keyspace;

/**
 * How far the compaction of a value, or of a database's tables, has come. It holds numbers and no
 * address, and every number is checked against the structure before use: so it stays harmless
 * whatever commands do between two steps, even if they replace the value by one of another type.
 *
 * <p>Owned by: executor thread.
 */
public final class CompactionCursor {
  private int part;
  private long position;
  private long group;
  private long consumer;

  /** Which of the value's structures is being compacted, from 0. */
  public int part() {
    return part;
  }

  /** The bucket or rank in that structure, 0 at its beginning. */
  public long position() {
    return position;
  }

  /** The rank of a stream's consumer group. */
  public long group() {
    return group;
  }

  /** The rank of a consumer in that group. */
  public long consumer() {
    return consumer;
  }

  /** Goes on at a position; 0 means that the part is finished, and begins the next. */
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
