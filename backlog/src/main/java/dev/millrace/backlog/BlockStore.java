package dev.millrace.backlog;

import java.util.ArrayDeque;
import java.util.ArrayList;

/**
 * Allocates and recycles blocks. Holds a bounded pool of free blocks and a list of retired blocks.
 * A retired block has been trimmed from the backlog but is still referenced by readers.
 *
 * <p>Owned by: the backlog's writer.
 */
final class BlockStore {
  private final int blockBytes;
  private final int pooledMax;
  private final ArrayDeque<Block> pool;
  private final ArrayList<Block> retired = new ArrayList<>();

  /** Round-robin cursor into the retired blocks. */
  private int nextRetired;

  BlockStore(int blockBytes, int pooledMax) {
    this.blockBytes = blockBytes;
    this.pooledMax = pooledMax;
    this.pool = new ArrayDeque<>(pooledMax);
  }

  /**
   * Returns a free block from the pool. If the pool is empty, reuses a trimmed block that no longer
   * has readers. If there is none, maps a new block.
   */
  Block take() {
    if (pool.isEmpty() && !retired.isEmpty()) {
      reclaim(retired.size());
    }
    Block block = pool.pollLast();
    return block != null ? block : new Block(blockBytes);
  }

  /**
   * Frees a block that was trimmed from the backlog. If the block still has readers, keeps it for
   * {@link #reclaim} to free later. Takes over the backlog's reference to the block.
   */
  void retire(Block block) {
    if (block.tryReclaim()) {
      free(block);
    } else {
      retired.add(block);
    }
  }

  /** Checks up to {@code blocks} retired blocks and frees those without readers. */
  void reclaim(int blocks) {
    for (int checked = 0; checked < blocks && !retired.isEmpty(); checked++) {
      if (nextRetired >= retired.size()) {
        nextRetired = 0;
      }
      Block block = retired.get(nextRetired);
      if (block.tryReclaim()) {
        // Order is irrelevant, so move the last element into the gap.
        Block last = retired.removeLast();
        if (last != block) {
          retired.set(nextRetired, last);
        }
        free(block);
      } else {
        nextRetired++;
      }
    }
  }

  int retiredBlocks() {
    return retired.size();
  }

  int pooledBlocks() {
    return pool.size();
  }

  /** Unmaps the free blocks. A block that is still being read is unmapped by its last reader. */
  void close() {
    retired.forEach(Block::abandon);
    retired.clear();
    pool.forEach(Block::unmap);
    pool.clear();
  }

  private void free(Block block) {
    Check.that(block.references() == 0, "a block with %d references is free", block.references());
    if (pool.size() < pooledMax) {
      pool.addLast(block);
    } else {
      block.unmap();
    }
  }
}
