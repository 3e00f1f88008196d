package dev.millrace.engine.net;

import dev.millrace.engine.memory.SpareRegions;
import java.util.ArrayDeque;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * One event loop's pool of idle request batches, which keep their memory for reuse.
 *
 * <p>Owned by: its event loop. After the loop has ended, one cleanup thread at a time may call
 * {@link #drop}. Any thread may call {@link #mapped}.
 */
final class BatchPool {
  /** The pool's memory limit: enough for thousands of batches of one short command each. */
  private static final long BYTES_MAX = 64L << 20;

  private final ArrayDeque<RequestBatch> free = new ArrayDeque<>();
  private final SpareRegions spares = new SpareRegions();
  private final AtomicInteger mapped = new AtomicInteger();
  private long bytes;

  /** A batch for the connection to read into. */
  RequestBatch take(Connection connection) {
    RequestBatch batch = free.pollLast();
    if (batch == null) {
      batch = new RequestBatch(spares);
      mapped.incrementAndGet();
    } else {
      bytes -= batch.retainedBytes();
    }
    batch.connection(connection);
    return batch;
  }

  /** Returns a batch to the pool, or unmaps it if the pool is full. */
  void release(RequestBatch batch) {
    if (bytes >= BYTES_MAX) {
      drop(batch);
      return;
    }
    batch.connection(null);
    batch.clear();
    bytes += batch.retainedBytes();
    free.addLast(batch);
  }

  /** Unmaps a batch that is no longer needed. */
  void drop(RequestBatch batch) {
    batch.connection(null);
    batch.close();
    mapped.decrementAndGet();
  }

  /** Unmaps all pooled memory. */
  void clear() {
    spares.close();
    RequestBatch batch;
    while ((batch = free.poll()) != null) {
      drop(batch);
    }
  }

  /** The number of allocated batches, in use or pooled. */
  int mapped() {
    return mapped.get();
  }
}
