package dev.millrace.engine.json;

import dev.millrace.engine.json.path.Matches;
import dev.millrace.engine.json.text.Rows;

/**
 * What a command does at each location, for its {@link Propagation}. A location is a node of the
 * {@link Matches}, and text is a range of the command's values.
 *
 * <p>Owned by: executor thread.
 */
final class Changes implements AutoCloseable {

  /** The kind of change, which determines the meaning of its {@code from} and {@code to}. */
  enum Action {
    /** Replaces the value with the text. */
    SET,
    /** Adds the member in the text to the object. */
    ADD,
    DELETE,
    /** The array keeps the elements from one index to another. */
    TRIM,
    /** The command itself has the same effect at this location in every dialect. */
    REPEAT,
    /** Only the resulting value describes the change. */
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

  @SuppressWarnings("EnumOrdinal") // The rows last for one command.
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

  /** The position of each changed value; its complement where a member is added. */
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
