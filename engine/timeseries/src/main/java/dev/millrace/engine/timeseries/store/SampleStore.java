package dev.millrace.engine.timeseries.store;

import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.SlabAllocator;

/**
 * Adds and deletes the samples of a series. Where chunks begin depends only on the writes that
 * succeeded, so replicas drop the same chunks for retention.
 *
 * <p>Callers notify the snapshot first, by {@link Database#aboutToChange}. Owned by: the thread
 * that owns the keyspace.
 */
public final class SampleStore {
  /** A chunk is split once late samples have grown it to this multiple of the chunk size. */
  private static final double SPLIT_FACTOR = 1.2;

  private final ChunkWriter writer;
  private final ChunkWalks walks;
  private final ChunkTree chunks;
  private final ChunkReader reader = new ChunkReader();
  private final ChunkReader duplicate = new ChunkReader();

  SampleStore(SlabAllocator memory, ChunkWriter writer, ChunkWalks walks) {
    this.writer = writer;
    this.walks = walks;
    this.chunks = new ChunkTree(memory);
  }

  /** Whether a sample at this time would be the newest. */
  public static boolean isNewest(long series, long time) {
    return time > Series.lastTime(series) || Series.count(series) == 0;
  }

  /** Stores a sample. Returns false, without any change, if the policy refuses a duplicate. */
  public boolean put(long series, long time, double value, DuplicatePolicy policy) {
    if (!isNewest(series, time)) {
      return insert(series, time, value, policy);
    }
    long chunk = Series.newest(series);
    walks.aboutToChange(series, chunk);
    if (!writer.append(series, chunk, time, bitsOf(value))) {
      dropExpiredChunks(series);
      chunk = writer.create(series, Series.chunkSize(series), 0);
      writer.appendAnyway(series, chunk, time, bitsOf(value));
      link(series, chunk);
    } else if (Series.count(series) == 0) {
      chunks.rekey(series, chunk, 0);
    }
    Series.addCount(series, 1);
    return true;
  }

  /** Arithmetic gives NaNs of different bits on different CPUs, so only one NaN is stored. */
  private static long bitsOf(double value) {
    return Double.doubleToLongBits(value);
  }

  private void link(long series, long chunk) {
    walks.added(series, chunk);
    chunks.add(series, chunk);
  }

  private void dropExpiredChunks(long series) {
    long from = Series.retainedFrom(series);
    for (long chunk = chunks.seek(series, 0);
        Chunk.lastTime(chunk) < from;
        chunk = chunks.seek(series, 0)) {
      drop(series, chunk);
    }
  }

  private void drop(long series, long chunk) {
    chunks.remove(series, chunk);
    Series.addCount(series, -Chunk.count(chunk));
    Series.addBytes(series, -writer.bytesOf(chunk));
    if (!walks.adopt(series, chunk)) {
      writer.free(chunk);
    }
  }

  private long readUpTo(long series, long time) {
    long chunk = chunks.seek(series, time);
    reader.openFrom(chunk, time);
    return chunk;
  }

  /** Like {@link #put}, but grows a chunk even for the newest sample. */
  public boolean insert(long series, long time, double offered, DuplicatePolicy policy) {
    long chunk = readUpTo(series, time);
    double value = offered;
    boolean isStored = false;
    duplicate.openAt(chunk, reader);
    if (duplicate.skipThrough(time) > 0) {
      double stored = Double.longBitsToDouble(duplicate.value);
      if (policy.refuses(stored, offered)) {
        return false;
      }
      value = policy.merge(stored, offered);
      isStored = bitsOf(value) == duplicate.value;
    }
    walks.aboutToChange(series, chunk);
    if (Chunk.capacity(chunk) > Series.chunkSize(series) * SPLIT_FACTOR && Chunk.count(chunk) > 1) {
      split(series, chunk);
      chunk = readUpTo(series, time);
    }
    if (isStored) {
      reader.bookmark(chunk);
      return true;
    }
    long firstTime = Chunk.firstTime(chunk);
    Series.addCount(series, 1L - writer.cut(chunk, reader).skipThrough(time));
    writer.appendAnyway(series, chunk, time, bitsOf(value));
    writer.appendRest(series, chunk);
    chunks.rekey(series, chunk, firstTime);
    return true;
  }

  private void split(long series, long chunk) {
    long upper = writer.create(series, Chunk.capacity(chunk), 0);
    reader.open(chunk);
    reader.read(0, (Chunk.count(chunk) + 1) / 2, Long.MAX_VALUE);
    writer.cut(chunk, reader);
    writer.appendRest(series, upper);
    fitCapacity(series, chunk);
    fitCapacity(series, upper);
    link(series, upper);
  }

  /**
   * Gives half of a split chunk the capacity that it has in Redis, which decides where the next
   * chunk begins.
   */
  private void fitCapacity(long series, long chunk) {
    int bits = Chunk.bits(chunk);
    Memory.putInt(
        chunk + Chunk.CAPACITY,
        Chunk.bytesFor(Chunk.isCompressed(chunk) ? bits + 2 * Byte.SIZE : bits));
    writer.shrink(series, chunk);
  }

  /** Deletes the samples between two times, inclusive, and returns their number. */
  public long delete(long series, long from, long to) {
    long before = Series.count(series);
    long chunk = from > to || before == 0 ? 0 : chunks.seek(series, from);
    while (chunk != 0 && Chunk.firstTime(chunk) <= to) {
      long firstTime = Chunk.firstTime(chunk);
      chunks.seek(series, firstTime);
      long next = chunks.next();
      if (firstTime >= from && Chunk.lastTime(chunk) <= to && chunks.size(series) > 1) {
        drop(series, chunk);
      } else {
        deleteWithin(series, chunk, from, to);
        chunks.rekey(series, chunk, firstTime);
      }
      chunk = next;
    }
    return before - Series.count(series);
  }

  private void deleteWithin(long series, long chunk, long from, long to) {
    walks.aboutToChange(series, chunk);
    reader.openFrom(chunk, from);
    Series.addCount(series, -writer.cut(chunk, reader).skipThrough(to));
    writer.appendRest(series, chunk);
    writer.shrink(series, chunk);
  }
}
