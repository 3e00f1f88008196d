package dev.millrace.engine.json.path;

import dev.millrace.engine.json.document.Document;
import dev.millrace.engine.json.document.Kind;
import dev.millrace.engine.json.text.Rows;
import dev.millrace.engine.json.text.Text;

/**
 * Saves path matches, and finds them again after the document has changed. As in RedisJSON, a
 * location is stored as a list of names, so array index 3 and member name "3" are interchangeable.
 *
 * <p>Owned by: executor thread.
 */
public final class SavedMatches implements AutoCloseable {
  private final Document document;
  private final Matches matches;

  /**
   * Holds two length-prefixed lists per saved search: the nodes, then the matches. Each node is
   * stored as (parent, name start, name end).
   */
  private final Rows cells = new Rows(1);

  private final Text names = new Text();

  public SavedMatches(Document document, Matches matches) {
    this.document = document;
    this.matches = matches;
  }

  /** Saves the current matches, and returns the handle for {@link #restore}. */
  public int save() {
    int handle = cells.count();
    put(matches.nodeCount());
    for (int node = 1; node < matches.nodeCount(); node++) {
      put(matches.parentOf(node));
      put(names.length());
      int place = matches.placeOf(node);
      if (place >= 0) {
        document.copy(place, names);
      } else {
        names.append('"');
        names.appendInteger(~place);
        names.append('"');
      }
      names.append(':');
      put(names.length());
    }
    put(matches.count());
    for (int i = 0; i < matches.count(); i++) {
      put(matches.node(i));
    }
    return handle;
  }

  private void put(int value) {
    cells.set(cells.add(), 0, value);
  }

  /** Restores the saved matches whose locations still exist in the open document. */
  public void restore(int handle) {
    matches.limitFor(document);
    matches.clear();
    int at = handle + 1;
    for (int node = 1; node < cells.get(handle, 0); node++, at += 3) {
      addNode(cells.get(at, 0), cells.get(at + 1, 0), cells.get(at + 2, 0));
    }
    int count = cells.get(at, 0);
    for (int i = 1; i <= count; i++) {
      int node = cells.get(at + i, 0);
      if (matches.valueOf(node) != Document.NONE) {
        matches.add(node);
      }
    }
  }

  /**
   * Restores one node of the {@link Matches} tree. The node is added even if the document no longer
   * has its value. Omitting it would shift the indexes of later nodes.
   */
  private void addNode(int parent, int from, int to) {
    int container = matches.valueOf(parent);
    Kind kind = container == Document.NONE ? Kind.NULL : document.kind(container);
    if (kind == Kind.OBJECT) {
      int name = document.member(container, names.address() + from, to - from);
      matches.addNode(parent, name, name == Document.NONE ? name : name + to - from);
    } else {
      int index = kind == Kind.ARRAY ? index(from + 1, to - 2) : -1;
      matches.addNode(
          parent, ~index, index < 0 ? Document.NONE : document.element(container, index));
    }
  }

  /** Parses a saved name as an array index; -1 if it is not a number. */
  private int index(int from, int to) {
    int first = names.at(from) == '+' ? from + 1 : from;
    long index = first < to ? 0 : -1;
    for (int i = first; i < to && index >= 0; i++) {
      int digit = names.at(i) - '0';
      index = digit < 0 || digit > 9 ? -1 : Math.min(index * 10 + digit, Text.BYTES_MAX);
    }
    return (int) index;
  }

  /** Forgets all searches. */
  public void clear() {
    cells.clear();
    names.clear();
  }

  @Override
  public void close() {
    cells.close();
    names.close();
  }
}
