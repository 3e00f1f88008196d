package dev.millrace.engine.struct;

import dev.millrace.engine.memory.Memory;
import java.util.Arrays;

/**
 * Entries of a {@link Dict} that are collected first and examined afterwards. Their cache misses
 * then overlap, instead of following one another.
 *
 * <p>Owned by: one thread.
 */
public final class EntrySample implements EntryVisitor {
  private long[] entries = new long[128];
  private int size;

  /** Keeps the loads of {@link #prefetch} from being optimized away. */
  private long touched;

  public int size() {
    return size;
  }

  /** The entry at a zero-based index. */
  public long get(int index) {
    assert index < size : index + " of " + size;
    return entries[index];
  }

  public void clear() {
    size = 0;
  }

  /** Loads the beginning of each entry into the CPU cache. */
  public void prefetch() {
    touched = Memory.prefetch(entries, size);
  }

  /** Adds an entry. */
  @Override
  public void visit(long entry) {
    makeRoom();
    entries[size++] = entry;
  }

  void addChain(long head) {
    long bucket = head;
    while (bucket != 0) {
      makeRoom();
      size = Bucket.collect(bucket, entries, size);
      bucket = Bucket.isChained(bucket) ? Bucket.child(bucket) : 0;
    }
  }

  private void makeRoom() {
    if (entries.length - size < Bucket.SLOTS) {
      entries = Arrays.copyOf(entries, 2 * entries.length);
    }
  }

  @Override
  public String toString() {
    return "EntrySample{size=" + size + ", touched=" + touched + "}";
  }
}
