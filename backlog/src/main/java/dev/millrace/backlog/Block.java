package dev.millrace.backlog;

import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;

/**
 * A reference-counted block of backlog memory, mapped once and reused.
 *
 * <pre>
 *  references   meaning
 *       0       unowned: in the free pool, being prepared by the writer, or unmapped
 *       1       the backlog only: in the window, or retired and waiting to be reclaimed
 *     1 + n     the backlog and n readers and slices
 * </pre>
 *
 * While the backlog is open, only {@link #tryReclaim} takes the count from 1 to 0, so memory is
 * never overwritten during a read.
 *
 * <p>A block may be reused for newer bytes just after a reader has found it in the {@link
 * BlockIndex}. The reader therefore first takes a reference, and then checks that the block still
 * has the expected {@link #number}. The number cannot change while the block is referenced.
 *
 * <p>Only the backlog's writer may write to the block or call {@link #begin}, {@link #tryReclaim}
 * and {@link #abandon}. Any thread may call {@link #tryRetain}, {@link #retain} and {@link
 * #release}.
 */
final class Block {
  private static final VarHandle REFERENCES;

  static {
    try {
      REFERENCES = MethodHandles.lookup().findVarHandle(Block.class, "references", int.class);
    } catch (ReflectiveOperationException impossible) {
      throw new ExceptionInInitializerError(impossible);
    }
  }

  private final long address;
  private final int bytes;
  private final ByteBuffer view;

  @SuppressWarnings("UnusedVariable") // written through REFERENCES
  private volatile int references;

  /** Which block of the stream this is: its first offset divided by the block size. */
  private long number;

  /**
   * True once the backlog is closing. The thread that releases the last reference must then unmap
   * the block. Set before the backlog releases its own reference.
   */
  private volatile boolean abandoned;

  /** Maps the memory for a new block, whose reference count starts at 0. */
  Block(int bytes) {
    this.address = BlockMemory.map(bytes);
    this.bytes = bytes;
    this.view = MemorySegment.ofAddress(address).reinterpret(bytes).asByteBuffer();
  }

  long address() {
    return address;
  }

  /** A new buffer over part of the block; valid while the caller holds a reference. */
  ByteBuffer view(int position, int lengthBytes) {
    return view.slice(position, lengthBytes);
  }

  /**
   * Assigns block number {@code newNumber} to this free block and sets its reference count to 1.
   */
  void begin(long newNumber) {
    Check.that(references == 0, "a block with %d references cannot begin", references);
    number = newNumber;
    references = 1;
  }

  /** Takes a reference, unless the block has been freed or no longer has {@code expectedNumber}. */
  boolean tryRetain(long expectedNumber) {
    int now = references;
    while (now != 0) {
      if (REFERENCES.compareAndSet(this, now, now + 1)) {
        // Check that the block has not been reused for another part of the stream. The block number
        // cannot change while we hold a reference.
        if (number == expectedNumber) {
          return true;
        }
        release();
        return false;
      }
      now = references;
    }
    return false;
  }

  /** Takes one more reference; the caller already holds one. */
  void retain() {
    int before = (int) REFERENCES.getAndAdd(this, 1);
    Check.that(before >= 1, "a block with %d references was retained", before);
  }

  /** Releases a reference. */
  void release() {
    int before = (int) REFERENCES.getAndAdd(this, -1);
    if (before <= 1) {
      // We released the last reference, so unmap the block. The backlog must be closed by now: an
      // open backlog keeps its own reference until tryReclaim() frees the block.
      Check.that(before == 1 && abandoned, "a block with %d references was released", before);
      BlockMemory.unmap(address, bytes);
    }
  }

  /** Drops the backlog's reference if it is the last one. Returns true if the block is now free. */
  boolean tryReclaim() {
    return REFERENCES.compareAndSet(this, 1, 0);
  }

  /** Drops the backlog's reference on close. The last release unmaps the block. */
  void abandon() {
    abandoned = true;
    release();
  }

  /** Unmaps an unreferenced block. Its reference count stays 0 permanently. */
  void unmap() {
    Check.that(references == 0, "a block with %d references cannot be unmapped", references);
    BlockMemory.unmap(address, bytes);
  }

  /** The current reference count, for tests and messages. */
  int references() {
    return references;
  }
}
