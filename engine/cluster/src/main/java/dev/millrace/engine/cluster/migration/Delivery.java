package dev.millrace.engine.cluster.migration;

import dev.millrace.engine.protocol.RequestBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CancellationException;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Passes command batches of a slot import to the executor. The executor runs one batch per loop
 * iteration, so that clients are served in between.
 *
 * <p>The queue is bounded (law L7): the producer blocks once a few batches are waiting.
 *
 * <p>Owned by: the thread that reads from the migration source, unless noted otherwise.
 */
final class Delivery {
  private static final int BATCHES = 8;

  /** The retry interval while batches are held back because the journal or replicas lag. */
  private static final long POLL_NANOS = 1_000_000;

  /**
   * A queue entry: either a command batch, or a source replication offset to record once the
   * earlier batches have run.
   */
  private record Step(@Nullable RequestBuffer batch, long offset) {}

  private final TargetNode target;
  private final List<RequestBuffer> all = new ArrayList<>();
  private final BlockingQueue<RequestBuffer> free = new ArrayBlockingQueue<>(BATCHES);
  private final Queue<Step> steps = new ConcurrentLinkedQueue<>();
  private final AtomicInteger pending = new AtomicInteger();
  private final AtomicBoolean submitted = new AtomicBoolean();
  private volatile long offset;
  private volatile @Nullable RuntimeException failure;

  // Executor thread only. Set once the buffers are freed.
  private boolean closed;

  Delivery(TargetNode target) {
    this.target = target;
    for (int i = 0; i < BATCHES; i++) {
      all.add(new RequestBuffer());
    }
  }

  /**
   * Queues a batch for in-order execution.
   *
   * @return an empty buffer for the next batch
   * @throws RuntimeException if an earlier batch failed
   */
  RequestBuffer enqueue(RequestBuffer batch) {
    add(new Step(batch, 0));
    while (true) {
      requireSuccess();
      RequestBuffer next = waiting(() -> target.environment().poll(free, POLL_NANOS));
      if (next != null) {
        next.clear();
        return next;
      }
      submit();
    }
  }

  /** Records {@code streamOffset} as applied, once all queued batches have run. */
  void reached(long streamOffset) {
    if (pending.get() == 0) {
      offset = streamOffset;
    } else {
      add(new Step(null, streamOffset));
    }
  }

  private void add(Step step) {
    pending.incrementAndGet();
    steps.add(step);
    submit();
  }

  /** Waits until all queued batches have run. */
  void finish() {
    await();
    requireSuccess();
  }

  /** As {@link #finish}, but returns false instead of throwing. */
  boolean drain() {
    await();
    return failure == null;
  }

  /**
   * Waits for the queue to drain, then clears any failure and reclaims all buffers.
   *
   * @return an empty buffer, which replaces the one the caller was filling
   */
  RequestBuffer restart() {
    await();
    failure = null;
    free.clear();
    free.addAll(all);
    RequestBuffer first = free.remove();
    first.clear();
    return first;
  }

  private void await() {
    while (pending.get() > 0) {
      submit();
      Boolean _ =
          waiting(() -> {
            target.environment().sleep(POLL_NANOS);
            return true;
          });
    }
  }

  /** Why a batch could not be applied, or null. Any thread. */
  @Nullable RuntimeException failure() {
    return failure;
  }

  private void requireSuccess() {
    RuntimeException why = failure;
    if (why != null) {
      throw why;
    }
  }

  private interface Wait<T> {
    @Nullable T end() throws InterruptedException;
  }

  private static <T> @Nullable T waiting(Wait<T> wait) {
    try {
      return wait.end();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new CancellationException("interrupted");
    }
  }

  /**
   * Returns how far this node has applied the source's replication stream, as an offset. Any
   * thread.
   */
  long offset() {
    if (pending.get() > 0) {
      submit();
    }
    return offset;
  }

  /** Schedules {@link #runNext} on the executor, unless it is already scheduled. Any thread. */
  private void submit() {
    if (submitted.compareAndSet(false, true)) {
      target.execute(this::runNext);
    }
  }

  /** Runs the next queued batch, unless writes must wait. Executor thread. */
  private void runNext() {
    submitted.set(false);
    if (closed || !target.hasRoom()) {
      return;
    }
    boolean ran = false;
    for (Step step = steps.peek(); step != null; step = steps.peek()) {
      RequestBuffer batch = step.batch;
      if (ran && batch != null) {
        submit();
        return;
      }
      steps.remove();
      if (batch != null) {
        run(batch);
        ran = true;
      } else if (failure == null) {
        offset = step.offset;
      }
      pending.decrementAndGet();
    }
  }

  private void run(RequestBuffer batch) {
    if (failure == null) {
      try {
        target.run(batch);
      } catch (RuntimeException e) {
        failure = e;
      }
    }
    free.add(batch);
  }

  /** Frees the buffers once the executor has finished with them. */
  void close() {
    target.execute(() -> {
      closed = true;
      all.forEach(RequestBuffer::close);
    });
  }
}
