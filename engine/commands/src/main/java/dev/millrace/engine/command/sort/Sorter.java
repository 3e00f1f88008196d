package dev.millrace.engine.command.sort;

import dev.millrace.engine.memory.Decimal;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.RealParser;
import dev.millrace.engine.memory.SlabAllocator;
import dev.millrace.engine.struct.Element;

/**
 * Holds the elements for SORT, each with a numeric or string sort key (its weight), and sorts them
 * stably. There may be millions of elements, so everything is stored off-heap until {@link #clear}.
 *
 * <pre>
 * element: 0 long position of its text    8 double weight, or long position of the weight's text
 *         16 int length of its text      20 int length of the weight's text, -1 for none
 * </pre>
 *
 * <p>Owned by: executor thread.
 */
final class Sorter {
  private static final int ELEMENT_BYTES = 24;
  private static final int WEIGHT = 8;
  private static final int LENGTH = 16;
  private static final int WEIGHT_LENGTH = 20;
  private static final int NO_WEIGHT = -1;
  private static final int CAPACITY_MIN = 64;

  private final SlabAllocator memory;
  private final TextStore texts;
  private final RealParser parser = new RealParser();

  private int size;
  private int capacity;
  private long elements;

  /** Arrays of int element indexes: the current order, and the output of the next merge pass. */
  private long order;

  private long spare;

  private boolean alpha;
  private boolean byWeight;
  private boolean descending;
  private boolean comparePastNul;

  Sorter(SlabAllocator memory, TextStore texts) {
    this.memory = memory;
    this.texts = texts;
  }

  void add(Element element) {
    if (size == capacity) {
      grow();
    }
    long at = at(size);
    Memory.putLong(at, texts.add(element));
    Memory.putLong(at + WEIGHT, 0);
    Memory.putInt(at + LENGTH, element.length());
    Memory.putInt(at + WEIGHT_LENGTH, NO_WEIGHT);
    Memory.putInt(order + 4L * size, size);
    size++;
  }

  int size() {
    return size;
  }

  /** Returns the {@link TextStore} position of an element, given its index in the sorted order. */
  long position(int rank) {
    return Memory.getLong(at(Memory.getInt(order + 4L * rank)));
  }

  /** Returns the length of an element, given its index in the sorted order. */
  int length(int rank) {
    return Memory.getInt(at(Memory.getInt(order + 4L * rank)) + LENGTH);
  }

  private long at(int element) {
    return elements + (long) element * ELEMENT_BYTES;
  }

  /** Sets a string sort key for the element with insertion index {@code i}. */
  void setTextWeight(int i, Element weight) {
    Memory.putLong(at(i) + WEIGHT, texts.add(weight));
    Memory.putInt(at(i) + WEIGHT_LENGTH, weight.length());
  }

  /**
   * Sets a numeric sort key for the element with insertion index {@code i}.
   *
   * @return false if the key is not a number
   */
  boolean setNumericWeight(int i, Element weight) {
    if (weight.isInteger()) {
      putScore(i, (double) weight.integer());
      return true;
    }
    return setNumericWeight(i, weight.address(), weight.length());
  }

  /** Parses element {@code i} itself as its numeric sort key. */
  boolean setWeightFromElement(int i) {
    return setNumericWeight(i, texts.address(Memory.getLong(at(i))), Memory.getInt(at(i) + LENGTH));
  }

  private boolean setNumericWeight(int i, long address, int bytes) {
    if (Decimal.isLong(address, bytes)) {
      putScore(i, (double) Decimal.parse(address, bytes));
      return true;
    }
    // Parse the text as C's strtod would: an empty string is 0, and a NUL byte ends the text. The
    // number must extend to that end.
    int end = lengthToNul(address, bytes);
    parser.parse(address, end);
    putScore(i, parser.value());
    return parser.consumed() == end && !parser.outOfRange() && !Double.isNaN(parser.value());
  }

  private void putScore(int i, double score) {
    Memory.putLong(at(i) + WEIGHT, Double.doubleToRawLongBits(score));
  }

  /**
   * Sorts the elements.
   *
   * @param alphabetically whether to compare as strings instead of numbers
   * @param byOtherWeight whether a string sort compares the values of SORT's BY pattern instead of
   *     the elements
   * @param pastNul whether a string comparison continues after a NUL byte
   * @param wanted the number of leading ranks to compute; the others are undefined afterwards
   */
  void sort(
      boolean alphabetically, boolean byOtherWeight, boolean reverse, boolean pastNul, int wanted) {
    alpha = alphabetically;
    byWeight = byOtherWeight;
    descending = reverse;
    comparePastNul = pastNul;
    for (int width = 1; width < size && width > 0; width *= 2) {
      for (long from = 0; from < size; from += 2L * width) {
        int middle = (int) Math.min(from + width, size);
        merge((int) from, middle, (int) Math.min(from + 2L * width, size), wanted);
      }
      long sorted = spare;
      spare = order;
      order = sorted;
    }
  }

  /** Merges the first {@code wanted} elements, which takes no more than that from either run. */
  private void merge(int from, int middle, int to, int wanted) {
    int left = from;
    int right = middle;
    int end = from + Math.min(to - from, wanted);
    for (int rank = from; rank < end; rank++) {
      boolean takeLeft = right == to || (left < middle && compare(left, right) <= 0);
      int taken = takeLeft ? left++ : right++;
      Memory.putInt(spare + 4L * rank, Memory.getInt(order + 4L * taken));
    }
  }

  private int compare(int leftRank, int rightRank) {
    long a = at(Memory.getInt(order + 4L * leftRank));
    long b = at(Memory.getInt(order + 4L * rightRank));
    int result = alpha ? compareTexts(a, b) : compareScores(a, b);
    return descending ? -result : result;
  }

  private int compareScores(long a, long b) {
    double score = Double.longBitsToDouble(Memory.getLong(a + WEIGHT));
    double otherScore = Double.longBitsToDouble(Memory.getLong(b + WEIGHT));
    if (score > otherScore) {
      return 1;
    }
    return score < otherScore ? -1 : compareElements(a, b, true);
  }

  private int compareTexts(long a, long b) {
    if (!byWeight) {
      return compareElements(a, b, comparePastNul);
    }
    int length = Memory.getInt(a + WEIGHT_LENGTH);
    int otherLength = Memory.getInt(b + WEIGHT_LENGTH);
    if (length == NO_WEIGHT || otherLength == NO_WEIGHT) {
      return Boolean.compare(length != NO_WEIGHT, otherLength != NO_WEIGHT);
    }
    return compare(
        Memory.getLong(a + WEIGHT),
        length,
        Memory.getLong(b + WEIGHT),
        otherLength,
        comparePastNul);
  }

  private int compareElements(long a, long b, boolean whole) {
    return compare(
        Memory.getLong(a),
        Memory.getInt(a + LENGTH),
        Memory.getLong(b),
        Memory.getInt(b + LENGTH),
        whole);
  }

  private int compare(long a, int aLength, long b, int bLength, boolean whole) {
    long aAddress = texts.address(a);
    long bAddress = texts.address(b);
    return whole
        ? Memory.compare(aAddress, aLength, bAddress, bLength)
        : Memory.compare(
            aAddress, lengthToNul(aAddress, aLength), bAddress, lengthToNul(bAddress, bLength));
  }

  private static int lengthToNul(long address, int bytes) {
    int end = 0;
    while (end < bytes && Memory.getByte(address + end) != 0) {
      end++;
    }
    return end;
  }

  /** Removes all elements and frees the buffers. */
  void clear() {
    if (elements != 0) {
      memory.free(elements);
    }
    if (order != 0) {
      memory.free(order);
    }
    if (spare != 0) {
      memory.free(spare);
    }
    elements = 0;
    order = 0;
    spare = 0;
    size = 0;
    capacity = 0;
  }

  private void grow() {
    int larger = Math.max(CAPACITY_MIN, capacity * 2);
    elements = resized(elements, (long) larger * ELEMENT_BYTES);
    order = resized(order, 4L * larger);
    spare = resized(spare, 4L * larger);
    capacity = larger;
  }

  private long resized(long block, long bytes) {
    return block == 0 ? memory.allocate(bytes) : memory.reallocate(block, bytes);
  }
}
