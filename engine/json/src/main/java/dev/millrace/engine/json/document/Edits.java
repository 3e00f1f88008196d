package dev.millrace.engine.json.document;

import dev.millrace.engine.json.text.Rows;
import dev.millrace.engine.json.text.Text;

/**
 * Collects one command's edits to one document. Positions refer to the original text. The edits are
 * applied together, so a command that fails halfway changes nothing. An edit is dropped if it lies
 * inside a range that another edit replaces.
 *
 * <p>Owned by: the thread that owns the keyspace.
 */
public final class Edits implements AutoCloseable {
  private static final int FROM = 0;
  private static final int TO = 1;
  private static final int TEXT_FROM = 2;
  private static final int TEXT_TO = 3;
  private static final int ACTION = 4;

  private static final int REPLACE = 0;
  private static final int REMOVE = 1;
  private static final int APPEND = 2;

  private final Text text;
  private final Rows requested = new Rows(5);
  private final Rows resolved = new Rows(5);
  private final Order order = new Order();

  /** Creates an empty list of edits, whose replacement text will be read from the given buffer. */
  public Edits(Text text) {
    this.text = text;
  }

  /** How many edits were added. */
  public int size() {
    return requested.count();
  }

  /** Replaces {@code [from, to)} of the document by {@code [textFrom, textTo)} of the new text. */
  public void replace(int from, int to, int textFrom, int textTo) {
    add(requested, from, to, textFrom, textTo, REPLACE);
  }

  /** Removes the children in {@code [from, to)} and the adjacent comma. */
  public void remove(int from, int to) {
    add(requested, from, to, 0, 0, REMOVE);
  }

  /** Adds children before a closing bracket. Their text begins with a comma. */
  public void append(int closer, int textFrom, int textTo) {
    add(requested, closer, closer, textFrom, textTo, APPEND);
  }

  private static void add(Rows rows, int from, int to, int textFrom, int textTo, int action) {
    int row = rows.add();
    rows.set(row, FROM, from);
    rows.set(row, TO, to);
    rows.set(row, TEXT_FROM, textFrom);
    rows.set(row, TEXT_TO, textTo);
    rows.set(row, ACTION, action);
  }

  /**
   * Converts the edits to plain replacements in document order, and fixes up the commas.
   *
   * @return the document's new length
   */
  int resolve(Document document) {
    resolved.truncate(0);
    order.clear();
    for (int i = 0; i < requested.count(); i++) {
      order.add(requested.get(i, FROM), i);
    }
    order.sort();
    for (int rank = 0; rank < order.count(); rank++) {
      int edit = order.index(rank);
      if (count() == 0 || requested.get(edit, FROM) >= to(count() - 1)) {
        resolve(edit, document);
      }
    }
    long length = document.length();
    for (int i = 0; i < count(); i++) {
      length += resolved.get(i, TEXT_TO) - resolved.get(i, TEXT_FROM) - (to(i) - from(i));
    }
    if (length > Text.BYTES_MAX) {
      throw Text.TOO_LARGE;
    }
    return (int) length;
  }

  private void resolve(int edit, Document document) {
    int action = requested.get(edit, ACTION);
    int from = requested.get(edit, FROM);
    int to = requested.get(edit, TO);
    int textFrom = requested.get(edit, TEXT_FROM);
    int last = count() - 1;
    boolean touchesLast = last >= 0 && to(last) == from;
    if (action != REPLACE && touchesLast && resolved.get(last, ACTION) == REMOVE) {
      from = from(last);
      resolved.truncate(last--);
      touchesLast = last >= 0 && to(last) == from;
    }
    if (action == REMOVE && document.at(to) == ',') {
      to++;
    } else if (action == REMOVE && document.at(from - 1) == ',') {
      from--;
    } else if (action == APPEND && !touchesLast && (document.at(from - 1) | 0x20) == '{') {
      textFrom++;
    }
    add(resolved, from, to, textFrom, requested.get(edit, TEXT_TO), action);
  }

  int count() {
    return resolved.count();
  }

  int from(int edit) {
    return resolved.get(edit, FROM);
  }

  int to(int edit) {
    return resolved.get(edit, TO);
  }

  void copyText(int edit, Text out) {
    out.append(text, resolved.get(edit, TEXT_FROM), resolved.get(edit, TEXT_TO));
  }

  /** Forgets all edits. */
  public void clear() {
    requested.clear();
    resolved.clear();
    order.clear();
  }

  @Override
  public void close() {
    requested.close();
    resolved.close();
    order.close();
  }
}
