package dev.millrace.engine.struct;

import dev.millrace.engine.memory.Memory;
import java.util.function.Consumer;

/**
 * An incremental point-in-time snapshot of a dict that continues to be modified. The snapshot emits
 * each entry once, by passing it to a visitor.
 *
 * <p>The snapshot marks in each {@link Bucket} what it has emitted. The dict must call {@link
 * #before} whenever an entry is about to be added, changed or removed, so that the original is
 * emitted first.
 *
 * <p>A rehash counts as a change to both the source bucket and the target bucket. A table created
 * during the snapshot therefore holds only new or already emitted entries, and the snapshot can
 * skip that table.
 *
 * <p>Owned by: executor thread.
 */
final class DictWalk implements Walk {
  private static final long NOTHING = Long.MAX_VALUE;
  private static final int PREFETCHED_BUCKETS = 16;

  private DictSource source;
  private final int version;
  private final EntryVisitor emit;
  private final Consumer<DictWalk> whenEnded;
  // Room for the entries of each prefetched bucket and of its first child.
  private final long[] ahead = new long[2 * PREFETCHED_BUCKETS * Bucket.SLOTS];
  private long indexOfCurrent;
  private long indexOfNext;
  private boolean ended;

  /** Keeps the loads of {@link #prefetch} from being optimized away. */
  private long touched;

  DictWalk(DictSource source, int version, EntryVisitor emit, Consumer<DictWalk> whenEnded) {
    this.source = source;
    this.version = version;
    this.emit = emit;
    this.whenEnded = whenEnded;
  }

  int version() {
    return version;
  }

  DictSource source() {
    return source;
  }

  /**
   * Tells the snapshot that another object has taken over the dict's tables, as {@link DictClear}
   * does to free them.
   */
  void moveTo(DictSource newDictSource) {
    source = newDictSource;
  }

  /**
   * Call before a bucket changes. Passes the bucket's entries to the snapshot's visitor, unless the
   * visitor has already received them.
   */
  void before(long head) {
    save(head, Bucket.ALL_GROUPS);
  }

  /**
   * Call before one entry changes. The bucket's other entries are mostly left to the scan: they are
   * not in the CPU cache, and a client is waiting.
   */
  void before(long head, long fingerprint) {
    save(head, Bucket.group(fingerprint));
  }

  private void save(long head, int groups) {
    int saved = Bucket.savedGroups(head, version);
    if ((groups & ~saved) != 0) {
      Bucket.visit(head, groups & ~saved, emit);
      Bucket.savedGroups(head, version, saved | groups);
    }
  }

  void rehashStarted() {
    indexOfNext = NOTHING;
  }

  void rehashFinished() {
    indexOfCurrent = indexOfNext;
    indexOfNext = NOTHING;
  }

  @Override
  public boolean advance(int buckets) {
    if (ended) {
      return false;
    }
    DictTable current = source.current();
    DictTable next = source.next();
    int left = buckets;
    indexOfCurrent = Math.max(indexOfCurrent, source.firstOfCurrent());
    while (left > 0 && indexOfCurrent <= current.mask) {
      emit(current, indexOfCurrent++);
      left--;
    }
    if (next != current) {
      indexOfNext = Math.max(indexOfNext, source.firstOfNext());
      while (left > 0 && indexOfNext <= next.mask) {
        emit(next, indexOfNext++);
        left--;
      }
    }
    if (left > 0) {
      end();
      return false;
    }
    return true;
  }

  private void emit(DictTable table, long index) {
    if (index % PREFETCHED_BUCKETS == 0) {
      prefetch(table, index);
    }
    before(table.bucketAt(index));
  }

  /**
   * Reads the entries of the next buckets into the cache. They are scattered over the whole
   * dataset, and only in loops as short as these does the CPU overlap many cache misses.
   */
  private void prefetch(DictTable table, long index) {
    int count = 0;
    int buckets = (int) Math.min(PREFETCHED_BUCKETS, table.mask + 1 - index);
    for (int i = 0; i < buckets; i++) {
      long head = table.bucketAt(index + i);
      if (Bucket.savedGroups(head, version) != Bucket.ALL_GROUPS) {
        count = Bucket.collect(head, ahead, count);
        if (Bucket.isChained(head)) {
          count = Bucket.collect(Bucket.child(head), ahead, count);
        }
      }
    }
    int sink = 0;
    for (int i = 0; i < count; i++) {
      sink ^= Memory.getByte(ahead[i]);
    }
    for (int i = 0; i < count; i++) {
      sink ^= emit.touch(ahead[i]);
    }
    touched = sink;
  }

  @Override
  public void cancel() {
    if (!ended) {
      end();
    }
  }

  private void end() {
    ended = true;
    source.walkEnded();
    whenEnded.accept(this);
  }

  @Override
  public String toString() {
    return "DictWalk{version=" + version + ", ended=" + ended + ", touched=" + touched + "}";
  }
}
