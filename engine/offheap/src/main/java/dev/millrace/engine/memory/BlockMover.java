package dev.millrace.engine.memory;

import java.util.function.LongPredicate;

/**
 * Moves blocks out of sparse slabs during defragmentation, and counts the moves. The caller updates
 * every reference to a moved block.
 *
 * <p>Large blocks never move, for two reasons. They share no pages, so they cause no fragmentation.
 * They are also the only blocks that other threads may be reading ({@link Loan}).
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

  /** Creates a mover that moves a block only if doing so helps to empty a sparsely used slab. */
  public static BlockMover ofSparseSlabs(SlabAllocator memory) {
    return new BlockMover(memory, memory::worthMoving);
  }

  /**
   * Creates a mover that moves as many blocks as possible. In {@link Memory#CHECKED} mode, this
   * exposes code that still uses a block's old address.
   */
  public static BlockMover ofAllSlabs(SlabAllocator memory) {
    return new BlockMover(memory, block -> true);
  }

  /** Moves a block if {@link #shouldMove} selects it. Returns the block's current address. */
  public long compact(long block) {
    return shouldMove(block) ? move(block) : block;
  }

  /**
   * Whether defragmentation should move the block. Some callers must read a block before it moves,
   * to find the pointers to it. They call this method and then {@link #move}, instead of {@link
   * #compact}.
   */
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

  /**
   * Like {@link #compact}, and also updates the block's only pointer, stored at address {@code
   * reference}.
   */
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
