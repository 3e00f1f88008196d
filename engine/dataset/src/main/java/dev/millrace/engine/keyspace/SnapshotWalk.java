package dev.millrace.engine.keyspace;

import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.struct.EntryVisitor;
import dev.millrace.engine.struct.Walk;
import java.util.ArrayList;
import java.util.List;

/**
 * Takes a point-in-time snapshot of all databases while commands continue to modify them. The walk
 * scans the hash buckets and emits each entry to an {@link EntryWriter}. If a command is about to
 * change an entry that has not been scanned yet, that entry is emitted first. Each entry is
 * therefore emitted exactly once, as it was when the snapshot began.
 *
 * <p>Entries keep their original database numbers, regardless of later SWAPDBs. If a database is
 * flushed, its unsaved entries are emitted before they are lazily freed.
 *
 * <p>Owned by: executor thread. The caller drives it with {@link #advance} and may {@link #cancel}
 * it.
 */
public final class SnapshotWalk {
  private static final int BUCKETS_PER_STEP = 16;
  private static final int CACHE_LINE_BYTES = 64;

  private final Keyspace keyspace;
  private final EntryWriter out;
  private final List<Walk> walks = new ArrayList<>();
  private int current;
  private long emitted;
  private boolean finished;

  SnapshotWalk(Keyspace keyspace, EntryWriter out) {
    this.keyspace = keyspace;
    this.out = out;
  }

  /** Adds a database to the snapshot. All databases must be added before any other operation. */
  void add(int database, EntryTables tables) {
    walks.add(
        tables.startWalk(
            new EntryVisitor() {
              @Override
              public void visit(long entry) {
                emitted++;
                out.write(database, entry);
              }

              @Override
              public int touch(long entry) {
                // The CPU's own prefetcher follows the copy of a longer entry.
                long last = Entry.bytes(entry) - 1;
                return Memory.getByte(entry + Math.min(last, CACHE_LINE_BYTES))
                    ^ Memory.getByte(entry + Math.min(last, 2 * CACHE_LINE_BYTES));
              }
            }));
  }

  /**
   * Scans up to {@code buckets} hash buckets. Stops early if the {@link EntryWriter} has no room.
   *
   * @return false once every entry has been emitted
   */
  public boolean advance(int buckets) {
    for (int done = 0; done < buckets && current < walks.size() && out.hasRoom(); done++) {
      if (!walks.get(current).advance(1)) {
        current++;
      }
    }
    if (!finished && current == walks.size()) {
      finish();
    }
    return !finished;
  }

  /**
   * Scans up to {@code buckets} buckets, but stops after about {@code budgetNanos}.
   *
   * @return whether more remains
   */
  public boolean advance(int buckets, long budgetNanos) {
    long start = keyspace.clock().nanos();
    int remaining = buckets;
    while (remaining > 0 && out.hasRoom() && advance(Math.min(remaining, BUCKETS_PER_STEP))) {
      remaining -= BUCKETS_PER_STEP;
      if (keyspace.clock().nanos() - start >= budgetNanos) {
        break;
      }
    }
    return !finished;
  }

  /**
   * Ends the walk early; nothing more is emitted. Does nothing if the walk has already finished.
   */
  public void cancel() {
    if (finished) {
      return;
    }
    walks.forEach(Walk::cancel);
    finish();
  }

  /** Whether the walk has come to its end or was cancelled. */
  public boolean isFinished() {
    return finished;
  }

  /** How many entries have been emitted. */
  public long emittedEntries() {
    return emitted;
  }

  private void finish() {
    finished = true;
    walks.clear();
    current = 0;
    keyspace.walkEnded(this);
  }
}
