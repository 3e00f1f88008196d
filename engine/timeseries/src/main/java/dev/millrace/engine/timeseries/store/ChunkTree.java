package dev.millrace.engine.timeseries.store;

import dev.millrace.engine.memory.BlockMover;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.SlabAllocator;
import dev.millrace.engine.struct.EntryVisitor;
import dev.millrace.engine.struct.Tree;
import dev.millrace.engine.struct.TreeCursor;

/**
 * A reusable view of the chunks of a series, in time order, with a cursor that any change
 * invalidates.
 *
 * <p>Owned by: the thread that owns the keyspace.
 */
public final class ChunkTree {
  private final Tree tree;
  private final TreeCursor cursor = new TreeCursor();

  ChunkTree(SlabAllocator memory) {
    // First times are unique, so there are no ties to break.
    tree = new Tree(memory, (_, _) -> 0);
  }

  private Tree of(long series) {
    tree.load(series + Series.CHUNKS);
    return tree;
  }

  public long size(long series) {
    return of(series).size();
  }

  long bytes(long series) {
    return of(series).memoryBytes() + Memory.getLong(series + Series.CHUNK_BYTES);
  }

  /** Moves to the last chunk that begins at or before a time, or else to the first chunk. */
  public long seek(long series, long time) {
    of(series).seekAfter(time, Tree.AFTER_ALL, cursor);
    return cursor.previous() ? cursor.item() : next();
  }

  /** The next chunk, or 0. */
  public long next() {
    return cursor.next() ? cursor.item() : 0;
  }

  long previous() {
    return cursor.previous() ? cursor.item() : 0;
  }

  void add(long series, long chunk) {
    of(series).insert(Chunk.firstTime(chunk), chunk);
    store(series);
  }

  void remove(long series, long chunk) {
    of(series).remove(Chunk.firstTime(chunk), chunk);
    store(series);
  }

  /** Call after a change that may have given a chunk another first time. */
  void rekey(long series, long chunk, long formerTime) {
    if (formerTime != Chunk.firstTime(chunk)) {
      of(series).insert(Chunk.firstTime(chunk), chunk);
      tree.remove(formerTime, chunk);
      store(series);
    }
  }

  /** See {@link Tree#compact}. */
  long compact(long series, long rank, BlockMover mover) {
    long next = of(series).compact(rank, mover, ChunkTree::relocate);
    store(series);
    return next;
  }

  private static long relocate(long chunk, BlockMover mover) {
    mover.compactAt(chunk + Chunk.DATA);
    return mover.compact(chunk);
  }

  /** See {@link Tree#freeSome}. */
  boolean freeSome(long series, long effort, EntryVisitor free) {
    boolean more = of(series).freeSome(effort, free);
    tree.store(series + Series.CHUNKS);
    return more;
  }

  private void store(long series) {
    tree.store(series + Series.CHUNKS);
    tree.last(cursor);
    Memory.putLong(series + Series.NEWEST, cursor.item());
  }
}
