package dev.millrace.engine.json.text;

import dev.millrace.engine.memory.Memory;

/**
 * A stack of the member names of the objects being parsed, used to remove duplicates. As in
 * RedisJSON, a repeated name keeps its first position and its last value.
 *
 * <p>Owned by: one thread.
 */
final class MemberNames implements AutoCloseable {
  private static final int HASH = 0;
  private static final int POSITION = 1;
  private static final int LENGTH = 2;

  /**
   * The column that resolves duplicate member names. If rows 2 and 5 have the same name, row 2
   * holds 5, because the last value wins. Row 5 holds {@link #NONE}, because that member is
   * dropped.
   */
  private static final int WINNER = 3;

  private static final int NONE = -1;
  private static final int COMPARED_IN_PAIRS_MAX = 24;

  private final Rows names = new Rows(4);
  private final Rows table = new Rows(1);

  int count() {
    return names.count();
  }

  /**
   * Adds a member name in canonical form.
   *
   * @param position where the name starts in the output
   * @param address where the name's bytes can be read now
   */
  void add(int position, long address, int length) {
    int row = names.add();
    names.set(row, HASH, (int) Memory.hash(address, length));
    names.set(row, POSITION, position);
    names.set(row, LENGTH, length);
  }

  /**
   * Whether the names from index {@code first} onwards may contain a duplicate. This quick check
   * can give false positives, but never misses a duplicate.
   */
  boolean mayRepeat(int first) {
    if (count() - first > COMPARED_IN_PAIRS_MAX) {
      return true;
    }
    long seen = 0;
    for (int i = first; i < count(); i++) {
      int hash = names.get(i, HASH);
      for (int j = first; (seen & 1L << hash) != 0 && j < i; j++) {
        if (names.get(j, HASH) == hash) {
          return true;
        }
      }
      seen |= 1L << hash;
    }
    return false;
  }

  /** Removes duplicate names from the members at the end of {@code out}. */
  void keepLastValues(int first, Text out) {
    if (!findDuplicates(first, out)) {
      return;
    }
    int end = out.length();
    for (int i = first; i < count(); i++) {
      int winner = names.get(i, WINNER);
      if (winner != NONE) {
        out.append(
            out,
            names.get(winner, POSITION),
            winner + 1 < count() ? names.get(winner + 1, POSITION) - 1 : end);
        out.append(',');
      }
    }
    int start = names.get(first, POSITION);
    int length = out.length() - 1 - end;
    Memory.copy(out.address() + end, out.address() + start, length);
    out.truncate(start + length);
  }

  private boolean findDuplicates(int first, Text out) {
    int slots = Integer.highestOneBit(count() - first) * 4;
    table.truncate(0);
    while (table.count() < slots) {
      table.set(table.add(), 0, NONE);
    }
    boolean found = false;
    for (int i = first; i < count(); i++) {
      int slot = names.get(i, HASH) & slots - 1;
      while (table.get(slot, 0) != NONE && !isSame(table.get(slot, 0), i, out)) {
        slot = slot + 1 & slots - 1;
      }
      if (table.get(slot, 0) == NONE) {
        table.set(slot, 0, i);
      }
      found |= table.get(slot, 0) != i;
      names.set(i, WINNER, NONE);
      names.set(table.get(slot, 0), WINNER, i);
    }
    return found;
  }

  private boolean isSame(int one, int other, Text out) {
    int length = names.get(one, LENGTH);
    return length == names.get(other, LENGTH)
        && Memory.equal(
            out.address() + names.get(one, POSITION),
            out.address() + names.get(other, POSITION),
            length);
  }

  void truncate(int count) {
    names.truncate(count);
  }

  void clear() {
    names.clear();
    table.clear();
  }

  @Override
  public void close() {
    names.close();
    table.close();
  }
}
