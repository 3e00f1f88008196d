package dev.millrace.engine.value.stream;

import dev.millrace.engine.memory.BlockMover;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.SlabAllocator;
import dev.millrace.engine.struct.EntryVisitor;
import dev.millrace.engine.struct.Relocation;
import dev.millrace.engine.struct.Tree;
import dev.millrace.engine.struct.TreeCursor;

/**
 * A tree of off-heap memory blocks, ordered by stream ID. Each block starts with its ID (two longs:
 * milliseconds and sequence). The blocks are either a stream's nodes, or the pending entries of a
 * consumer group or consumer.
 *
 * <p>This object is a reusable view: {@link #open} points it at an off-heap tree, and changes are
 * written back immediately.
 *
 * <p>Owned by: executor thread.
 */
final class IdTree {
  private final Tree tree;
  private final TreeCursor cursor = new TreeCursor();
  private final SearchKey searchKey = new SearchKey();
  private long stream;
  private long state;

  /**
   * The sequence number of the ID that is being searched for. The tree compares the milliseconds
   * itself, and uses this object only to break ties.
   */
  private static final class SearchKey implements Tree.Target {
    long sequence;

    @Override
    public int compareTo(long item) {
      return Long.compareUnsigned(sequence, sequenceOf(item));
    }
  }

  IdTree(SlabAllocator memory) {
    tree =
        new Tree(
            memory, (item, other) -> Long.compareUnsigned(sequenceOf(item), sequenceOf(other)));
  }

  static long millisOf(long block) {
    return Memory.getLong(block);
  }

  static long sequenceOf(long block) {
    return Memory.getLong(block + 8);
  }

  private static long prefix(long millis) {
    return millis ^ Long.MIN_VALUE;
  }

  /**
   * Points this view at a stored tree.
   *
   * @param owner the stream that the tree's memory is accounted to
   * @param stateAddress address of the tree state
   */
  IdTree open(long owner, long stateAddress) {
    stream = owner;
    state = stateAddress;
    tree.load(stateAddress);
    return this;
  }

  /** Number of blocks in a stored tree. */
  static long size(long stateAddress) {
    return Memory.getLong(stateAddress + 8);
  }

  long size() {
    return tree.size();
  }

  /** The block with exactly this ID, or 0. */
  long find(long millis, long sequence) {
    searchKey.sequence = sequence;
    return tree.find(prefix(millis), searchKey);
  }

  /** The first block, or 0. */
  long first() {
    return tree.first(cursor) ? cursor.item() : 0;
  }

  /** The last block, or 0. */
  long last() {
    return tree.last(cursor) ? cursor.item() : 0;
  }

  /** The first block at or after an ID, or 0. */
  long ceiling(long millis, long sequence) {
    searchKey.sequence = sequence;
    return tree.seek(prefix(millis), searchKey, cursor) ? cursor.item() : 0;
  }

  /** The last block at or before an ID, or 0. */
  long floor(long millis, long sequence) {
    searchKey.sequence = sequence;
    tree.seekAfter(prefix(millis), searchKey, cursor);
    return cursor.previous() ? cursor.item() : 0;
  }

  /** The block after the last one returned, or 0. The tree must not have changed in between. */
  long next() {
    return cursor.next() ? cursor.item() : 0;
  }

  /** The block before the last one returned, or 0. The tree must not have changed in between. */
  long previous() {
    return cursor.previous() ? cursor.item() : 0;
  }

  /** Adds a block; returns false if its ID already exists. */
  boolean insert(long block) {
    long before = tree.memoryBytes();
    boolean added = tree.insert(prefix(millisOf(block)), block);
    writeBack(before);
    return added;
  }

  /** Removes a block. The caller must free it. */
  void remove(long block) {
    long before = tree.memoryBytes();
    boolean removed = tree.remove(prefix(millisOf(block)), block);
    assert removed : "a block that is not in its tree";
    writeBack(before);
  }

  /**
   * Updates the tree after the block at the cursor has moved to a new address. The cursor is set by
   * methods such as {@link #first} and {@link #next}, but not by {@link #find}.
   */
  void moved(long newBlock) {
    tree.replace(cursor.rank(), newBlock);
    tree.store(state);
  }

  /**
   * Frees part of the tree and its blocks. The first call makes the tree unusable; keep calling
   * until the result is false.
   *
   * @return whether more remains
   */
  boolean freeSome(long effort, EntryVisitor free) {
    boolean more = tree.freeSome(effort, free);
    if (!more) {
      tree.create();
    }
    tree.store(state);
    return more;
  }

  /** Runs one defragmentation step; see {@link Tree#compact}. */
  long compact(long rank, BlockMover mover, Relocation blocks) {
    long next = tree.compact(rank, mover, blocks);
    tree.store(state);
    return next;
  }

  private void writeBack(long before) {
    tree.store(state);
    StreamHead.addUsedBytes(stream, tree.memoryBytes() - before);
  }
}
