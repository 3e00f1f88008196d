package dev.millrace.engine.net;

import java.util.ArrayDeque;
import java.util.Objects;

/**
 * The full batches behind a blocked or paused command. TCP delivers the end of a connection only
 * after its data, so a server that stopped reading would keep a client that is gone, and run its
 * command later.
 *
 * <p>L7: reading stops at {@link #BYTES_MAX}, or when the loop's {@link Budget} is spent.
 *
 * <p>Owned by: the connection's event loop; {@link #bytes} by any thread.
 */
final class ReadAhead {
  /** Of one connection. */
  static final long BYTES_MAX = 4 << 20;

  private final ArrayDeque<RequestBatch> batches = new ArrayDeque<>();
  private final Budget budget;
  private volatile long bytes;
  private long charged;

  /** What all connections of one event loop have read ahead. */
  static final class Budget {
    private static final long LOOP_BYTES_MAX = 64 << 20;

    private long charged;
  }

  ReadAhead(Budget budget) {
    this.budget = budget;
  }

  /** A batch of short commands counts in full, because its index is larger than its bytes. */
  private static long charge(RequestBatch batch) {
    return Math.max(batch.heldBytes(), Intake.BATCH_BYTES);
  }

  boolean hasRoom() {
    return charged < BYTES_MAX && budget.charged < Budget.LOOP_BYTES_MAX;
  }

  boolean isEmpty() {
    return batches.isEmpty();
  }

  /** The bytes of the commands. */
  long bytes() {
    return bytes;
  }

  void add(RequestBatch batch) {
    batches.add(batch);
    count(batch, 1);
  }

  /** Removes the oldest batch; there must be one. */
  RequestBatch remove() {
    RequestBatch batch = Objects.requireNonNull(batches.poll());
    count(batch, -1);
    return batch;
  }

  private void count(RequestBatch batch, int sign) {
    long total = bytes + (long) sign * batch.filled();
    bytes = total;
    charged += sign * charge(batch);
    budget.charged += sign * charge(batch);
  }
}
