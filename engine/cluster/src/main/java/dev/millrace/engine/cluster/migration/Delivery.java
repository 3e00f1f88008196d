package dev.millrace.engine.cluster.migration;

import dev.millrace.engine.protocol.RequestBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CancellationException;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Hands portions of commands from the thread that reads the source to the executor, which runs one
 * in each of its rounds: between them clients have their turn.
 *
 * <p>L7: a few portions wait; then the reading does.
 *
 * <p>Owned by: the thread that reads the source, unless said otherwise.
 */
final class Delivery {
  private static final int PORTIONS = 8;

  /** While journal or replicas are behind, nothing runs: so often it is tried again. */
  private static final long LOOK_MILLIS = 1;

  /** A portion, or how far the source's stream is done once those before have run. */
  private record Step(@Nullable RequestBuffer portion, long offset) {}

  private final TargetNode target;
  private final List<RequestBuffer> all = new ArrayList<>();
  private final BlockingQueue<RequestBuffer> free = new ArrayBlockingQueue<>(PORTIONS);
  private final Queue<Step> steps = new ConcurrentLinkedQueue<>();
  private final AtomicInteger left = new AtomicInteger();
  private final AtomicBoolean submitted = new AtomicBoolean();
  private volatile long offset;
  private volatile @Nullable RuntimeException failure;

  // The executor's own: the buffers are gone.
  private boolean closed;

  Delivery(TargetNode target) {
    this.target = target;
    for (int i = 0; i < PORTIONS; i++) {
      all.add(new RequestBuffer());
    }
  }

  /**
   * Has a portion run, after those before it.
   *
   * @return an empty buffer for the next one
   * @throws RuntimeException what went wrong with one before
   */
  RequestBuffer hand(RequestBuffer portion) {
    add(new Step(portion, 0));
    while (true) {
      requireSuccess();
      RequestBuffer next = waiting(() -> free.poll(LOOK_MILLIS, TimeUnit.MILLISECONDS));
      if (next != null) {
        next.clear();
        return next;
      }
      submit();
    }
  }

  /** Notes that the source's stream is done up to there, once all that was handed over has run. */
  void reached(long streamOffset) {
    if (left.get() == 0) {
      offset = streamOffset;
    } else {
      add(new Step(null, streamOffset));
    }
  }

  private void add(Step step) {
    left.incrementAndGet();
    steps.add(step);
    submit();
  }

  /** Waits until all has run that was handed over. */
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
   * Begins anew, whatever went wrong, once nothing runs any more.
   *
   * @return an empty buffer; the one that was being filled is used otherwise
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
    while (left.get() > 0) {
      submit();
      Boolean _ =
          waiting(() -> {
            TimeUnit.MILLISECONDS.sleep(LOOK_MILLIS);
            return true;
          });
    }
  }

  /** Why a portion could not be applied, or null. Any thread. */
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

  /** Up to where the source's stream is done. Any thread. */
  long offset() {
    if (left.get() > 0) {
      submit();
    }
    return offset;
  }

  /** Any thread. */
  private void submit() {
    if (submitted.compareAndSet(false, true)) {
      target.execute(this::runNext);
    }
  }

  /** Executor thread. */
  private void runNext() {
    submitted.set(false);
    if (closed || !target.hasRoom()) {
      return;
    }
    boolean ran = false;
    for (Step step = steps.peek(); step != null; step = steps.peek()) {
      RequestBuffer portion = step.portion;
      if (ran && portion != null) {
        submit();
        return;
      }
      steps.remove();
      if (portion != null) {
        run(portion);
        ran = true;
      } else if (failure == null) {
        offset = step.offset;
      }
      left.decrementAndGet();
    }
  }

  private void run(RequestBuffer portion) {
    if (failure == null) {
      try {
        target.run(portion);
      } catch (RuntimeException e) {
        failure = e;
      }
    }
    free.add(portion);
  }

  /** Gives the buffers back, once the executor has no use of them. */
  void close() {
    target.execute(() -> {
      closed = true;
      all.forEach(RequestBuffer::close);
    });
  }
}
