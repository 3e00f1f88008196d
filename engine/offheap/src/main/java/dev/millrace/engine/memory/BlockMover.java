package dev.millrace.engine.memory;

import java.util.function.LongPredicate;

/**
 * Moves blocks out of sparse slabs for a compaction, and counts them. The caller replaces every
 * reference to a block that has moved.
 *
 * <p>Large blocks never move. They share no page, so freeing one returns its memory at once, and
 * they are the only blocks that are lent to other threads.
 *
 * <p>Owned by: the thread of its allocator.
 */
public final class BlockMover {
  private final SlabAllocator memory;
  private final LongPredicate chosen;
  private long hits;
  private long misses;
  private long movedBytes;

  private BlockMover(SlabAllocator memory, LongPredicate chosen) {
    this.memory = memory;
    this.chosen = chosen;
  }

  /** Moves the blocks whose slabs can be emptied. */
  public static BlockMover ofSparseSlabs(SlabAllocator memory) {
    return new BlockMover(memory, memory::worthMoving);
  }

  /** Moves every block that can move, so that the checked mode finds any stale reference. */
  public static BlockMover ofAllSlabs(SlabAllocator memory) {
    return new BlockMover(memory, block -> true);
  }

  /** Moves a block if it should move; returns its address, old or new. */
  public long compact(long block) {
    return shouldMove(block) ? move(block) : block;
  }

  /** The check of {@link #compact}, for callers that must read a block to find its references. */
  public boolean shouldMove(long block) {
    if (!LargeBlocks.isLarge(block) && chosen.test(block)) {
      return true;
    }
    misses++;
    return false;
  }

  /** Moves a block for which {@link #shouldMove} returned true; returns its new address. */
  public long move(long block) {
    hits++;
    movedBytes += memory.accountedBytesOf(block);
    return memory.move(block);
  }

  /** Compacts the block whose only reference is the long at {@code reference}. */
  public void compactAt(long reference) {
    long block = Memory.getLong(reference);
    if (shouldMove(block)) {
      Memory.putLong(reference, move(block));
    }
  }

  /** How many blocks were moved. */
  public long hits() {
    return hits;
  }

  /** How many blocks were examined and left in place. */
  public long misses() {
    return misses;
  }

  /** The size of the blocks that were moved. */
  public long movedBytes() {
    return movedBytes;
  }
}
