package dev.millrace.engine.value.stream;

import dev.millrace.engine.struct.Element;
import dev.millrace.engine.struct.Listpack;

/**
 * Checks that a well-formed listpack from a client is also a valid stream node. A valid node has
 * integers where expected, correct counts and ascending IDs. It can be traversed in both directions
 * without going out of bounds.
 *
 * <p>The IDs of deleted entries need not be in order. XSETID can lower the stream's last ID, so a
 * newer entry can have a lower ID than a deleted one.
 *
 * <p>Owned by: one thread.
 */
final class StreamNodeCheck {
  private final Element element = new Element();
  private final StreamId id = new StreamId();
  private final StreamId previous = new StreamId();

  private long lp;
  private int at;
  private boolean failed;
  private boolean anyNode;

  /** Resets the state for a new stream, whose nodes must be checked in order. */
  void begin() {
    previous.set(0, 0);
    anyNode = false;
  }

  /**
   * Validates the stream's last generated ID. No live entry checked so far may have a higher ID.
   */
  boolean isValidLastId(long millis, long sequence) {
    return !anyNode || previous.compareTo(millis, sequence) <= 0;
  }

  /**
   * Whether the listpack is a valid stream node. The node's ID ({@code millis}, {@code sequence})
   * must also be higher than the ID of every live entry in the preceding nodes.
   */
  boolean isValidNode(long listpack, long millis, long sequence) {
    if (anyNode && previous.compareTo(millis, sequence) >= 0) {
      return false;
    }
    anyNode = true;
    lp = listpack;
    at = Listpack.first(lp);
    failed = at == 0;
    long live = integer();
    long deleted = integer();
    long fields = integer();
    if (failed || live < 0 || deleted < 0 || fields < 0) {
      return false;
    }
    skip(fields);
    if (integer() != 0 || failed) {
      return false;
    }
    boolean any = false;
    while (at != 0) {
      long flags = integer();
      id.set(millis + integer(), sequence + integer());
      any = true;
      if (!skipContent(flags, fields)) {
        return false;
      }
      if ((flags & StreamNodes.DELETED) != 0) {
        deleted--;
        continue;
      }
      live--;
      if (id.compareTo(previous) <= 0) {
        return false; // IDs must ascend, and the first ID must be above 0-0
      }
      previous.set(id);
    }
    return any && live == 0 && deleted == 0;
  }

  private boolean skipContent(long flags, long masterFields) {
    boolean sameFields = (flags & StreamNodes.SAME_FIELDS) != 0;
    long parts = 3;
    if (sameFields) {
      parts += masterFields;
      skip(masterFields);
    } else {
      long own = integer();
      if (own < 0 || own > Integer.MAX_VALUE) {
        return false;
      }
      parts += 1 + 2 * own;
      skip(2 * own);
    }
    return !failed && at != 0 && integer() == parts && !failed;
  }

  /** Reads an integer and advances past it. */
  private long integer() {
    if (failed || at == 0) {
      failed = true;
      return 0;
    }
    Listpack.read(lp, at, element);
    if (!element.isInteger()) {
      failed = true;
      return 0;
    }
    at = Listpack.next(lp, at);
    return element.integer();
  }

  private void skip(long elements) {
    for (long i = elements; i > 0; i--) {
      if (at == 0) {
        failed = true;
        return;
      }
      at = Listpack.next(lp, at);
    }
  }
}
