package dev.millrace.engine.web;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A read-only task for the executor, of which at most one is queued however many requests ask (L7).
 * A shared result is never stale: no command runs between the task's start and its end.
 *
 * <p>Owned by: http thread.
 */
final class SharedQuery<T> {
  private final Executor executor;
  private final Supplier<T> task;
  private final Duration timeout;

  /** The queued task, and its result as the requests see it, which can time out before it runs. */
  private record Attempt<T>(CompletableFuture<T> task, CompletableFuture<T> result) {}

  private @Nullable Attempt<T> last;

  SharedQuery(Executor executor, Supplier<T> task, Duration timeout) {
    this.executor = executor;
    this.task = task;
    this.timeout = timeout;
  }

  /** The result. Once the queued task is overdue, this fails at once until the task has run. */
  CompletableFuture<T> get() {
    if (last == null || last.task().isDone()) {
      CompletableFuture<T> queued = CompletableFuture.supplyAsync(task, executor);
      last =
          new Attempt<>(queued, queued.copy().orTimeout(timeout.toNanos(), TimeUnit.NANOSECONDS));
    }
    return last.result();
  }
}
