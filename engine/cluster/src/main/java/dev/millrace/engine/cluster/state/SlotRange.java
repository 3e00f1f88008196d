package dev.millrace.engine.cluster.state;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** An inclusive range of slots. */
public record SlotRange(int first, int last) {
  /** Splits a set of slots into the fewest possible ranges. */
  public static List<SlotRange> of(BitSet slots) {
    List<SlotRange> ranges = new ArrayList<>();
    for (int first = slots.nextSetBit(0); first >= 0; ) {
      int end = slots.nextClearBit(first);
      ranges.add(new SlotRange(first, end - 1));
      first = slots.nextSetBit(end);
    }
    return ranges;
  }

  /** Formats slots as one word: ranges separated by commas, or "-" for none. */
  static String text(BitSet slots) {
    return slots.isEmpty()
        ? "-"
        : of(slots).stream().map(SlotRange::toString).collect(Collectors.joining(","));
  }

  /**
   * Parses the output of {@link #text}.
   *
   * @throws IllegalArgumentException if it is malformed
   */
  static BitSet slotsOf(String text) {
    BitSet slots = new BitSet();
    try {
      for (String range : text.equals("-") ? new String[0] : text.split(",", -1)) {
        IntStream.of(parse(range)).forEach(slots::set);
      }
    } catch (NodesFileException outOfRange) {
      throw new IllegalArgumentException(outOfRange);
    }
    return slots;
  }

  /** Parses a slot or a slot range from nodes.conf. */
  static int[] parse(String word) throws NodesFileException {
    int dash = word.indexOf('-');
    int first = slot(dash < 0 ? word : word.substring(0, dash));
    int last = dash < 0 ? first : slot(word.substring(dash + 1));
    return IntStream.rangeClosed(first, last).toArray();
  }

  static int slot(String text) throws NodesFileException {
    int slot = Integer.parseInt(text);
    if (slot < 0 || slot >= SlotTable.SLOTS) {
      throw new NodesFileException("slot " + slot + " is out of range");
    }
    return slot;
  }

  @Override
  public String toString() {
    return first == last ? Integer.toString(first) : first + "-" + last;
  }
}
