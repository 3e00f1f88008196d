package dev.millrace.engine.value.stream;

import dev.millrace.engine.struct.Element;
import dev.millrace.engine.struct.Listpack;

/**
 * Checks that the IDs in the nodes of a RESTORE payload ascend. Each node has passed {@link
 * StreamNodeFraming}.
 *
 * <p>The IDs of deleted entries need not be in order. XSETID can lower the stream's last ID, so a
 * newer entry can have a lower ID than a deleted one.
 *
 * <p>Owned by: one thread.
 */
final class StreamIdOrder {
  private final Element element = new Element();
  private final StreamId id = new StreamId();
  private final StreamId previous = new StreamId();

  private long lp;
  private int at;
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
   * Whether the IDs of a node's live entries ascend. The node's ID ({@code millis}, {@code
   * sequence}) must also be higher than the ID of every live entry in the preceding nodes.
   */
  boolean continuesWith(long listpack, long millis, long sequence) {
    if (anyNode && previous.compareTo(millis, sequence) >= 0) {
      return false;
    }
    anyNode = true;
    lp = listpack;
    at = Listpack.first(lp);
    skip(2);
    long fields = integer();
    skip(fields + 1);
    while (at != 0) {
      long flags = integer();
      id.set(millis + integer(), sequence + integer());
      skip(((flags & StreamNodes.SAME_FIELDS) != 0 ? fields : 2 * integer()) + 1);
      if ((flags & StreamNodes.DELETED) == 0) {
        if (id.compareTo(previous) <= 0) {
          return false; // IDs must ascend, and the first ID must be above 0-0
        }
        previous.set(id);
      }
    }
    return true;
  }

  /** Reads an integer and advances past it. */
  private long integer() {
    Listpack.read(lp, at, element);
    at = Listpack.next(lp, at);
    return element.integer();
  }

  private void skip(long elements) {
    for (long i = elements; i > 0; i--) {
      at = Listpack.next(lp, at);
    }
  }
}
