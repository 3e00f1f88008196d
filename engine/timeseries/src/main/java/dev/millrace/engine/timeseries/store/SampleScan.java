package dev.millrace.engine.timeseries.store;

import dev.millrace.engine.memory.SlabAllocator;

/**
 * Reads the samples of a series between two times, one chunk at a time. The series must not change
 * meanwhile.
 *
 * <p>Owned by: the thread that owns the keyspace.
 */
public final class SampleScan implements AutoCloseable {
  /** The samples of the last {@link #next}. */
  public final Samples samples = new Samples();

  private final ChunkTree chunks;
  private final ChunkReader reader = new ChunkReader();
  private Direction direction = Direction.FORWARD;
  private long chunk;
  private long from;
  private long to;

  SampleScan(SlabAllocator memory) {
    chunks = new ChunkTree(memory);
  }

  /** Begins a scan. Both times are inclusive. */
  public SampleScan open(long series, long fromTime, long toTime, Direction order) {
    samples.shrink();
    from = fromTime;
    to = toTime;
    direction = order;
    chunk = from > to ? 0 : chunks.seek(series, order == Direction.FORWARD ? from : to);
    return this;
  }

  /** Makes an open scan begin with the chunk that holds a time. */
  public SampleScan seek(long series, long time) {
    chunk = chunks.seek(series, time);
    return this;
  }

  /** Reads at least one sample, or returns false at the end. */
  public boolean next() {
    return next(Long.MAX_VALUE);
  }

  /**
   * Like {@link #next()}, for a caller that ends the scan once it has this many more samples. The
   * rest of their chunk may be left out.
   */
  public boolean next(long wanted) {
    boolean isForward = direction == Direction.FORWARD;
    while (chunk != 0
        && (isForward ? Chunk.firstTime(chunk) <= to : Chunk.lastTime(chunk) >= from)) {
      int count = isForward ? (int) Math.min(wanted, Chunk.count(chunk)) : Chunk.count(chunk);
      reader.openFrom(chunk, from);
      samples.size(reader.read(samples.reserve(count), count, to));
      chunk = isForward ? chunks.next() : chunks.previous();
      if (samples.size() > 0) {
        if (!isForward) {
          samples.reverse();
        }
        return true;
      }
    }
    return false;
  }

  @Override
  public void close() {
    samples.close();
  }
}
