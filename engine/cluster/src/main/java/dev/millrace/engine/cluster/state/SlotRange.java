package dev.millrace.engine.cluster.state;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.stream.IntStream;

/** Slots that follow each other, both ends included. */
public record SlotRange(int first, int last) {
  /** The slots of a set, as few ranges as there can be. */
  public static List<SlotRange> of(BitSet slots) {
    List<SlotRange> ranges = new ArrayList<>();
    for (int first = slots.nextSetBit(0); first >= 0; ) {
      int end = slots.nextClearBit(first);
      ranges.add(new SlotRange(first, end - 1));
      first = slots.nextSetBit(end);
    }
    return ranges;
  }

  /** The slots of a word of the node's file: one, or a range. */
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
