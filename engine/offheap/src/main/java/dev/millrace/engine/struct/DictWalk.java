package dev.millrace.engine.struct;

import java.util.function.Consumer;

/**
 * An incremental point-in-time snapshot of a dict that continues to be modified.
 *
 * <p>Each walk has a version number, with which it stamps every bucket that it has emitted. An
 * unstamped bucket contains only entries that still have to be emitted. A stamped bucket has
 * nothing left to emit. {@link #before} must be called before any change to a bucket.
 *
 * <p>A rehash moves entries only between stamped buckets. A table created after the snapshot began
 * therefore need not be walked: its entries are either new or already emitted.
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

  /** Continues the snapshot on {@code newDictSource}, which has taken over the dict's tables. */
  void moveTo(DictSource newDictSource) {
    source = newDictSource;
  }

  /** Passes the bucket's entries to the snapshot, unless that was done already. */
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
