package dev.millrace.engine.json;

import dev.millrace.engine.json.path.Matches;
import dev.millrace.engine.json.text.Rows;

/**
 * Records each change that a command makes to a document, for {@link Propagation} to replicate. A
 * change refers to a node of {@link Matches} and, if it has new JSON text, to a range of {@link
 * Workspace#values}.
 *
 * <p>Owned by: executor thread.
 */
final class Changes implements AutoCloseable {

  /** The kind of change, which determines the meaning of its {@code from} and {@code to}. */
  enum Action {
    /** Replaces a value. The new JSON text is at {@code [from, to)} in {@link Workspace#values}. */
    SET,
    /**
     * Adds an object member. Its name and value are at {@code [from, to)} in {@link
     * Workspace#values}.
     */
    ADD,
    DELETE,
    /** Trims an array to the elements from index {@code from} to index {@code to}. */
    TRIM,
    /**
     * A change that is replicated as the original command, with a path that names only this value.
     * Used when all JSON modules give the same result.
     */
    REPEAT,
    /** The change must be replicated as the complete resulting value. */
    REWRITE
  }

  private static final Action[] ACTIONS = Action.values();
  private static final int ACTION = 0;
  private static final int NODE = 1;
  private static final int FROM = 2;
  private static final int TO = 3;

  private final Rows rows = new Rows(4);

  void add(Action action, int node) {
    add(action, node, 0, 0);
  }

  @SuppressWarnings(
      "EnumOrdinal") // Ordinals are safe here, because they are stored only for one command.
  void add(Action action, int node, int from, int to) {
    int row = rows.add();
    rows.set(row, ACTION, action.ordinal());
    rows.set(row, NODE, node);
    rows.set(row, FROM, from);
    rows.set(row, TO, to);
  }

  int count() {
    return rows.count();
  }

  Action action(int change) {
    return ACTIONS[rows.get(change, ACTION)];
  }

  int node(int change) {
    return rows.get(change, NODE);
  }

  int from(int change) {
    return rows.get(change, FROM);
  }

  int to(int change) {
    return rows.get(change, TO);
  }

  /**
   * Returns the byte position of each changed value in the document. An added member has no
   * position yet, so its entry is {@code ~p}, where p is the position of the enclosing object.
   */
  int[] locations(Matches matches) {
    int[] locations = new int[count()];
    for (int i = 0; i < locations.length; i++) {
      int value = matches.valueOf(node(i));
      locations[i] = action(i) == Action.ADD ? ~value : value;
    }
    return locations;
  }

  void clear() {
    rows.clear();
  }

  @Override
  public void close() {
    rows.close();
  }
}
