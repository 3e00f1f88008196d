package dev.millrace.engine.struct;

import java.util.function.Consumer;

/**
 * An incremental point-in-time snapshot of a dict that continues to be modified. The snapshot emits
 * each entry once, by passing it to a visitor.
 *
 * <p>After emitting a bucket's entries, the snapshot writes its own version number into the bucket
 * to mark it as done. The dict must call {@link #before} whenever a bucket is about to change, so
 * that the original entries are emitted first.
 *
 * <p>A rehash counts as a change to both the source bucket and the target bucket. A table created
 * during the snapshot therefore holds only new or already emitted entries, and the snapshot can
 * skip that table.
 *
 * <p>Owned by: executor thread.
 */
final class DictWalk implements Walk {
  private static final long NOTHING = Long.MAX_VALUE;

  private DictSource source;
  private final int version;
  private final EntryVisitor emit;
  private final Consumer<DictWalk> whenEnded;
  private long indexOfCurrent;
  private long indexOfNext;
  private boolean ended;

  /** Keeps the loads of {@link Bucket#touchEntries} from being optimized away. */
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
    if (Bucket.version(head) != version) {
      Bucket.visit(head, emit);
      Bucket.version(head, version);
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
    long head = table.bucketAt(index);
    if (index < table.mask) {
      // Prefetch the next bucket's entries while this bucket is being emitted.
      touched = Bucket.touchEntries(head + Bucket.BYTES);
    }
    before(head);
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
