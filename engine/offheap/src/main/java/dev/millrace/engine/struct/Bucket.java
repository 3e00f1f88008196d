package dev.millrace.engine.struct;

import dev.millrace.engine.memory.BlockMover;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.SlabAllocator;

/**
 * The layout of a {@link Dict}'s buckets, which take one cache line each. A bucket that overflows
 * links to a child bucket, forming a chain.
 *
 * <pre>
 *   0         4         6       8        16                         64
 *   | version | chained | saved | slot 1 | slot 2 | ...... | slot 7 |
 *
 *   slot:  bits 63..48 fingerprint | bits 47..0 address of the entry;  0 = empty
 *   chained = 1: slot 7 is the address of a child bucket instead
 * </pre>
 *
 * The top four bits of the fingerprints divide a chain's entries into 16 groups. The chain's first
 * bucket has a bit for each group that the snapshot with this version number has saved. Child
 * buckets do not use those two fields.
 *
 * <p>Every bucket of a chain is full except the last. A child bucket holds at least two entries,
 * because a single entry would fit in slot 7 of the parent. Removals during a scan may leave holes,
 * which the scan closes afterwards.
 */
final class Bucket {
  static final int BYTES = 64;
  static final int SHIFT = 6;
  static final int SLOTS = 7;
  static final int FINGERPRINT_SHIFT = 48;
  static final long ADDRESS_MASK = (1L << FINGERPRINT_SHIFT) - 1;
  static final int ALL_GROUPS = 0xffff;

  private static final int GROUP_SHIFT = 60;
  private static final int CHAINED = 4;
  private static final int SAVED = 6;
  private static final int CHILD = SLOTS * 8;

  private Bucket() {}

  /** The bit of the group to which a slot's content, or a fingerprint, belongs. */
  static int group(long fingerprint) {
    return 1 << (int) (fingerprint >>> GROUP_SHIFT);
  }

  static int savedGroups(long head, int version) {
    return Memory.getInt(head) == version ? Memory.getShort(head + SAVED) & ALL_GROUPS : 0;
  }

  static void savedGroups(long head, int version, int groups) {
    Memory.putInt(head, version);
    Memory.putShort(head + SAVED, (short) groups);
  }

  static boolean isChained(long bucket) {
    return Memory.getShort(bucket + CHAINED) != 0;
  }

  static long child(long bucket) {
    return Memory.getLong(bucket + CHILD);
  }

  /** Returns how many of this bucket's slots can hold entries. */
  static int slots(long bucket) {
    return isChained(bucket) ? SLOTS - 1 : SLOTS;
  }

  /** Returns the content of the slot at {@code index}, from 1 to 7. */
  static long slot(long bucket, int index) {
    return Memory.getLong(bucket + ((long) index << 3));
  }

  /**
   * Returns an entry of the chain that has this fingerprint, or 0. Keys are not compared, so the
   * entry is only a probable match.
   */
  static long likely(long head, long fingerprint) {
    long bucket = head;
    long entry = likelyIn(bucket, fingerprint);
    while (entry == 0 && isChained(bucket)) {
      bucket = child(bucket);
      entry = likelyIn(bucket, fingerprint);
    }
    return entry;
  }

  /**
   * Returns an entry of this one bucket that has the fingerprint, or 0. Avoids branches, because
   * the CPU cannot predict which slot matches.
   */
  private static long likelyIn(long bucket, long fingerprint) {
    long unlessChild = Memory.getShort(bucket + CHAINED) - 1L;
    long least = rank(slot(bucket, SLOTS) & unlessChild, fingerprint);
    for (int i = 1; i < SLOTS; i++) {
      least = Math.min(least, rank(slot(bucket, i), fingerprint));
    }
    long entry = least - Long.MAX_VALUE;
    return entry >>> FINGERPRINT_SHIFT == 0 ? entry : 0;
  }

  /**
   * Returns a sort key for a slot. Slots with the wanted fingerprint sort first, so the caller
   * finds a match by taking the minimum.
   *
   * <p>If the fingerprint matches, the XOR clears the top 16 bits. Adding {@code Long.MAX_VALUE}
   * then wraps around to a value near {@code Long.MIN_VALUE}. An empty slot never matches, even for
   * fingerprint 0, because adding to 0 does not wrap around.
   */
  private static long rank(long slot, long fingerprint) {
    return (slot ^ fingerprint) + Long.MAX_VALUE;
  }

  static void visit(long head, EntryVisitor visitor) {
    visit(head, ALL_GROUPS, visitor);
  }

  static void visit(long head, int groups, EntryVisitor visitor) {
    long bucket = head;
    while (true) {
      boolean chained = isChained(bucket);
      // The child pointer stays valid while the visitor runs. The visitor may remove entries, but
      // no bucket is freed during a visit.
      long child = chained ? child(bucket) : 0;
      for (int i = 1; i <= (chained ? SLOTS - 1 : SLOTS); i++) {
        long slot = slot(bucket, i);
        if ((group(slot) & groups) != 0 && slot != 0) {
          visitor.visit(slot & ADDRESS_MASK);
        }
      }
      if (!chained) {
        return;
      }
      bucket = child;
    }
  }

  /**
   * Prefetches each entry by reading its first byte. The result has no meaning, and only keeps the
   * reads from being optimized away.
   */
  static long touchEntries(long head) {
    long sink = 0;
    for (int i = 1; i <= slots(head); i++) {
      long slot = slot(head, i);
      if (slot != 0) {
        sink ^= Memory.getByte(slot & ADDRESS_MASK);
      }
    }
    return sink;
  }

  /**
   * Appends the entries of one bucket, without those of its children, and returns the new count.
   * The array needs room for {@link #SLOTS} more. Avoids branches, because the CPU cannot predict
   * which slots are empty.
   */
  static int collect(long bucket, long[] into, int count) {
    int end = count;
    for (int i = 1; i <= SLOTS; i++) {
      long entry = slot(bucket, i) & ADDRESS_MASK;
      into[end] = entry;
      end += (int) (-entry >>> 63);
    }
    // The last slot of a chained bucket holds no entry.
    return end - Memory.getShort(bucket + CHAINED);
  }

  static int count(long head) {
    int count = 0;
    long bucket = head;
    while (true) {
      int slots = slots(bucket);
      for (int i = 1; i <= slots; i++) {
        count += slot(bucket, i) != 0 ? 1 : 0;
      }
      if (slots == SLOTS) {
        return count;
      }
      bucket = child(bucket);
    }
  }

  /** Returns the entry at zero-based position {@code ordinal} in the chain. */
  static long entryAt(long head, int ordinal) {
    int left = ordinal;
    long bucket = head;
    while (true) {
      int slots = slots(bucket);
      for (int i = 1; i <= slots; i++) {
        long slot = slot(bucket, i);
        if (slot != 0 && left-- == 0) {
          return slot & ADDRESS_MASK;
        }
      }
      if (slots == SLOTS) {
        throw new IllegalStateException("the chain has no entry number " + ordinal);
      }
      bucket = child(bucket);
    }
  }

  /** Address of the slot whose entry has this key, or 0. */
  static long slotOfKey(
      long head, long fingerprint, Dict.Keys keys, long keyAddress, int keyLength) {
    long bucket = head;
    while (true) {
      int slots = slots(bucket);
      for (int i = 1; i <= slots; i++) {
        long slot = slot(bucket, i);
        if ((slot ^ fingerprint) >>> FINGERPRINT_SHIFT == 0
            && slot != 0
            && keys.matches(slot & ADDRESS_MASK, keyAddress, keyLength)) {
          return bucket + ((long) i << 3);
        }
      }
      if (slots == SLOTS) {
        return 0;
      }
      bucket = child(bucket);
    }
  }

  /** Address of the slot that holds exactly this entry, or 0. */
  static long slotOfEntry(long head, long entry) {
    long bucket = head;
    while (true) {
      int slots = slots(bucket);
      for (int i = 1; i <= slots; i++) {
        if ((slot(bucket, i) & ADDRESS_MASK) == entry) {
          return bucket + ((long) i << 3);
        }
      }
      if (slots == SLOTS) {
        return 0;
      }
      bucket = child(bucket);
    }
  }

  /**
   * Stores a fingerprint and entry address in the chain's first free slot.
   *
   * @return whether a child bucket had to be added
   */
  static boolean add(SlabAllocator memory, long head, long content) {
    long bucket = head;
    while (true) {
      int slots = slots(bucket);
      for (int i = 1; i <= slots; i++) {
        if (slot(bucket, i) == 0) {
          Memory.putLong(bucket + ((long) i << 3), content);
          return false;
        }
      }
      if (slots == SLOTS) {
        long child = memory.allocateZeroed(BYTES);
        Memory.putLong(child + 8, slot(bucket, SLOTS));
        Memory.putLong(child + 16, content);
        Memory.putLong(bucket + CHILD, child);
        Memory.putShort(bucket + CHAINED, (short) 1);
        return true;
      }
      bucket = child(bucket);
    }
  }

  /**
   * Fills holes with the chain's last entries, and frees buckets that are no longer needed.
   *
   * @return the number of buckets freed
   */
  static int compact(SlabAllocator memory, long head) {
    int freed = 0;
    while (isChained(head)) {
      long parent = head;
      long last = child(head);
      long hole = firstHole(head);
      while (isChained(last)) {
        hole = hole == 0 ? firstHole(last) : hole;
        parent = last;
        last = child(last);
      }
      int left = 0;
      long filler = 0;
      for (int i = 1; i <= SLOTS; i++) {
        if (slot(last, i) != 0) {
          left++;
          filler = last + ((long) i << 3);
        }
      }
      long content = left == 0 ? 0 : Memory.getLong(filler);
      if (hole != 0 && left > 0) {
        Memory.putLong(hole, content);
        Memory.putLong(filler, 0);
      } else if (left <= 1) {
        Memory.putLong(parent + CHILD, content);
        Memory.putShort(parent + CHAINED, (short) 0);
        memory.free(last);
        freed++;
      } else {
        return freed;
      }
    }
    return freed;
  }

  /** Defragments the entries and child buckets of a chain, preserving their order. */
  static void relocate(long head, BlockMover mover, Relocation entries) {
    long bucket = head;
    while (true) {
      int slots = slots(bucket);
      for (int i = 1; i <= slots; i++) {
        long slot = slot(bucket, i);
        long entry = slot & ADDRESS_MASK;
        long moved = slot == 0 ? 0 : entries.relocate(entry, mover);
        if (moved != entry) {
          Memory.putLong(bucket + ((long) i << 3), (slot & ~ADDRESS_MASK) | moved);
        }
      }
      if (slots == SLOTS) {
        return;
      }
      mover.compactAt(bucket + CHILD);
      bucket = child(bucket);
    }
  }

  private static long firstHole(long chained) {
    for (int i = 1; i < SLOTS; i++) {
      if (slot(chained, i) == 0) {
        return chained + ((long) i << 3);
      }
    }
    return 0;
  }

  /**
   * Frees a bucket's children and clears its child pointer. Returns the number of buckets freed.
   */
  static int freeChildren(SlabAllocator memory, long head) {
    if (!isChained(head)) {
      return 0;
    }
    int freed = 0;
    long bucket = child(head);
    while (bucket != 0) {
      long next = isChained(bucket) ? child(bucket) : 0;
      memory.free(bucket);
      freed++;
      bucket = next;
    }
    Memory.putLong(head + CHILD, 0);
    Memory.putShort(head + CHAINED, (short) 0);
    return freed;
  }
}
