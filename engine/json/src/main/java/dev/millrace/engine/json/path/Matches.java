package dev.millrace.engine.json.path;

import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.json.document.Budget;
import dev.millrace.engine.json.document.Document;
import dev.millrace.engine.json.text.Rows;
import dev.millrace.engine.json.text.Text;
import dev.millrace.engine.memory.Memory;

/**
 * The values that a path has matched, in match order. Each match is a tree node with a parent link,
 * so that its location can be written as a path.
 *
 * <p>Owned by: executor thread.
 */
public final class Matches implements AutoCloseable {
  private static final int LIMIT_MIN = 1_000_000;
  private static final int NODES_PER_MATCH = 4;

  private static final int VALUE = 0;
  private static final int PARENT = 1;

  /**
   * The column of {@link #nodes} that says where a value is in its parent. For an object member, it
   * holds the position of the name. For an array element, it holds {@code ~index}.
   */
  private static final int PLACE = 2;

  private static final int DEPTH = 3;
  private static final int ROOT = 0;

  private final Budget budget;
  private final Rows nodes = new Rows(4);
  private final Rows found = new Rows(1);
  private int limit = LIMIT_MIN;

  public Matches(Budget budget) {
    this.budget = budget;
  }

  public int count() {
    return found.count();
  }

  /** The position of a match's value. */
  public int value(int match) {
    return valueOf(found.get(match, 0));
  }

  /** Returns where a match starts: at the name for an object member, otherwise at the value. */
  public int child(int match) {
    int place = nodes.get(found.get(match, 0), PLACE);
    return place >= 0 ? place : value(match);
  }

  /** How many containers a match is in. */
  public int depth(int match) {
    return nodes.get(found.get(match, 0), DEPTH);
  }

  public int node(int match) {
    return found.get(match, 0);
  }

  /** Returns a node's parent. The root is its own parent. */
  public int parentOf(int node) {
    return nodes.get(node, PARENT);
  }

  /** The lowest common ancestor of two nodes. */
  public int enclosing(int one, int other) {
    while (valueOf(one) != valueOf(other)) {
      if (valueOf(one) > valueOf(other)) {
        one = parentOf(one);
      } else {
        other = parentOf(other);
      }
    }
    return one;
  }

  /** Appends the path that names exactly this node, such as {@code $["a"][0]}. */
  public void appendPathOf(int node, Document document, Text out) {
    if (node == ROOT) {
      out.append('$');
      return;
    }
    appendPathOf(nodes.get(node, PARENT), document, out);
    int place = nodes.get(node, PLACE);
    if (place >= 0) {
      int bytes = document.end(place) - place;
      appendName(document.address(place), bytes, out);
    } else {
      out.append('[');
      out.appendInteger(~place);
      out.append(']');
    }
  }

  /** Appends a member name in bracket notation. Uses single quotes if that avoids escaping. */
  public static void appendName(long name, int bytes, Text out) {
    out.append('[');
    if (prefersSingleQuotes(name, bytes)) {
      out.append('\'');
      for (long at = name + 1; at < name + bytes - 1; at++) {
        if (Memory.getByte(at) != '\\') {
          out.append(at, 1);
        }
      }
      out.append('\'');
    } else {
      out.append(name, bytes);
    }
    out.append(']');
  }

  private static boolean prefersSingleQuotes(long name, int bytes) {
    boolean hasQuote = false;
    for (long at = name + 1; at < name + bytes - 1; at++) {
      byte octet = Memory.getByte(at);
      if (octet == '\'' || (octet == '\\' && Memory.getByte(at + 1) != '"')) {
        return false;
      }
      hasQuote |= octet == '"';
    }
    return hasQuote;
  }

  /** Forgets all matches, and returns the node of the root. */
  public int clear() {
    nodes.clear();
    found.clear();
    nodes.add();
    nodes.set(ROOT, VALUE, 0);
    nodes.set(ROOT, PARENT, ROOT);
    nodes.set(ROOT, PLACE, ~0);
    nodes.set(ROOT, DEPTH, 0);
    return ROOT;
  }

  /**
   * Sets the maximum number of matches from the document's size. A path that matches every value
   * once stays within that limit.
   */
  void limitFor(Document document) {
    limit = Math.max(LIMIT_MIN, document.length() / 2);
  }

  private CommandError tooMany() {
    return new CommandError("ERR the JSON path has more than " + limit + " matches");
  }

  int root() {
    return ROOT;
  }

  public int valueOf(int node) {
    return nodes.get(node, VALUE);
  }

  /**
   * Adds a child node. {@code place} is a member name's position, or {@code ~index} for an array
   * element.
   */
  public int addNode(int parent, int place, int value) {
    if (nodes.count() >= NODES_PER_MATCH * limit && budget.isLimited()) {
      throw tooMany();
    }
    int node = nodes.add();
    nodes.set(node, VALUE, value);
    nodes.set(node, PARENT, parent);
    nodes.set(node, PLACE, place);
    nodes.set(node, DEPTH, nodes.get(parent, DEPTH) + 1);
    return node;
  }

  void add(int node) {
    if (count() >= limit && budget.isLimited()) {
      throw tooMany();
    }
    found.set(found.add(), 0, node);
  }

  int placeOf(int node) {
    return nodes.get(node, PLACE);
  }

  int nodeCount() {
    return nodes.count();
  }

  /** Discards all nodes and matches beyond the given counts. */
  void truncate(int nodeCount, int matchCount) {
    nodes.truncate(nodeCount);
    found.truncate(matchCount);
  }

  @Override
  public void close() {
    nodes.close();
    found.close();
  }
}
