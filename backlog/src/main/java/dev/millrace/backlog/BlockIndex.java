package dev.millrace.backlog;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Maps block numbers to blocks: slot = number modulo the slot count, a power of two. The backlog's
 * blocks have consecutive numbers and never outnumber the slots, so there are no collisions.
 *
 * <p>A reader may use an array that a resize has just replaced. This is safe for three reasons: a
 * block is inserted before its bytes are published, a replaced array is never written again, and
 * the reader validates the block number ({@link Block#tryRetain}).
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
   * Appends a block to the index, which currently holds {@code count} blocks numbered from {@code
   * first}.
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
