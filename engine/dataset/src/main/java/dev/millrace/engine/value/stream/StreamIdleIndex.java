package dev.millrace.engine.value.stream;

import dev.millrace.engine.memory.BlockMover;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.SlabAllocator;
import dev.millrace.engine.struct.Relocation;
import dev.millrace.engine.struct.Tree;
import dev.millrace.engine.struct.TreeCursor;

/**
 * Indexes a group's pending entries in the order in which {@code XREADGROUP CLAIM} claims them.
 * Entries released by XNACK come first, in release order. The other entries follow by delivery time
 * and ID.
 *
 * <p>The index is built on first use ({@link StreamGroups#ensureIndexed}); until then, updates are
 * no-ops. The index is neither saved nor copied with the stream.
 *
 * <p>Owned by: executor thread.
 */
public final class StreamIdleIndex {
  private static final int NODE_BYTES = 16;

  private final Tree tree;
  private final TreeCursor cursor = new TreeCursor();

  StreamIdleIndex(SlabAllocator memory) {
    this.tree = new Tree(memory, StreamIdleIndex::compareIds);
  }

  private static int compareIds(long one, long other) {
    return StreamId.compare(
        StreamPending.millis(one),
        StreamPending.sequence(one),
        StreamPending.millis(other),
        StreamPending.sequence(other));
  }

  private static long order(long pending) {
    long stored = StreamPending.storedMillis(pending);
    return StreamPending.isReleased(pending)
        ? stored - StreamPending.RELEASE_RANKS
        : Math.max(0, stored);
  }

  /** The pending entry at a position, or 0. Position 0 has been idle the longest. */
  public long at(long group, long position) {
    return open(group).select(position, cursor) ? cursor.item() : 0;
  }

  /**
   * XNACK numbers the pending entries that it releases, to keep them in release order. This method
   * returns the next number: the consumer group's highest number plus one.
   */
  public long nextReleaseRank(long group) {
    open(group).seek(0, Tree.BEFORE_ALL, cursor);
    long last = cursor.previous() ? StreamPending.storedMillis(cursor.item()) : -1;
    return Math.min(last + 1, StreamPending.RELEASE_RANKS - 1);
  }

  /**
   * Adds a pending entry to the index, unless it is already there. Set the entry's consumer and
   * delivery time before calling this method.
   */
  public void add(long stream, long group, long pending) {
    if (StreamGroup.isIndexed(group)) {
      open(group).insert(order(pending), pending);
      store(stream, group);
    }
  }

  /**
   * Removes a pending entry from the index, if present. Call before changing the entry's consumer
   * or delivery time.
   */
  public void remove(long stream, long group, long pending) {
    if (StreamGroup.isIndexed(group) && StreamPending.consumer(pending) != 0) {
      open(group).remove(order(pending), pending);
      store(stream, group);
    }
  }

  /** Returns the position of a pending entry in the index, or -1 if it is not indexed. */
  long positionOf(long group, long pending) {
    return StreamGroup.isIndexed(group) ? open(group).rank(order(pending), pending) : -1;
  }

  /** Updates the index after the pending entry at this position has moved to a new address. */
  void moved(long group, long position, long pending) {
    open(group).replace(position, pending);
    store(0, group);
  }

  /**
   * Defragments the index's tree nodes, without moving the pending entries; see {@link
   * Tree#compact}.
   */
  long compact(long group, long position, BlockMover mover) {
    if (!StreamGroup.isIndexed(group)) {
      return 0;
    }
    long next = open(group).compact(position, mover, Relocation.NONE);
    store(0, group);
    return next;
  }

  /** Frees part of a deleted consumer group's index, and returns whether more remains. */
  boolean freeSome(long group, int effort) {
    if (!StreamGroup.isIndexed(group)) {
      return false;
    }
    boolean more = open(group).freeSome(effort, pending -> {});
    store(0, group);
    return more;
  }

  static long usedBytes(long group) {
    return StreamGroup.isIndexed(group)
        ? Memory.getLong(group + StreamGroup.IDLE_INDEX + NODE_BYTES)
        : 0;
  }

  private Tree open(long group) {
    assert StreamGroup.isIndexed(group) : "a group without an index";
    tree.load(group + StreamGroup.IDLE_INDEX);
    return tree;
  }

  private void store(long stream, long group) {
    StreamHead.addUsedBytes(stream, tree.memoryBytes() - usedBytes(group));
    tree.store(group + StreamGroup.IDLE_INDEX);
  }
}
