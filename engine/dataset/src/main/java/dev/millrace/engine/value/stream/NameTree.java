package dev.millrace.engine.value.stream;

import dev.millrace.engine.memory.BlockMover;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.SlabAllocator;
import dev.millrace.engine.struct.Relocation;
import dev.millrace.engine.struct.Tree;
import dev.millrace.engine.struct.TreeCursor;

/**
 * A tree of blocks ordered by name (unsigned byte comparison): a stream's groups, or a group's
 * consumers. Each block starts with two ints, the length of its name and the name's offset in the
 * block. This object is a reusable view: {@link #open} points it at an off-heap tree, and changes
 * are written back immediately.
 *
 * <p>Owned by: executor thread.
 */
final class NameTree {
  private final Tree tree;
  private final TreeCursor cursor = new TreeCursor();
  private final SearchKey searchKey = new SearchKey();
  private long stream;
  private long state;

  private static final class SearchKey implements Tree.Target {
    long address;
    int length;

    @Override
    public int compareTo(long item) {
      return Memory.compare(address, length, nameOf(item), lengthOf(item));
    }
  }

  NameTree(SlabAllocator memory) {
    tree =
        new Tree(
            memory,
            (item, other) ->
                Memory.compare(nameOf(item), lengthOf(item), nameOf(other), lengthOf(other)));
  }

  /** Writes the block header and copies the name to {@code offset} within the block. */
  static void name(long block, int offset, long address, int length) {
    Memory.putInt(block, length);
    Memory.putInt(block + 4, offset);
    Memory.copy(address, block + offset, length);
  }

  static long nameOf(long block) {
    return block + Memory.getInt(block + 4);
  }

  static int lengthOf(long block) {
    return Memory.getInt(block);
  }

  /**
   * Packs the first eight bytes into a long, so that most names need only an integer comparison.
   */
  private static long prefix(long address, int length) {
    long prefix = 0;
    for (int i = 0; i < 8; i++) {
      prefix = prefix << 8 | (i < length ? Memory.getByte(address + i) & 0xFF : 0);
    }
    return prefix ^ Long.MIN_VALUE;
  }

  /**
   * Selects the off-heap tree that the following calls operate on.
   *
   * @param owner the stream whose memory usage includes this tree
   */
  NameTree open(long owner, long stateAddress) {
    stream = owner;
    state = stateAddress;
    tree.load(stateAddress);
    return this;
  }

  /** Number of blocks in a stored tree. */
  static long size(long stateAddress) {
    return Memory.getLong(stateAddress + 8);
  }

  /** The block of that name, or 0. */
  long find(long address, int length) {
    searchKey.address = address;
    searchKey.length = length;
    return tree.find(prefix(address, length), searchKey);
  }

  /** The first block by name, or 0. */
  long first() {
    return tree.first(cursor) ? cursor.item() : 0;
  }

  /** The block with that rank by name, or 0. */
  long at(long rank) {
    return tree.select(rank, cursor) ? cursor.item() : 0;
  }

  /** The last block by name, or 0. */
  long last() {
    return tree.last(cursor) ? cursor.item() : 0;
  }

  /**
   * Returns the next block in name order, or 0 if there is none. This method searches by name
   * instead of advancing the cursor. The caller may therefore open other trees between the steps of
   * an iteration.
   */
  long after(long block) {
    searchKey.address = nameOf(block);
    searchKey.length = lengthOf(block);
    return tree.seekAfter(prefix(searchKey.address, searchKey.length), searchKey, cursor)
        ? cursor.item()
        : 0;
  }

  /** Adds a block, whose name must be absent. */
  void insert(long block) {
    long before = tree.memoryBytes();
    boolean added = tree.insert(prefix(nameOf(block), lengthOf(block)), block);
    assert added : "a name that is there already";
    writeBack(before);
  }

  /** Removes a block. The caller must free it. */
  void remove(long block) {
    long before = tree.memoryBytes();
    boolean removed = tree.remove(prefix(nameOf(block), lengthOf(block)), block);
    assert removed : "a block that is not in its tree";
    writeBack(before);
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
