package dev.millrace.backlog;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Finds a backlog block by its number. Block n is stored in an array at index n modulo the array's
 * length, which is a power of two. There are no collisions, because the blocks have consecutive
 * numbers and the array grows when it is full.
 *
 * <p>A reader may still use the old array after a resize. This is safe for three reasons: a block
 * is inserted before its bytes are published, the old array is never written again, and the reader
 * validates the block number ({@link Block#tryRetain}).
 *
 * <p>Any thread may call {@link #find}. Owned by: the backlog's writer.
 */
final class BlockIndex {
  private static final VarHandle SLOT = MethodHandles.arrayElementVarHandle(Block[].class);
  private static final long SLOTS_MAX = 1 << 30;

  // Slots are written with release and read with acquire.
  private volatile @Nullable Block[] slots;

  /**
   * Creates an empty index with room for about {@code blocks} blocks. The index grows as needed.
   */
  BlockIndex(long blocks) {
    int size = 4;
    while (size < Math.min(blocks, 1024)) {
      size *= 2;
    }
    slots = new @Nullable Block[size];
  }

  /**
   * Returns the block in the slot for {@code number}, or null. The slot may have been reused for a
   * newer block.
   */
  @Nullable Block find(long number) {
    @Nullable Block[] array = slots;
    return (@Nullable Block) SLOT.getAcquire(array, slot(array, number));
  }

  /**
   * Adds the newest block to the index.
   *
   * @param first the number of the oldest block in the index
   * @param count how many blocks the index holds before this call
   */
  void put(long number, Block block, long first, int count) {
    @Nullable Block[] array = slots;
    if (count == array.length) {
      array = grown(array, first, count);
      slots = array;
    }
    SLOT.setRelease(array, slot(array, number), block);
  }

  Block remove(long number) {
    @Nullable Block[] array = slots;
    int slot = slot(array, number);
    Block block = Objects.requireNonNull(array[slot], "no block in the window's slot");
    SLOT.setRelease(array, slot, (@Nullable Block) null);
    return block;
  }

  private static @Nullable Block[] grown(@Nullable Block[] array, long first, int count) {
    Check.that(array.length < SLOTS_MAX, "a window of %d blocks cannot grow", count);
    @Nullable Block[] larger = new @Nullable Block[array.length * 2];
    for (long number = first; number < first + count; number++) {
      larger[slot(larger, number)] = array[slot(array, number)];
    }
    return larger;
  }

  private static int slot(@Nullable Block[] array, long number) {
    return (int) (number & (array.length - 1));
  }
}
