package dev.millrace.backlog;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;

/**
 * A read-only view of the stream bytes {@code [offset, endOffset)} within one block, valid until
 * {@link #release}.
 *
 * <p>Returned by {@link BacklogReader#next}. A slice may be safely published to another thread, for
 * example through a queue, and released there. A second release throws.
 *
 * <p>Owned by: its current holder, one thread at a time.
 */
public final class BlockSlice implements AutoCloseable {
  private static final VarHandle RELEASED;

  static {
    try {
      RELEASED = MethodHandles.lookup().findVarHandle(BlockSlice.class, "released", boolean.class);
    } catch (ReflectiveOperationException impossible) {
      throw new ExceptionInInitializerError(impossible);
    }
  }

  private final Block block;
  private final long offset;
  private final int positionInBlock;
  private final int lengthBytes;

  @SuppressWarnings("UnusedVariable") // written through RELEASED
  private volatile boolean released;

  /** Takes ownership of a block reference that the caller has acquired. */
  BlockSlice(Block block, long offset, int positionInBlock, int lengthBytes) {
    this.block = block;
    this.offset = offset;
    this.positionInBlock = positionInBlock;
    this.lengthBytes = lengthBytes;
  }

  /** Replication offset of the first byte. */
  public long offset() {
    return offset;
  }

  /** Replication offset just past the last byte. */
  public long endOffset() {
    return offset + lengthBytes;
  }

  /** Number of bytes, at least 1. */
  public int lengthBytes() {
    return lengthBytes;
  }

  /** Absolute address of the first byte, valid until {@link #release}. */
  public long address() {
    assert !released : "the slice at " + offset + " was released";
    return block.address() + positionInBlock;
  }

  /**
   * Returns a new direct buffer over the bytes, with position 0 and limit {@link #lengthBytes}. The
   * buffer is valid until {@link #release}, and must not be modified. It is writable only because
   * the network code cannot get the address of a read-only buffer.
   */
  public ByteBuffer buffer() {
    assert !released : "the slice at " + offset + " was released";
    return block.view(positionInBlock, lengthBytes);
  }

  /** Releases the block reference. Call exactly once, from any thread. */
  public void release() {
    Check.that(
        RELEASED.compareAndSet(this, false, true), "the slice at %d was released twice", offset);
    block.release();
  }

  /** Same as {@link #release}. */
  @Override
  public void close() {
    release();
  }
}
