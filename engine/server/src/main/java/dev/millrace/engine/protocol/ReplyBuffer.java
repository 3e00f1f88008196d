package dev.millrace.engine.protocol;

import dev.millrace.engine.memory.Loan;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.Region;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A piece of reply on its way from the executor to a socket, and the message that carries it there.
 * Its bytes lie off-heap. When the network discards it, sent or not, it returns to where it came
 * from.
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

  private ReplyBuffer(long address, int capacity) {
    this.address = address;
    this.capacity = capacity;
  }

  /**
   * Wraps bytes that belong to the caller, from the position to the limit of a direct buffer.
   *
   * @param released runs once, when they were sent or dropped
   */
  public static ReplyBuffer of(ByteBuffer bytes, Runnable released) {
    return new Foreign(MemorySegment.ofBuffer(bytes).address(), bytes.remaining(), released);
  }

  /** A buffer without bytes, which runs an action when all before it was sent or dropped. */
  public static ReplyBuffer mark(Runnable reached) {
    return new Foreign(0, 0, reached);
  }

  /** Address of the first byte. */
  public long address() {
    return address;
  }

  /** Bytes it can hold. */
  public int capacity() {
    return capacity;
  }

  /** Bytes it holds. */
  public int length() {
    return length;
  }

  /** The next of the chain, null after the last. */
  public @Nullable ReplyBuffer next() {
    return next;
  }

  /** Ends the chain here and gives what followed; null after the last. */
  public @Nullable ReplyBuffer detach() {
    ReplyBuffer following = next;
    next = null;
    return following;
  }

  /** Continues the chain, which ends here, with another buffer. */
  public void link(ReplyBuffer following) {
    next = following;
  }

  /** Makes this, the first of a chain, the message that carries the rest. */
  public void addressTo(
      ReplySink target, @Nullable RequestBuffer completesBatch, boolean closeAfterwards) {
    for (ReplyBuffer b = this; b != null; b = b.next) {
      b.sink = target;
    }
    completes = completesBatch;
    closeAfter = closeAfterwards;
  }

  /** Whom it goes to; it must have been addressed. */
  public ReplySink sink() {
    return Objects.requireNonNull(sink, "a reply without an address");
  }

  /** The batch this message gives back, if any. */
  public @Nullable RequestBuffer completes() {
    return completes;
  }

  /** Whether the connection closes after this message. */
  public boolean closeAfter() {
    return closeAfter;
  }

  /** Bytes of this and all that follow in the chain. */
  public long chainBytes() {
    long bytes = 0;
    for (ReplyBuffer b = this; b != null; b = b.next) {
      bytes += b.length;
    }
    return bytes;
  }

  /** Bytes of memory of this and all that follow in the chain. */
  public long chainMemoryBytes() {
    long bytes = 0;
    for (ReplyBuffer b = this; b != null; b = b.next) {
      bytes += b.capacity();
    }
    return bytes;
  }

  /**
   * Takes over the bytes of another buffer, which is given back, when there is room for them. The
   * bytes that this one holds stay in place.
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

  /** Gives back this buffer and all that follow it. */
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
    goHome();
    if (target != null) {
      target.released(bytes);
    }
  }

  abstract void goHome();

  /** One with memory of its own, which is used again. */
  static final class Pooled extends ReplyBuffer {
    private final ReplyPool pool;
    private final Region region;

    Pooled(ReplyPool pool, Region region) {
      super(region.address(), (int) region.bytes());
      this.pool = pool;
      this.region = region;
    }

    @Override
    void goHome() {
      pool.give(this);
    }

    void unmap() {
      region.close();
    }
  }

  /** A large value, where the dataset has it. Nothing is ever written to it. */
  static final class Lent extends ReplyBuffer {
    private final Loan loan;

    Lent(Loan loan, int bytes) {
      super(loan.block(), bytes);
      this.loan = loan;
      length = bytes;
    }

    @Override
    void goHome() {
      loan.giveBack();
    }
  }

  /** Bytes of another owner, such as a block of the replication stream. */
  private static final class Foreign extends ReplyBuffer {
    private final Runnable released;

    Foreign(long address, int bytes, Runnable released) {
      super(address, bytes);
      this.released = released;
      length = bytes;
    }

    @Override
    void goHome() {
      released.run();
    }
  }
}
