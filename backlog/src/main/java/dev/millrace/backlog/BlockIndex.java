package dev.millrace.backlog;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Maps block numbers to blocks: slot = number modulo the slot count, a power of two. The window's
 * numbers are consecutive and never outnumber the slots, so there are no collisions.
 *
 * <p>A reader may use an array that a resize has just replaced. This is safe: its block was
 * inserted before being published, a replaced array is never written again, and the reader
 * validates the block number ({@link Block#tryRetain}).
 *
 * <p>{@link #find}: any thread. Owned by: the backlog's writer.
 */
final class BlockIndex {
  private static final VarHandle SLOT = MethodHandles.arrayElementVarHandle(Block[].class);
  private static final long SLOTS_MAX = 1 << 30;

  // Slots are written with release and read with acquire.
  private volatile @Nullable Block[] slots;

  /** An empty index for about {@code blocks} blocks; it grows when there are more. */
  BlockIndex(long blocks) {
    int size = 4;
    while (size < Math.min(blocks, 1024)) {
      size *= 2;
    }
    slots = new @Nullable Block[size];
  }

  /**
   * Returns the block in the slot for {@code number}: the requested block, a later one, or null.
   */
  @Nullable Block find(long number) {
    @Nullable Block[] array = slots;
    return (@Nullable Block) SLOT.getAcquire(array, slot(array, number));
  }

  /** Appends a block to the window of {@code count} blocks that starts at {@code first}. */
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
