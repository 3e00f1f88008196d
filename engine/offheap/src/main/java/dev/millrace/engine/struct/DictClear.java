package dev.millrace.engine.struct;

import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.SlabAllocator;
import org.jspecify.annotations.Nullable;

/**
 * Incrementally frees the tables that {@link Dict#detach()} removed from a dict. A running snapshot
 * ({@link DictWalk}) stays valid: before an entry is freed, it is added to the snapshot if it is
 * still missing there.
 *
 * <p>Owned by: executor thread.
 */
public final class DictClear extends DictSource {
  /**
   * Marks a dict as partly freed. {@link #suspend} reuses two fields of the dict's off-heap state:
   * it writes this marker over the child bucket count, and {@link #indexOfNext} over the size.
   */
  private static final long SUSPENDED = -1;

  private final SlabAllocator memory;
  private final DictTable current;
  private final DictTable next;
  private @Nullable DictWalk walk;
  private long indexOfCurrent;
  private long indexOfNext;
  private boolean finished;

  DictClear(
      SlabAllocator memory,
      DictTable current,
      DictTable next,
      long firstOfCurrent,
      @Nullable DictWalk walk) {
    this.memory = memory;
    this.current = current;
    this.next = next;
    this.indexOfCurrent = firstOfCurrent;
    this.walk = walk;
    if (walk != null) {
      walk.moveTo(this);
    }
  }

  /**
   * Starts freeing a deleted dict that was saved by {@link Dict#store}. If {@link #suspend} has
   * recorded earlier progress, continues from there. A running snapshot of the dict stays valid.
   */
  public static DictClear resume(SlabAllocator memory, long state, DictWalks walks) {
    DictTable current = new DictTable();
    DictTable next = DictState.tables(state, current, new DictTable());
    DictWalk walk = walks.find(DictState.walk(state));
    DictClear clear = new DictClear(memory, current, next, Memory.getLong(state + 16), walk);
    if (Memory.getLong(state + 32) == SUSPENDED) {
      clear.indexOfNext = Memory.getLong(state + 24);
    }
    return clear;
  }

  /**
   * Records in the dict's state block how much has been freed, so that {@link #resume} can continue
   * from there. Do not call after {@link #freeStep} has returned false.
   */
  public void suspend(long state) {
    Memory.putLong(state + 16, indexOfCurrent);
    Memory.putLong(state + 24, indexOfNext);
    Memory.putLong(state + 32, SUSPENDED);
  }

  /**
   * Passes the entries of the next buckets to {@code free} and frees the buckets.
   *
   * @param free frees an entry; must not use the dict the entries came from
   * @return whether anything is left
   */
  public boolean freeStep(int buckets, EntryVisitor free) {
    int left = buckets;
    while (left > 0 && indexOfCurrent <= current.mask) {
      freeBucket(current, indexOfCurrent++, free);
      left--;
    }
    if (next != current) {
      while (left > 0 && indexOfNext <= next.mask) {
        freeBucket(next, indexOfNext++, free);
        left--;
      }
    }
    if (left > 0 && !finished) {
      finished = true;
      current.free(memory);
      if (next != current) {
        next.free(memory);
      }
    }
    return !finished;
  }

  private void freeBucket(DictTable table, long index, EntryVisitor free) {
    long head = table.bucketAt(index);
    if (walk != null) {
      walk.before(head);
    }
    Bucket.visit(head, free);
    Bucket.freeChildren(memory, head);
    table.releaseUpTo(memory, index);
  }

  @Override
  DictTable current() {
    return current;
  }

  @Override
  DictTable next() {
    return next;
  }

  @Override
  long firstOfCurrent() {
    return indexOfCurrent;
  }

  @Override
  long firstOfNext() {
    return indexOfNext;
  }

  @Override
  void walkEnded() {
    walk = null;
  }
}
