package dev.millrace.engine.changes;

import java.math.BigInteger;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The ID of a change stream entry, written as {@code offset-sequence}. An entry is either a change
 * or a part of the initial {@link Snapshot}.
 *
 * @param offset where the change begins in the replication stream; 0 for a snapshot entry
 * @param sequence for a change, a number derived from the replication ID (see {@link HistoryTags}).
 *     For a snapshot entry, its position in the snapshot. If a client omits this number, it is 0.
 */
record ChangeId(long offset, long sequence) implements Comparable<ChangeId> {
  /** The lowest ID. It sorts before all snapshot entries and all changes. */
  static final ChangeId BEGINNING = new ChangeId(0, 0);

  private static final int DIGITS_OF_ANY_LONG = 18;

  private static final Pattern FORM = Pattern.compile("(\\d{1,20})(?:-(\\d{1,20}))?");

  /**
   * Larger numbers in an entry ID are reduced to this value when parsed, so that adding 1 cannot
   * overflow.
   */
  private static final BigInteger LARGEST = BigInteger.valueOf(Long.MAX_VALUE - 1);

  /**
   * Parses a stream ID. Returns null for invalid text, and leaves the error to the stream command.
   */
  static @Nullable ChangeId parse(String text) {
    Matcher found = FORM.matcher(text);
    if (!found.matches()) {
      return null;
    }
    String sequence = found.group(2);
    return new ChangeId(number(found.group(1)), sequence == null ? 0 : number(sequence));
  }

  private static long number(String digits) {
    return digits.length() <= DIGITS_OF_ANY_LONG
        ? Long.parseLong(digits)
        : new BigInteger(digits).min(LARGEST).longValue();
  }

  boolean isInSnapshot() {
    return offset == 0 && Snapshot.isSequence(sequence);
  }

  boolean isBeginning() {
    return offset == 0 && !isInSnapshot();
  }

  /** The replication offset from which to read the changes with IDs greater than this ID. */
  long firstAfter() {
    return HistoryTags.distanceFromTag(sequence) < 0 ? offset : offset + 1;
  }

  /**
   * The replication offset from which to read the changes with IDs greater than or equal to this
   * ID.
   */
  long firstFrom() {
    return HistoryTags.distanceFromTag(sequence) > 0 ? offset + 1 : offset;
  }

  @Override
  public int compareTo(ChangeId other) {
    int byOffset = Long.compare(offset, other.offset);
    return byOffset != 0 ? byOffset : Long.compareUnsigned(sequence, other.sequence);
  }

  @Override
  public String toString() {
    return offset + "-" + Long.toUnsignedString(sequence);
  }
}
