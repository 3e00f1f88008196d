package dev.millrace.engine.struct;

import dev.millrace.engine.memory.SlabAllocator;
import java.util.BitSet;
import java.util.HashMap;
import java.util.Map;

/**
 * Takes incremental snapshots ({@link Walk}s) of large blocks that commands overwrite in place:
 * strings and the arrays of sketches. A snapshot passes each page to a visitor once, either when it
 * reaches the page or just before the page is overwritten.
 *
 * <p>A snapshot identifies its block by address. It therefore works only for blocks so large that
 * defragmentation never moves them. The caller must not free a block before its snapshot ends.
 *
 * <p>Owned by: executor thread.
 */
public final class BlockWalks {
  /** The copy-on-write granularity. */
  private static final int PAGE_BYTES = 4096;

  private static final int PAGES_PER_EFFORT = 16;

  /** Receives a block's bytes as of the snapshot point, in any order. */
  @FunctionalInterface
  public interface Visitor {
    /** Receives the bytes that were at {@code offset} in the block when the snapshot began. */
    void visit(long offset, long address, long bytes);
  }

  private final Map<Long, BlockWalk> open = new HashMap<>();

  /**
   * Whether a block of this length can be snapshotted incrementally ({@link #start}). The block
   * must be large enough that defragmentation never moves it.
   */
  public static boolean canWalk(long bytes) {
    return SlabAllocator.isImmovable(bytes);
  }

  /** Starts a snapshot of the first {@code bytes} bytes of a block. */
  public Walk start(long block, long bytes, Visitor emit) {
    assert canWalk(bytes) && !isWalked(block);
    BlockWalk walk = new BlockWalk(block, bytes, emit);
    open.put(block, walk);
    return walk;
  }

  /** Whether a snapshot of the block is in progress. */
  public boolean isWalked(long block) {
    return !open.isEmpty() && open.containsKey(block);
  }

  /**
   * Call before overwriting the bytes {@code [from, to)} of a block, so that a running snapshot
   * gets the old content.
   */
  public void aboutToWrite(long block, long from, long to) {
    BlockWalk walk = open.isEmpty() ? null : open.get(block);
    if (walk != null && from < Math.min(to, walk.bytes)) {
      walk.emit((int) (from / PAGE_BYTES), pages(Math.min(to, walk.bytes)));
    }
  }

  /** Completes a running snapshot of the block, so that the block can be freed. */
  public void finish(long block) {
    BlockWalk walk = open.get(block);
    if (walk != null) {
      boolean _ = walk.advance(Integer.MAX_VALUE);
    }
  }

  /** Tells a running snapshot that its block has moved to a new address. */
  public void moved(long from, long to) {
    BlockWalk walk = open.isEmpty() || from == to ? null : open.remove(from);
    if (walk != null) {
      walk.block = to;
      open.put(to, walk);
    }
  }

  private static int pages(long bytes) {
    return Math.toIntExact(Math.ceilDiv(bytes, PAGE_BYTES));
  }

  private final class BlockWalk implements Walk {
    private final long bytes;
    private final Visitor visitor;
    private final BitSet emitted;
    private long block;
    private int nextPage;

    BlockWalk(long block, long bytes, Visitor visitor) {
      this.block = block;
      this.bytes = bytes;
      this.visitor = visitor;
      this.emitted = new BitSet(pages(bytes));
    }

    /** Emits the pages in {@code [first, end)} that have not been emitted yet. */
    void emit(int first, int end) {
      for (int page = first; page < end; page++) {
        if (!emitted.get(page)) {
          emitted.set(page);
          long offset = (long) page * PAGE_BYTES;
          visitor.visit(offset, block + offset, Math.min(PAGE_BYTES, bytes - offset));
        }
      }
    }

    @Override
    public boolean advance(int effort) {
      int end = (int) Math.min(pages(bytes), nextPage + (long) effort * PAGES_PER_EFFORT);
      emit(nextPage, end);
      nextPage = end;
      if (end < pages(bytes)) {
        return true;
      }
      cancel();
      return false;
    }

    @Override
    public void cancel() {
      nextPage = pages(bytes);
      open.remove(block, this);
    }
  }
}
