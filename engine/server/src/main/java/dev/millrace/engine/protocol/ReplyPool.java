package dev.millrace.engine.protocol;

import dev.millrace.engine.memory.Region;
import dev.millrace.engine.protocol.ReplyBuffer.Pooled;
import java.util.concurrent.atomic.AtomicInteger;
import org.jctools.queues.varhandle.MpscVarHandleArrayQueue;
import org.jspecify.annotations.Nullable;

/**
 * The reply buffers of one executor, in three sizes. They come back from any thread; of those that
 * are free it keeps a bounded number and unmaps the others.
 *
 * <p>Owned by: executor thread; {@link #give} any thread.
 */
public final class ReplyPool implements AutoCloseable {
  /** Size of a usual buffer. */
  public static final int SMALL_BYTES = 16 * 1024;

  /** Holds any string that is too short to be lent, with its header. */
  static final int MEDIUM_BYTES = 36 * 1024;

  /** Size of the buffers a big value is spread over. */
  public static final int LARGE_BYTES = 256 * 1024;

  private static final int SMALL_KEPT = 4096;
  private static final int MEDIUM_KEPT = 512;
  private static final int LARGE_KEPT = 64;

  private final Shelf small = new Shelf(SMALL_BYTES, SMALL_KEPT);
  private final Shelf medium = new Shelf(MEDIUM_BYTES, MEDIUM_KEPT);
  private final Shelf large = new Shelf(LARGE_BYTES, LARGE_KEPT);
  private final AtomicInteger mapped = new AtomicInteger();
  private final DoubleFormat doubles;
  private volatile boolean closed;

  /** A pool whose writers format doubles as Redis 7.0 does. */
  public ReplyPool() {
    this(DoubleFormat.SEVENTEEN_DIGITS);
  }

  public ReplyPool(DoubleFormat doubles) {
    this.doubles = doubles;
  }

  /** How every writer on this pool formats doubles. */
  public DoubleFormat doubles() {
    return doubles;
  }

  /** Buffers that exist, in use or free. Any thread. */
  public int mapped() {
    return mapped.get();
  }

  /** The smallest buffer that holds so many bytes, or else a large one. */
  ReplyBuffer take(long bytes) {
    Shelf shelf = shelfFor(bytes);
    Pooled free = shelf.take();
    if (free == null) {
      free = new Pooled(this, Region.staggered(shelf.bufferBytes));
      mapped.incrementAndGet();
    }
    return free;
  }

  private Shelf shelfFor(long bytes) {
    if (bytes <= SMALL_BYTES) {
      return small;
    }
    return bytes <= MEDIUM_BYTES ? medium : large;
  }

  void give(Pooled buffer) {
    Shelf shelf = shelfFor(buffer.capacity());
    if (closed || !shelf.returned.offer(buffer)) {
      unmap(buffer);
    } else if (closed) {
      close(); // it closed between the two looks, and may have missed this one
    }
  }

  /**
   * Unmaps what is free; what is still under way unmaps itself when it comes back. The executor no
   * longer writes.
   */
  @Override
  public synchronized void close() {
    closed = true;
    small.unmapAll();
    medium.unmapAll();
    large.unmapAll();
  }

  private void unmap(Pooled buffer) {
    buffer.unmap();
    mapped.decrementAndGet();
  }

  /**
   * The free buffers of one size: the last one back is the first out, for its bytes are in cache.
   */
  private final class Shelf {
    final int bufferBytes;
    final MpscVarHandleArrayQueue<Pooled> returned;
    private @Nullable Pooled top;

    Shelf(int bufferBytes, int kept) {
      this.bufferBytes = bufferBytes;
      returned = new MpscVarHandleArrayQueue<>(kept);
    }

    @Nullable Pooled take() {
      if (top == null) {
        Pooled back;
        while ((back = returned.poll()) != null) {
          back.next = top;
          top = back;
        }
      }
      Pooled taken = top;
      if (taken != null) {
        top = (Pooled) taken.next;
        taken.next = null;
      }
      return taken;
    }

    void unmapAll() {
      Pooled free;
      while ((free = take()) != null) {
        unmap(free);
      }
    }
  }
}
