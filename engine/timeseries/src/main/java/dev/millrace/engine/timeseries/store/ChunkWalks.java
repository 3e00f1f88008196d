package dev.millrace.engine.timeseries.store;

import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.SlabAllocator;
import dev.millrace.engine.struct.Tree;
import dev.millrace.engine.struct.TreeCursor;
import dev.millrace.engine.struct.Walk;
import dev.millrace.engine.value.SliceSink;
import java.util.ArrayList;
import java.util.List;

/**
 * The series that a snapshot is saving chunk by chunk (law L6).
 *
 * <p>Owned by: executor thread.
 */
final class ChunkWalks {
  private static final int BYTES_PER_EFFORT = 64 << 10;

  /** Stands in the place of a chunk that was saved ahead of its turn. */
  private static final long SAVED = 1;

  private final SlabAllocator memory;
  private final ChunkWriter writer;
  private final ChunkRdb rdb;
  private final ChunkTree chunks;
  private final TreeCursor cursor = new TreeCursor();

  /** A series stores the position of its walk in this list, plus one. */
  private final List<ChunkWalk> walks = new ArrayList<>();

  ChunkWalks(SlabAllocator memory, ChunkWriter writer, ChunkRdb rdb) {
    this.memory = memory;
    this.writer = writer;
    this.rdb = rdb;
    this.chunks = new ChunkTree(memory);
  }

  static boolean isWalked(long series) {
    return Memory.getInt(series + Series.WALK) != 0;
  }

  private ChunkWalk walkOf(long series) {
    return walks.get(Memory.getInt(series + Series.WALK) - 1);
  }

  Walk start(long series, SliceSink sink) {
    walks.add(new ChunkWalk(series, sink));
    Memory.putInt(series + Series.WALK, walks.size());
    return walks.getLast();
  }

  void added(long series, long chunk) {
    if (isWalked(series)) {
      walkOf(series).changed.insert(chunk, chunk);
    }
  }

  void aboutToChange(long series, long chunk) {
    if (isWalked(series)) {
      walkOf(series).saveEarly(chunk);
    }
  }

  /** Takes over a removed chunk if the snapshot still needs it, and returns whether it does. */
  boolean adopt(long series, long chunk) {
    return isWalked(series)
        && walkOf(series).needs(chunk)
        && walkOf(series).displaced.insert(Chunk.firstTime(chunk), chunk);
  }

  /**
   * Saves the chunks of one series as they were at its start. Defragmentation leaves them in place
   * meanwhile.
   */
  private final class ChunkWalk implements Walk {
    private final long series;
    private final SliceSink sink;
    private final int gap;

    /** The addresses of the chunks that were added or changed since the start. */
    private final Tree changed = new Tree(memory, (_, _) -> 0);

    /**
     * The original chunks ahead that have left the series, by first time: adopted, or {@link
     * #SAVED}.
     */
    private final Tree displaced = new Tree(memory, (_, _) -> 0);

    private long remaining;
    private long passedTime = -1;

    ChunkWalk(long series, SliceSink sink) {
      this.series = series;
      this.sink = sink;
      this.gap = sink.leaveGap();
      this.remaining = chunks.size(series);
    }

    boolean needs(long chunk) {
      return Chunk.firstTime(chunk) > passedTime && changed.rank(chunk, chunk) < 0;
    }

    void saveEarly(long chunk) {
      if (needs(chunk)) {
        sink.atKey(gap, 0, Chunk.firstTime(chunk));
        rdb.save(chunk, sink);
        displaced.insert(Chunk.firstTime(chunk), SAVED);
      }
      changed.insert(chunk, chunk);
    }

    @Override
    public boolean advance(int effort) {
      long live = chunks.seek(series, passedTime);
      boolean follows = false;
      for (long left = (long) effort * BYTES_PER_EFFORT; left > 0 && remaining > 0; remaining--) {
        long nextDisplaced = displaced.first(cursor) ? cursor.prefix() : Long.MAX_VALUE;
        while (live != 0 && Chunk.firstTime(live) < nextDisplaced && !needs(live)) {
          live = chunks.next();
        }
        boolean isLive =
            displaced.size() == 0 || (live != 0 && Chunk.firstTime(live) < nextDisplaced);
        long chunk = isLive ? live : cursor.item();
        passedTime = isLive ? Chunk.firstTime(live) : nextDisplaced;
        if (chunk != SAVED) {
          if (!follows) {
            sink.atKey(gap, 0, passedTime);
          }
          rdb.save(chunk, sink);
          left -= Chunk.capacity(chunk);
        }
        left -= Chunk.BYTES;
        follows = chunk != SAVED;
        if (!isLive) {
          displaced.remove(passedTime, chunk);
          free(chunk);
        }
      }
      if (remaining == 0) {
        cancel();
      }
      return remaining > 0;
    }

    private void free(long chunk) {
      if (chunk != SAVED) {
        writer.free(chunk);
      }
    }

    @Override
    public void cancel() {
      changed.close();
      displaced.freeSome(Long.MAX_VALUE, this::free);
      int number = Memory.getInt(series + Series.WALK);
      walks.set(number - 1, walks.getLast());
      Memory.putInt(walks.removeLast().series + Series.WALK, number);
      Memory.putInt(series + Series.WALK, 0);
    }
  }
}
