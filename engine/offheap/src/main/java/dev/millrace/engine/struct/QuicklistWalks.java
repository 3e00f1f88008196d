package dev.millrace.engine.struct;

import dev.millrace.engine.memory.Memory;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the running snapshots of quicklists ({@link QuicklistWalk}s). A list lives off-heap and
 * cannot hold a Java reference, so it stores its snapshot's version number instead. This class
 * finds the snapshot by that number.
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
   * Starts a snapshot of a list saved by {@link Quicklist#store}. The list's state block may move
   * to another address during the snapshot. A {@link Quicklist} object that loaded the list earlier
   * does not know about the snapshot, so it must load the list again before changing it.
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
