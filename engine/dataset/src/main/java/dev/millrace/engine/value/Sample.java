package dev.millrace.engine.value;

import dev.millrace.engine.struct.Dict;
import dev.millrace.engine.struct.EntryVisitor;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;

/** Samples distinct random items from a dict. Stateless; executor thread. */
public final class Sample {
  /** If more than a third of the items are wanted, scan the dict instead of drawing at random. */
  private static final int WALK_RATIO = 3;

  private Sample() {}

  /**
   * Visits {@code count} distinct items, chosen approximately uniformly.
   *
   * @param count less than the dict's size
   */
  public static void of(Dict dict, long count, RandomGenerator random, EntryVisitor to) {
    of(dict.size(), () -> dict.randomEntry(random), dict::forEach, count, random, to);
  }

  /**
   * The same for any items. Visits all of them if there are at most {@code count}.
   *
   * @param one returns a random item
   * @param all visits every item
   */
  public static void of(
      long size,
      LongSupplier one,
      Consumer<EntryVisitor> all,
      long count,
      RandomGenerator random,
      EntryVisitor to) {
    if (count > size / WALK_RATIO) {
      long[] left = {size, count};
      all.accept(item -> {
        if (selectsNext(left, random)) {
          to.visit(item);
        }
      });
    } else {
      draw(one, (int) count, to);
    }
  }

  /**
   * Decides at random whether the next item joins the sample, giving every item the same chance.
   * {@code left[0]} counts the items not yet visited, and {@code left[1]} counts the items still to
   * be selected. This method updates both counts.
   */
  public static boolean selectsNext(long[] left, RandomGenerator random) {
    boolean taken = random.nextLong(left[0]--) < left[1];
    left[1] -= taken ? 1 : 0;
    return taken;
  }

  private static void draw(LongSupplier one, int count, EntryVisitor to) {
    if (count == 1) {
      to.visit(one.getAsLong());
      return;
    }
    // Track the drawn items in an open-addressing hash set that is at most half full. Zero marks an
    // empty slot, because no item has address 0.
    int mask = Integer.highestOneBit(Math.max(2, count * 2 - 1)) * 2 - 1;
    long[] seen = new long[mask + 1];
    for (int drawn = 0; drawn < count; ) {
      long item = one.getAsLong();
      int slot = (int) ((item * 0x9e3779b97f4a7c15L) >>> 32) & mask;
      while (seen[slot] != 0 && seen[slot] != item) {
        slot = slot + 1 & mask;
      }
      if (seen[slot] == 0) {
        seen[slot] = item;
        drawn++;
        to.visit(item);
      }
    }
  }
}
