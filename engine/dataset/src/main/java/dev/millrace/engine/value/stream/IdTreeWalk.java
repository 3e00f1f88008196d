package dev.millrace.engine.value.stream;

import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.SlabAllocator;
import dev.millrace.engine.struct.Tree;
import dev.millrace.engine.struct.Walk;
import dev.millrace.engine.value.SliceSink;
import dev.millrace.engine.value.ValueSink;

/**
 * Saves the blocks of an {@link IdTree} in ID order, as they were when the save began, while
 * commands keep changing the tree.
 *
 * <p>A command may add, change or remove a block before the iteration reaches it. This class then
 * records a <em>note</em> with the block's ID and the address of its original content. The address
 * is 0 if there is nothing to save, because the block is new or was saved early. When the iteration
 * reaches that ID, it uses the note instead of the tree, and then frees the note.
 *
 * <p>Owned by: executor thread.
 */
final class IdTreeWalk implements Walk {
  /** Writes one block in RDB format. */
  @FunctionalInterface
  interface BlockWriter {
    void save(long block, ValueSink to);
  }

  private static final int IMAGE = StreamNodes.ID_BYTES;
  private static final int NOTE_BYTES = IMAGE + Long.BYTES;
  private static final int BYTES_PER_EFFORT = 16 << 10;

  private final StreamWalks walks;
  private final SlabAllocator memory;
  private final SliceSink sink;
  private final int gap;
  private final BlockWriter writer;
  private final StreamId last = new StreamId();
  private final StreamId lastVisited = new StreamId();
  private boolean begun;

  /**
   * The address of the tree that is being saved. The tree is read only while it has blocks left to
   * save (see {@link #unchanged}).
   */
  private long state;

  /** The number of the tree's original blocks that have not yet been saved, modified or removed. */
  private long unchanged;

  /**
   * The address of a second tree, which records the blocks that commands changed before the
   * snapshot reached them. The address is 0 until the first such change.
   */
  private long notes;

  /**
   * Starts saving a non-empty tree. Reserves a place in the output ({@link SliceSink#leaveGap}) to
   * which the tree's blocks are written later.
   */
  IdTreeWalk(StreamWalks walks, long state, SliceSink sink, BlockWriter writer) {
    this.walks = walks;
    this.memory = walks.memory;
    this.state = state;
    this.sink = sink;
    this.gap = sink.leaveGap();
    this.writer = writer;
    this.unchanged = IdTree.size(state);
    long block = walks.blocks.open(0, state).last();
    last.set(IdTree.millisOf(block), IdTree.sequenceOf(block));
  }

  void movedTo(long newState) {
    state = newState;
  }

  /** Called after a block is inserted into the tree. */
  void added(long block) {
    if (needsSaving(block)) {
      note(block, 0);
    }
  }

  /**
   * Call before a small block is changed or removed. Keeps a copy if the snapshot still needs the
   * block.
   */
  void copy(long block, int bytes) {
    if (needsSaving(block)) {
      long image = memory.allocate(bytes);
      Memory.copy(block, image, bytes);
      note(block, image);
      unchanged--;
    }
  }

  /**
   * Call before a large block is modified. If the snapshot still needs the block, this method saves
   * it immediately, because keeping a copy would use too much memory.
   */
  void saveNow(long block) {
    if (needsSaving(block)) {
      setSortKey(block);
      writer.save(block, sink);
      note(block, 0);
      unchanged--;
    }
  }

  /**
   * Takes ownership of a removed block if the snapshot still needs it. Returns whether ownership
   * was taken.
   */
  boolean adopt(long block) {
    if (!needsSaving(block)) {
      return false;
    }
    note(block, block);
    unchanged--;
    return true;
  }

  private boolean needsSaving(long block) {
    long millis = IdTree.millisOf(block);
    long sequence = IdTree.sequenceOf(block);
    return unchanged > 0
        && last.compareTo(millis, sequence) >= 0
        && !isVisited(block)
        && (notes == 0 || notes().find(millis, sequence) == 0);
  }

  private boolean isVisited(long block) {
    return begun && lastVisited.compareTo(IdTree.millisOf(block), IdTree.sequenceOf(block)) >= 0;
  }

  private void note(long block, long image) {
    if (notes == 0) {
      notes = memory.allocateZeroed(Tree.STATE_BYTES);
    }
    long note = memory.allocate(NOTE_BYTES);
    Memory.copy(block, note, StreamNodes.ID_BYTES);
    Memory.putLong(note + IMAGE, image);
    notes().insert(note);
  }

  private IdTree notes() {
    return walks.notes.open(0, notes);
  }

  private long firstNote() {
    return notes == 0 ? 0 : notes().first();
  }

  @Override
  public boolean advance(int effort) {
    long block =
        unchanged == 0
            ? 0
            : walks.blocks.open(0, state).ceiling(lastVisited.millis, lastVisited.sequence);
    long note = firstNote();
    boolean placed = false;
    for (long left = (long) effort * BYTES_PER_EFFORT; left > 0; ) {
      if (block != 0 && isVisited(block)) {
        block = unchanged == 0 ? 0 : walks.blocks.next();
      }
      if (block == 0 && note == 0) {
        cancel();
        return false;
      }
      boolean noted = note != 0 && (block == 0 || !isBefore(block, note));
      long toSave = noted ? Memory.getLong(note + IMAGE) : block;
      if (toSave != 0) {
        if (!placed) {
          setSortKey(toSave);
        }
        writer.save(toSave, sink);
      }
      // If this ID was skipped, saveNow() may have written its block early. Give the next block an
      // explicit sort key, so that it is sorted after that early block. In all other cases, the
      // next block is simply appended.
      placed = toSave != 0;
      left -= toSave == 0 ? NOTE_BYTES : memory.accountedBytesOf(toSave);
      markVisited(noted ? note : block);
      if (noted) {
        notes().remove(note);
        free(note);
        note = firstNote();
      } else {
        unchanged--;
      }
    }
    return true;
  }

  private void markVisited(long block) {
    lastVisited.set(IdTree.millisOf(block), IdTree.sequenceOf(block));
    begun = true;
  }

  private static boolean isBefore(long block, long other) {
    return StreamId.compare(
            IdTree.millisOf(block),
            IdTree.sequenceOf(block),
            IdTree.millisOf(other),
            IdTree.sequenceOf(other))
        < 0;
  }

  private void setSortKey(long block) {
    sink.atKey(gap, IdTree.millisOf(block), IdTree.sequenceOf(block));
  }

  private void free(long note) {
    long image = Memory.getLong(note + IMAGE);
    if (image != 0) {
      memory.free(image);
    }
    memory.free(note);
  }

  @Override
  public void cancel() {
    unchanged = 0;
    walks.ended(state, this);
    if (notes != 0) {
      notes().freeSome(Long.MAX_VALUE, this::free);
      memory.free(notes);
      notes = 0;
    }
  }
}
