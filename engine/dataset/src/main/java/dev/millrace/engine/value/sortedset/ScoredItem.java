package dev.millrace.engine.value.sortedset;

import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.SlabAllocator;
import dev.millrace.engine.memory.Staging;
import dev.millrace.engine.struct.Dict;
import dev.millrace.engine.struct.Element;
import dev.millrace.engine.struct.Tree;
import dev.millrace.engine.struct.TreeCursor;
import dev.millrace.engine.value.set.MemberItem;

/**
 * Layout of one member of a large sorted set, stored in its own off-heap block:
 *
 * <pre>
 *   | score, 8 bytes | member as a {@link MemberItem} |
 * </pre>
 *
 * <p>Owned by: executor thread.
 */
final class ScoredItem {
  /** Finds items by their members. */
  static final Dict.Keys KEYS =
      new Dict.Keys() {
        @Override
        public boolean matches(long item, long address, int length) {
          return length(item) == length && Memory.equal(address(item), address, length);
        }

        @Override
        public long hash(long item) {
          return Memory.hash(address(item), length(item));
        }
      };

  /** Orders items with equal scores by their member bytes. */
  static final Tree.Order ORDER =
      new Tree.Order() {
        @Override
        public int compare(long a, long b) {
          return a == b ? 0 : Memory.compare(address(a), length(a), address(b), length(b));
        }

        @Override
        public byte touch(long item) {
          return Memory.getByte(item + MEMBER);
        }
      };

  private static final int MEMBER = 8;

  private ScoredItem() {}

  static long create(SlabAllocator memory, double score, long address, int length) {
    long item = allocate(memory, score, length);
    Staging.copy(address, address(item), length);
    return item;
  }

  static long create(SlabAllocator memory, double score, Element member) {
    long item = allocate(memory, score, member.length());
    member.copyTo(address(item));
    return item;
  }

  private static long allocate(SlabAllocator memory, double score, int length) {
    long item = memory.allocate(MEMBER + MemberItem.bytes(length));
    score(item, score);
    MemberItem.putLength(item + MEMBER, length);
    return item;
  }

  static double score(long item) {
    return Double.longBitsToDouble(Memory.getLong(item));
  }

  static void score(long item, double score) {
    Memory.putLong(item, Double.doubleToRawLongBits(score));
  }

  static int length(long item) {
    return MemberItem.length(item + MEMBER);
  }

  static long address(long item) {
    return MemberItem.address(item + MEMBER);
  }

  /** Maps a score to a long with the same sort order; -0 and +0 map to the same value. */
  static long prefix(double score) {
    // Adding zero turns minus zero into zero.
    long bits = Double.doubleToRawLongBits(score + 0.0);
    return bits >= 0 ? bits : bits ^ Long.MAX_VALUE;
  }

  /**
   * The score at a cursor. Its prefix saves a cache miss on the item, but lacks the sign of zero.
   */
  static double scoreAt(TreeCursor slot) {
    long prefix = slot.prefix();
    return prefix == 0
        ? score(slot.item())
        : Double.longBitsToDouble(prefix > 0 ? prefix : prefix ^ Long.MAX_VALUE);
  }
}
