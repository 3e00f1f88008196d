package dev.millrace.engine.value.stream;

import dev.millrace.engine.memory.SlabAllocator;
import dev.millrace.engine.struct.Element;
import dev.millrace.engine.struct.Listpack;

/**
 * Iterates forward or backward over the entries of a stream in an ID range, skipping deleted
 * entries.
 *
 * <pre>
 *   cursor.forward(stream, from, to);
 *   while (cursor.next()) {
 *     cursor.millis(), cursor.sequence()
 *     for (int i = cursor.fields(); i > 0; i--) {
 *       cursor.read(name, value);
 *     }
 *   }
 * </pre>
 *
 * <p>The cursor is reusable. Modifying the stream's entries invalidates it; modifying groups or
 * pending entries does not. Owned by: executor thread.
 */
public final class StreamCursor {
  private final IdTree nodes;
  private final Element element = new Element();
  private boolean backward;
  private long fromMillis;
  private long fromSequence;
  private long toMillis;
  private long toSequence;

  private long node;
  private long lp;
  private int masterFields;
  private int firstName;
  private int firstEntry;

  /**
   * The listpack position of the entry to read next, or 0 at the end of the node. It points to the
   * entry's first element when iterating forward, and to its last element when iterating backward.
   */
  private int at;

  /** Whether the cursor is still on the entry returned by {@link #next}. */
  private boolean onEntry;

  private long millis;
  private long sequence;
  private int flagsPosition;
  private boolean sameFields;
  private int fields;

  /** Number of fields that {@link #read} has not consumed yet. */
  private int left;

  private int name;
  private int value;

  StreamCursor(SlabAllocator memory) {
    nodes = new IdTree(memory);
  }

  /** Positions the cursor before the first entry of an inclusive range. */
  public void forward(
      long stream, long fromMillis, long fromSequence, long toMillis, long toSequence) {
    range(fromMillis, fromSequence, toMillis, toSequence);
    backward = false;
    nodes.open(stream, stream + StreamHead.NODES);
    node = nodes.floor(fromMillis, fromSequence);
    if (node == 0) {
      node = nodes.first();
    }
    enter();
  }

  /** Positions the cursor after the last entry of an inclusive range. */
  public void backward(
      long stream, long fromMillis, long fromSequence, long toMillis, long toSequence) {
    range(fromMillis, fromSequence, toMillis, toSequence);
    backward = true;
    nodes.open(stream, stream + StreamHead.NODES);
    node = nodes.floor(toMillis, toSequence);
    enter();
  }

  /** Restricts the range to one ID and positions the cursor before it. */
  public void exactly(long stream, long idMillis, long idSequence) {
    forward(stream, idMillis, idSequence, idMillis, idSequence);
  }

  private void range(long lowMillis, long lowSequence, long highMillis, long highSequence) {
    fromMillis = lowMillis;
    fromSequence = lowSequence;
    toMillis = highMillis;
    toSequence = highSequence;
    onEntry = false;
  }

  private void enter() {
    at = 0;
    if (node == 0) {
      return;
    }
    lp = StreamNodes.listpack(node);
    int pos = skip(Listpack.first(lp), 2);
    masterFields = (int) integer(pos);
    firstName = Listpack.next(lp, pos);
    firstEntry = skip(firstName, masterFields + 1);
    at = backward && firstEntry != 0 ? Listpack.last(lp) : firstEntry;
  }

  private int skip(int pos, int elements) {
    int current = pos;
    for (int i = elements; i > 0 && current != 0; i--) {
      current = Listpack.next(lp, current);
    }
    return current;
  }

  private long integer(int pos) {
    Listpack.read(lp, pos, element);
    return element.integer();
  }

  /** Moves to the next entry in the range; returns false if there is none. */
  public boolean next() {
    if (onEntry && !backward) {
      skipEntry();
    }
    onEntry = false;
    while (node != 0) {
      if (at == 0) {
        node = backward ? nodes.previous() : nodes.next();
        enter();
        continue;
      }
      boolean deleted = backward ? stepBackward() : readHead(at);
      // Stop when a live entry is past the end of the range. Do not stop at a deleted entry,
      // because lower IDs may follow it. For example: XDEL 9-0, XSETID 5-0, XADD 6-0.
      if (!deleted && (backward ? isBefore() : isAfter())) {
        node = 0;
        return false;
      }
      if (!deleted && !(backward ? isAfter() : isBefore())) {
        onEntry = true;
        return true;
      }
      if (!backward) {
        skipEntry();
      }
    }
    return false;
  }

  private boolean isBefore() {
    return StreamId.compare(millis, sequence, fromMillis, fromSequence) < 0;
  }

  private boolean isAfter() {
    return StreamId.compare(millis, sequence, toMillis, toSequence) > 0;
  }

  /**
   * Reads the next entry's header in a backward iteration, and moves {@link #at} back by one entry.
   *
   * @return whether the header has the deleted flag
   */
  private boolean stepBackward() {
    int pos = at;
    for (long parts = integer(at); parts > 0; parts--) {
      pos = Listpack.previous(lp, pos);
    }
    at = pos == firstEntry ? 0 : Listpack.previous(lp, pos);
    return readHead(pos);
  }

  private void skipEntry() {
    at = skip(value, left * (sameFields ? 1 : 2) + 1);
  }

  /** Reads an entry's header; returns whether the entry is deleted. */
  private boolean readHead(int pos) {
    flagsPosition = pos;
    long flags = integer(pos);
    int next = Listpack.next(lp, pos);
    millis = IdTree.millisOf(node) + integer(next);
    next = Listpack.next(lp, next);
    sequence = IdTree.sequenceOf(node) + integer(next);
    next = Listpack.next(lp, next);
    sameFields = (flags & StreamNodes.SAME_FIELDS) != 0;
    if (sameFields) {
      fields = masterFields;
      name = firstName;
      value = next;
    } else {
      fields = (int) integer(next);
      value = Listpack.next(lp, next);
    }
    left = fields;
    return (flags & StreamNodes.DELETED) != 0;
  }

  public long millis() {
    return millis;
  }

  public long sequence() {
    return sequence;
  }

  /** How many fields the entry has. */
  public int fields() {
    return fields;
  }

  /** Reads the next field and its value; at most {@link #fields} times per entry. */
  public void read(Element nameInto, Element valueInto) {
    assert left > 0 : "the entry has no more fields";
    left--;
    if (sameFields) {
      Listpack.read(lp, name, nameInto);
      name = Listpack.next(lp, name);
    } else {
      Listpack.read(lp, value, nameInto);
      value = Listpack.next(lp, value);
    }
    Listpack.read(lp, value, valueInto);
    value = Listpack.next(lp, value);
  }

  /** The node that contains the current entry. */
  long node() {
    return node;
  }

  /** Start position of the current entry in its node's listpack. */
  int flagsPosition() {
    return flagsPosition;
  }
}
