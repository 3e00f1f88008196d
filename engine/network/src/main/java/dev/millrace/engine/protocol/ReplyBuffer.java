package dev.millrace.engine.protocol;

import dev.millrace.engine.memory.Loan;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.Region;
import java.lang.foreign.MemorySegment;
import java.lang.ref.Reference;
import java.nio.ByteBuffer;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * An off-heap chunk of reply data, which also serves as the message from the executor to the event
 * loop. Once sent or dropped, it is returned to its pool or owner.
 *
 * <p>Owned by: the executor while it is filled; the event loop from {@link ReplySink#send} on.
 */
public abstract sealed class ReplyBuffer {
  private final long address;
  private final int capacity;

  int length;
  @Nullable ReplyBuffer next;
  private @Nullable ReplySink sink;
  private @Nullable RequestBuffer completes;
  private boolean closeAfter;
  private long awaitedOffset;
  private long heldSinceNanos;

  private ReplyBuffer(long address, int capacity) {
    this.address = address;
    this.capacity = capacity;
  }

  /**
   * Wraps the remaining bytes of a direct buffer, which the caller still owns.
   *
   * @param released runs once, after the bytes are sent or dropped
   */
  public static ReplyBuffer of(ByteBuffer bytes, Runnable released) {
    return new Foreign(MemorySegment.ofBuffer(bytes).address(), bytes.remaining(), bytes, released);
  }

  /** An empty marker that runs an action once all earlier buffers are sent or dropped. */
  public static ReplyBuffer mark(Runnable reached) {
    return new Foreign(0, 0, null, reached);
  }

  /** Address of the first byte. */
  public long address() {
    return address;
  }

  /** The capacity in bytes. */
  public int capacity() {
    return capacity;
  }

  /** The number of bytes written. */
  public int length() {
    return length;
  }

  /** The next buffer in the chain, or null. */
  public @Nullable ReplyBuffer next() {
    return next;
  }

  /** Unlinks and returns the rest of the chain; null if this is the last buffer. */
  public @Nullable ReplyBuffer detach() {
    ReplyBuffer following = next;
    next = null;
    return following;
  }

  /** Appends a buffer. This buffer must be the last of its chain. */
  public void link(ReplyBuffer following) {
    next = following;
  }

  /**
   * Sets the destination of this buffer chain, and what to do after sending it. Call on the head of
   * the chain.
   */
  public void addressTo(
      ReplySink target, @Nullable RequestBuffer completesBatch, boolean closeAfterwards) {
    for (ReplyBuffer b = this; b != null; b = b.next) {
      b.sink = target;
    }
    completes = completesBatch;
    closeAfter = closeAfterwards;
  }

  /** The destination set by {@link #addressTo}. */
  public ReplySink sink() {
    return Objects.requireNonNull(sink, "a reply without an address");
  }

  /**
   * Returns the request batch attached to this reply, or null. Once the executor has run a whole
   * batch, it hands the batch back to the connection this way.
   */
  public @Nullable RequestBuffer completes() {
    return completes;
  }

  /** Whether the connection closes after this reply is sent. */
  public boolean closeAfter() {
    return closeAfter;
  }

  /** The replication offset that this reply waits for while it is held. */
  public long awaitedOffset() {
    return awaitedOffset;
  }

  public void awaitedOffset(long offset) {
    awaitedOffset = offset;
  }

  /** When this reply was held, if its wait is limited. */
  public long heldSinceNanos() {
    return heldSinceNanos;
  }

  public void heldSinceNanos(long nanos) {
    heldSinceNanos = nanos;
  }

  /** The total length of the chain from this buffer on. */
  public long chainBytes() {
    long bytes = 0;
    for (ReplyBuffer b = this; b != null; b = b.next) {
      bytes += b.length;
    }
    return bytes;
  }

  /** The total capacity of the chain from this buffer on. */
  public long chainMemoryBytes() {
    long bytes = 0;
    for (ReplyBuffer b = this; b != null; b = b.next) {
      bytes += b.capacity();
    }
    return bytes;
  }

  /**
   * Appends the bytes of {@code other} if they fit, and then releases {@code other}. Existing bytes
   * do not move.
   */
  public boolean absorb(ReplyBuffer other) {
    if (!(this instanceof Pooled && other instanceof Pooled)
        || length + other.length > capacity()) {
      return false;
    }
    Memory.copy(other.address(), address() + length, other.length);
    length += other.length;
    other.release();
    return true;
  }

  /** Releases this buffer and the rest of the chain. */
  public void discardChain() {
    ReplyBuffer b = this;
    while (b != null) {
      ReplyBuffer following = b.next;
      b.release();
      b = following;
    }
  }

  /**
   * A copy of the bytes of the whole chain; for tests and for replies read by the server itself.
   */
  public byte[] chainToArray() {
    byte[] all = new byte[Math.toIntExact(chainBytes())];
    int at = 0;
    for (ReplyBuffer b = this; b != null; b = b.next) {
      Memory.get(b.address(), all, at, b.length);
      at += b.length;
    }
    return all;
  }

  private void release() {
    ReplySink target = sink;
    int bytes = capacity();
    sink = null;
    completes = null;
    closeAfter = false;
    next = null;
    length = 0;
    recycle();
    if (target != null) {
      target.released(bytes);
    }
    if (this instanceof Lent lent) {
      // Last, for the order that BorrowedValues.sharedBytes relies on.
      lent.isReturned = true;
    }
  }

  abstract void recycle();

  /** A reusable buffer that owns its memory. */
  static final class Pooled extends ReplyBuffer {
    private final ReplyPool pool;
    private final Region region;

    Pooled(ReplyPool pool, Region region) {
      super(region.address(), (int) region.bytes());
      this.pool = pool;
      this.region = region;
    }

    @Override
    void recycle() {
      pool.release(this);
    }

    void unmap() {
      region.close();
    }
  }

  /** A read-only, zero-copy view of a large value, or of a piece of it. */
  static final class Lent extends ReplyBuffer {
    final Loan loan;

    /** The value's length if this is its last piece, which returns the loan; otherwise 0. */
    final int keptBytes;

    volatile boolean isReturned;

    /** Whether the client is charged for the value's memory. Executor thread only. */
    boolean isCharged;

    Lent(Loan loan, int from, int bytes, boolean isLast) {
      super(loan.block() + from, bytes);
      this.keptBytes = isLast ? from + bytes : 0;
      this.loan = loan;
      length = bytes;
    }

    @Override
    void recycle() {
      if (keptBytes > 0) {
        loan.release();
      }
    }
  }

  /** A view of memory that is owned elsewhere, such as a block of the replication backlog. */
  private static final class Foreign extends ReplyBuffer {
    // Keeps the direct buffer reachable, so that the garbage collector does not free its memory
    // (law L3).
    private final @Nullable ByteBuffer owner;
    private final Runnable released;

    Foreign(long address, int bytes, @Nullable ByteBuffer owner, Runnable released) {
      super(address, bytes);
      this.owner = owner;
      this.released = released;
      length = bytes;
    }

    @Override
    void recycle() {
      try {
        released.run();
      } finally {
        Reference.reachabilityFence(owner);
      }
    }
  }
}
