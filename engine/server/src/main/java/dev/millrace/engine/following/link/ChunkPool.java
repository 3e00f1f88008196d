package dev.millrace.engine.following.link;

import java.util.Queue;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.Semaphore;
import org.jspecify.annotations.Nullable;

/**
 * A pool of buffers for passing the replication stream to the executor. A buffer can wait in the
 * queue long enough for the GC to move it to the old generation. If buffers were not reused, they
 * would pile up there and grow the Java heap to its limit (decision 0016).
 *
 * <p>At most {@value #CHUNKS_MAX} buffers are in use (law L7); beyond that the reading thread
 * blocks.
 *
 * <p>Thread-safe.
 */
public final class ChunkPool {
  public static final int CHUNK_BYTES = 64 << 10;
  static final int CHUNKS_MAX = 8;

  private final Semaphore permits = new Semaphore(CHUNKS_MAX);
  private final Queue<byte[]> free = new ArrayBlockingQueue<>(CHUNKS_MAX);
  private volatile boolean closed;

  /** Waits for a buffer; null once the pool is closed. */
  public byte @Nullable [] take() throws InterruptedException {
    permits.acquire();
    if (closed) {
      permits.release();
      return null;
    }
    byte[] used = free.poll();
    return used == null ? new byte[CHUNK_BYTES] : used;
  }

  /** Returns a buffer to the pool. */
  public void release(byte[] chunk) {
    free.offer(chunk);
    permits.release();
  }

  /** Closes the pool. A thread that is blocked in {@link #take} wakes up and gets null. */
  public void close() {
    closed = true;
    permits.release();
  }
}
