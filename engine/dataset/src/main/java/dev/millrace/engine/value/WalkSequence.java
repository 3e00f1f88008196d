package dev.millrace.engine.value;

import dev.millrace.engine.struct.Walk;
import java.util.ArrayDeque;

/**
 * Combines several {@link Walk}s, each over one part of a value, and runs them in order.
 *
 * <p>Owned by: executor thread.
 */
public final class WalkSequence implements Walk {
  private final ArrayDeque<Walk> walks = new ArrayDeque<>();

  public void add(Walk walk) {
    walks.add(walk);
  }

  @Override
  public boolean advance(int effort) {
    if (!walks.isEmpty() && !walks.element().advance(effort)) {
      walks.remove();
    }
    return !walks.isEmpty();
  }

  @Override
  public void cancel() {
    walks.forEach(Walk::cancel);
    walks.clear();
  }
}
