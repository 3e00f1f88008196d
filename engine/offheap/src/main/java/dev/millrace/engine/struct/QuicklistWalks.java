package dev.millrace.engine.struct;

import dev.millrace.engine.memory.Memory;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The registry of running quicklist snapshots ({@link QuicklistWalk}s). A list has no Java object
 * that could reference its walk. Its state block holds the walk's version number instead, which is
 * the lookup key here.
 *
 * <p>Owned by: executor thread.
 */
public final class QuicklistWalks {
  /** Receives a list's nodes as of the snapshot point, in any order. */
  @FunctionalInterface
  public interface Visitor {
    /** Receives a node and its zero-based position in the snapshot. */
    void visit(long ordinal, long node);
  }

  private final Map<Integer, QuicklistWalk> open = new HashMap<>();
  private int lastVersion;

  /**
   * Starts a snapshot of a list saved by {@link Quicklist#store}. The state block may move during
   * the snapshot. A {@link Quicklist} that has already loaded the list must reload the state before
   * making changes.
   */
  public Walk start(long state, Visitor emit) {
    lastVersion = lastVersion == Integer.MAX_VALUE ? 1 : lastVersion + 1;
    int version = lastVersion;
    QuicklistWalk walk = new QuicklistWalk(state, version, emit, () -> open.remove(version));
    open.put(version, walk);
    Memory.putLong(state + Quicklist.WALK, version);
    return walk;
  }

  /** Whether a running snapshot may still read nodes of the stored list. */
  public boolean isWalked(long state) {
    return of(state) != null;
  }

  @Nullable QuicklistWalk of(long state) {
    return open.isEmpty() ? null : open.get((int) Memory.getLong(state + Quicklist.WALK));
  }
}
