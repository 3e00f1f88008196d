package dev.millrace.engine.struct;

import dev.millrace.engine.memory.Memory;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the running snapshots ({@link DictWalk}s) of dicts that exist only off-heap ({@link
 * Dict#store}). Off-heap memory cannot hold a Java reference, so such a dict stores its snapshot's
 * version number instead. This class finds the snapshot by that number.
 *
 * <p>Owned by: executor thread.
 */
public final class DictWalks {
  /** The running snapshots, indexed by the low bits of their version numbers. */
  private @Nullable DictWalk[] open = new @Nullable DictWalk[8];

  private int count;
  private int lastVersion;

  /**
   * Tells a snapshot where a dict's tables are, and how far the rehash has got. The values are
   * copied from the dict, and {@link Dict#store} keeps them up to date.
   */
  private static final class Stored extends DictSource {
    private final DictTable current = new DictTable();
    private final DictTable second = new DictTable();
    private DictTable next;
    private long moved;

    Stored(long state) {
      next = DictState.tables(state, current, second);
      moved = Memory.getLong(state + 16);
    }

    void set(DictTable newCurrent, DictTable newNext, long newMoved) {
      current.set(newCurrent.base, newCurrent.log2);
      next = current;
      if (newNext != newCurrent) {
        next = second;
        next.set(newNext.base, newNext.log2);
      }
      moved = newMoved;
    }

    @Override
    DictTable current() {
      return current;
    }

    @Override
    DictTable next() {
      return next;
    }

    @Override
    long firstOfCurrent() {
      return moved;
    }

    @Override
    long firstOfNext() {
      return 0;
    }

    @Override
    void walkEnded() {}
  }

  /**
   * Starts a snapshot like {@link Dict#startWalk}, for a dict saved by {@link Dict#store}. The
   * snapshot stays valid if the dict is loaded and stored again, if its state block moves, or if
   * {@link DictClear} frees the dict.
   */
  public Walk start(long state, EntryVisitor emit) {
    if (count > open.length / 2) {
      grow();
    }
    do {
      lastVersion++;
    } while (lastVersion == 0 || open[indexOf(lastVersion)] != null);
    DictWalk walk = new DictWalk(new Stored(state), lastVersion, emit, this::ended);
    open[indexOf(lastVersion)] = walk;
    count++;
    DictState.putWalk(state, lastVersion);
    return walk;
  }

  /** Whether a snapshot is running on the dict stored in this state block. */
  public boolean isWalked(long state) {
    return count > 0 && find(DictState.walk(state)) != null;
  }

  private int indexOf(int version) {
    return version & (open.length - 1);
  }

  private void grow() {
    @Nullable DictWalk[] before = open;
    open = new @Nullable DictWalk[before.length * 2];
    for (DictWalk walk : before) {
      if (walk != null) {
        open[indexOf(walk.version())] = walk;
      }
    }
  }

  private void ended(DictWalk walk) {
    open[indexOf(walk.version())] = null;
    count--;
  }

  boolean isEmpty() {
    return count == 0;
  }

  /**
   * Returns the running snapshot with this version number. Returns null if it has ended or the
   * version is 0.
   */
  @Nullable DictWalk find(int version) {
    DictWalk walk = open[indexOf(version)];
    return walk != null && walk.version() == version ? walk : null;
  }

  /**
   * Gives a running snapshot the current addresses of the dict's tables, which a rehash may have
   * changed. Called just before {@link Dict#store} saves the dict.
   */
  void updateTables(DictWalk walk, DictTables dict) {
    if (walk.source() instanceof Stored tables) {
      tables.set(dict.current, dict.next, dict.moved);
    }
  }
}
