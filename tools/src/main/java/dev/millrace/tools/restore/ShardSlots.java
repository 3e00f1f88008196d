package dev.millrace.tools.restore;

import java.util.BitSet;
import java.util.List;
import java.util.StringJoiner;

/**
 * The hash slots in which a shard may have keys. Do not change the sets.
 *
 * @param imported the slots of other shards that are being moved here by MIGRATE
 */
public record ShardSlots(BitSet owned, BitSet imported) {
  /** No slots. */
  public static final ShardSlots NONE = new ShardSlots(new BitSet(), new BitSet());

  /** Parses words such as {@code 7} and {@code 0-5}, and ignores all others. */
  public static BitSet parseRanges(List<String> words) {
    BitSet slots = new BitSet();
    for (String word : words) {
      if (word.matches("\\d{1,5}(-\\d{1,5})?")) {
        String[] ends = word.split("-", -1);
        slots.set(Integer.parseInt(ends[0]), Integer.parseInt(ends[ends.length - 1]) + 1);
      }
    }
    return slots;
  }

  /** Formats slots as CLUSTER NODES does. */
  static String ranges(BitSet slots) {
    StringJoiner words = new StringJoiner(" ");
    for (int first = slots.nextSetBit(0); first >= 0; ) {
      int last = slots.nextClearBit(first) - 1;
      words.add(first == last ? Integer.toString(first) : first + "-" + last);
      first = slots.nextSetBit(last + 1);
    }
    return words.toString();
  }

  /** Returns the slots whose import has begun or finished since an earlier poll. */
  BitSet gainedSince(ShardSlots earlier) {
    BitSet gained = (BitSet) imported.clone();
    gained.andNot(earlier.imported);
    gained.or(owned);
    gained.andNot(earlier.owned);
    return gained;
  }

  /** Returns a new set of the owned and the imported slots. */
  BitSet all() {
    BitSet all = (BitSet) owned.clone();
    all.or(imported);
    return all;
  }
}
