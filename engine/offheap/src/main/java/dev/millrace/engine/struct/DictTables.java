package dev.millrace.engine.struct;

import dev.millrace.engine.memory.SlabAllocator;
import dev.millrace.engine.memory.SlotHashing;
import org.jspecify.annotations.Nullable;

/**
 * Holds the two tables of a {@link Dict}, and rehashes incrementally from the current table to the
 * next. Buckets move in index order. A lookup therefore searches only one table: the next table if
 * the key's bucket index is below {@link #moved}, otherwise the current one.
 *
 * <p>Owned by: executor thread.
 */
abstract class DictTables extends DictSource {
  /**
   * The average number of entries per bucket at which the table grows. At this load, one bucket in
   * four has overflowed.
   */
  static final int GROW_LOAD = 6;

  /**
   * When a dict is within 1/16 (2^-4) of the size at which it grows, it starts to prefault the
   * memory for the larger table.
   */
  static final int PREFAULT_MARGIN_LOG2 = 4;

  /** After shrinking there are at most this many entries per bucket. */
  private static final int SHRUNK_LOAD = 3;

  /**
   * One rehash shrinks the table by at most a factor of 2^4, so that the new bucket chains cannot
   * get too long.
   */
  private static final int MAX_SHRINK_LOG2 = 4;

  /**
   * A table has at most 2^39 buckets. With this limit, a dict uses only the low 48 bits of a hash.
   * The high bits are free for other uses, such as {@link SlotHashing}.
   */
  private static final int MAX_LOG2 = 39;

  private static final int SHRINK_STEP = 4;

  final SlabAllocator memory;
  final Dict.Keys keys;
  DictTable current = new DictTable();
  DictTable next = current;

  /** The number of buckets already rehashed; 0 if no rehash is in progress. */
  long moved;

  long size;
  long growAbove;
  long shrinkBelow;
  long childBuckets;
  @Nullable DictWalk walk;
  int visits;
  boolean removedWhileVisiting;

  DictTables(SlabAllocator memory, Dict.Keys keys) {
    this.memory = memory;
    this.keys = keys;
  }

  final DictTable tableOf(long hash) {
    return (hash & current.mask) < moved ? next : current;
  }

  final void afterRemoval() {
    if (next != current) {
      rehash(next.log2 < current.log2 ? SHRINK_STEP : 1);
    } else if (size < shrinkBelow) {
      shrink();
    }
  }

  final long scanBuckets(long cursor, EntryVisitor visitor) {
    if (next == current) {
      visit(current.bucket(cursor), visitor);
      return nextCursor(cursor, current.mask);
    }
    boolean growing = current.log2 < next.log2;
    DictTable small = growing ? current : next;
    DictTable large = growing ? next : current;
    visitUnlessMoved(small, cursor, visitor);
    long position = cursor;
    do {
      visitUnlessMoved(large, position, visitor);
      position = nextCursor(position, large.mask);
    } while ((position & (small.mask ^ large.mask)) != 0);
    return position;
  }

  private void visitUnlessMoved(DictTable table, long cursor, EntryVisitor visitor) {
    if (table != current || (cursor & current.mask) >= moved) {
      visit(table.bucket(cursor), visitor);
    }
  }

  final void visit(long head, EntryVisitor visitor) {
    Bucket.visit(head, visitor);
    if (removedWhileVisiting && visits == 1) {
      removedWhileVisiting = false;
      childBuckets -= Bucket.compact(memory, head);
    }
  }

  /**
   * Advances a scan cursor as Redis does: reverses the bits of the bucket index, adds 1, and
   * reverses them again.
   */
  private static long nextCursor(long cursor, long mask) {
    return Long.reverse(Long.reverse(cursor | ~mask) + 1);
  }

  /**
   * Grows the table once the entry count reaches the threshold. Two things can delay the growth.
   *
   * <p>If allocating the new table would cause evictions, growth waits until the count is 50 % over
   * the threshold. If the new table is large, growth waits until it has been prefaulted in the
   * background, or until the count is 12.5 % over the threshold.
   */
  final void maybeGrow() {
    int log2 = Math.min(current.log2 + 1, MAX_LOG2);
    if (!memory.hasRoomFor(DictTable.bytes(log2)) && size - growAbove < growAbove >>> 1) {
      return;
    }
    boolean ready = memory.prepare(DictTable.bytes(log2));
    if (size >= growAbove && (ready || size - growAbove >= growAbove >>> 3)) {
      grow(current.log2 + 1);
    }
  }

  final void grow(int log2) {
    if (log2 > MAX_LOG2) {
      return;
    }
    try {
      startRehash(log2);
    } catch (OutOfMemoryError e) {
      // There is no memory for a larger table. Keep the current one, whose chains get longer, and
      // retry when the dict has grown by 1/8.
      growAbove = size + Math.max(1, size >>> 3);
    }
  }

  final void shrink() {
    if (size == 0 && walk == null) {
      tryShrink(0);
      return;
    }
    int fitting = 64 - Long.numberOfLeadingZeros(Math.max(0, size - 1) / SHRUNK_LOAD);
    int log2 = Math.max(fitting, current.log2 - MAX_SHRINK_LOG2);
    if (log2 < current.log2) {
      tryShrink(log2);
    }
  }

  private void tryShrink(int log2) {
    try {
      startRehash(log2);
    } catch (OutOfMemoryError e) {
      // There is no memory for the smaller table. Keep the current one, because the removal that
      // triggered the shrink must not fail. Retry when the entry count has halved.
      shrinkBelow = size >>> 1;
    }
  }

  private void startRehash(int log2) {
    DictTable table = new DictTable();
    table.allocate(memory, log2);
    if (size == 0 && walk == null) {
      if (childBuckets > 0) {
        current.freeAllChildren(memory, 0);
        childBuckets = 0;
      }
      current.free(memory);
      current = table;
      next = table;
      setThresholds();
      return;
    }
    next = table;
    moved = 0;
    if (walk != null) {
      walk.rehashStarted();
    }
  }

  final void rehash(int buckets) {
    long end = Math.min(current.buckets(), moved + buckets);
    while (moved < end) {
      moveBucket(moved);
      current.releaseUpTo(memory, moved);
      moved++;
    }
    if (moved > current.mask) {
      current.free(memory);
      current = next;
      moved = 0;
      setThresholds();
      if (walk != null) {
        walk.rehashFinished();
      }
    }
  }

  private void moveBucket(long index) {
    long head = current.bucketAt(index);
    if (walk != null) {
      walk.before(head);
    }
    // If the new table needs no higher hash bits than the old one, the keys need not be hashed
    // again. An entry's old bucket index and fingerprint then contain all the needed bits.
    boolean known = next.fingerprintShift <= current.fingerprintShift;
    long bucket = head;
    while (true) {
      int slots = Bucket.slots(bucket);
      for (int i = 1; i <= slots; i++) {
        long slot = Bucket.slot(bucket, i);
        if (slot != 0) {
          long entry = slot & Bucket.ADDRESS_MASK;
          moveEntry(entry, known ? current.knownHash(index, slot) : keys.hash(entry));
        }
      }
      if (slots == Bucket.SLOTS) {
        break;
      }
      bucket = Bucket.child(bucket);
    }
    childBuckets -= Bucket.freeChildren(memory, head);
  }

  private void moveEntry(long entry, long hash) {
    long target = next.bucket(hash);
    if (walk != null) {
      walk.before(target);
    }
    childBuckets += Bucket.add(memory, target, next.fingerprint(hash) | entry) ? 1 : 0;
  }

  final void setThresholds() {
    growAbove = current.log2 == 0 ? Bucket.SLOTS : current.buckets() * GROW_LOAD;
    shrinkBelow = current.log2 == 0 ? 0 : current.buckets();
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
    return moved;
  }

  @Override
  long firstOfNext() {
    return 0;
  }

  @Override
  void walkEnded() {
    walk = null;
  }
}
