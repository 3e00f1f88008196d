package dev.millrace.engine.protocol;

import dev.millrace.engine.memory.Region;
import dev.millrace.engine.protocol.ReplyBuffer.Pooled;
import java.util.concurrent.atomic.AtomicInteger;
import org.jctools.queues.varhandle.MpscVarHandleArrayQueue;
import org.jspecify.annotations.Nullable;

/**
 * One executor's pool of reply buffers, in three sizes. Any thread may return a buffer. A bounded
 * number of free buffers is kept, and the rest are unmapped.
 *
 * <p>Owned by: executor thread; {@link #release} any thread.
 */
public final class ReplyPool implements AutoCloseable {
  /** The default buffer size. */
  public static final int SMALL_BYTES = 16 * 1024;

  /**
   * A buffer of this size fits the longest string that is copied into a reply, plus its header.
   * Longer strings are sent without copying.
   */
  static final int MEDIUM_BYTES = 36 * 1024;

  /** Size of the buffers a big value is spread over. */
  public static final int LARGE_BYTES = 256 * 1024;

  private static final int SMALL_KEPT = 4096;
  private static final int MEDIUM_KEPT = 512;
  private static final int LARGE_KEPT = 64;

  private final FreeList small = new FreeList(SMALL_BYTES, SMALL_KEPT);
  private final FreeList medium = new FreeList(MEDIUM_BYTES, MEDIUM_KEPT);
  private final FreeList large = new FreeList(LARGE_BYTES, LARGE_KEPT);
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

  /** The number of allocated buffers, in use or free. Any thread. */
  public int mapped() {
    return mapped.get();
  }

  /** Returns the smallest buffer that fits {@code bytes}, or a large one if none does. */
  ReplyBuffer take(long bytes) {
    FreeList freeList = freeListFor(bytes);
    Pooled free = freeList.take();
    if (free == null) {
      free = new Pooled(this, Region.staggered(freeList.bufferBytes));
      mapped.incrementAndGet();
    }
    return free;
  }

  private FreeList freeListFor(long bytes) {
    if (bytes <= SMALL_BYTES) {
      return small;
    }
    return bytes <= MEDIUM_BYTES ? medium : large;
  }

  void release(Pooled buffer) {
    FreeList freeList = freeListFor(buffer.capacity());
    if (closed || !freeList.returned.offer(buffer)) {
      unmap(buffer);
    } else if (closed) {
      close(); // a concurrent close() may have missed this buffer
    }
  }

  /**
   * Unmaps the free buffers; those in use are unmapped when returned. The executor must have
   * stopped writing.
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
   * The free buffers of one size. LIFO, because recently used buffers are still in the CPU cache.
   */
  private final class FreeList {
    final int bufferBytes;
    final MpscVarHandleArrayQueue<Pooled> returned;
    private @Nullable Pooled top;

    FreeList(int bufferBytes, int kept) {
      this.bufferBytes = bufferBytes;
      returned = new MpscVarHandleArrayQueue<>(kept);
    }

    @Nullable Pooled take() {
      if (top == null) {
        Pooled buffer;
        while ((buffer = returned.poll()) != null) {
          buffer.next = top;
          top = buffer;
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
