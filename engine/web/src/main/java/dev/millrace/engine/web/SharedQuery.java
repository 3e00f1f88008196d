package dev.millrace.engine.web;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Lets concurrent HTTP requests share one read-only task on the executor, so that at most one such
 * task is queued (law L7). A request that joins a running task still gets current data, because no
 * command can run until the task ends.
 *
 * <p>Owned by: http thread.
 */
final class SharedQuery<T> {
  private final Executor executor;
  private final Supplier<T> task;
  private final Duration timeout;

  /**
   * One run of the task.
   *
   * @param task completes when the executor has run the task
   * @param result a copy of that future with a timeout added; HTTP requests wait for this copy
   */
  private record Attempt<T>(CompletableFuture<T> task, CompletableFuture<T> result) {}

  private @Nullable Attempt<T> last;

  SharedQuery(Executor executor, Supplier<T> task, Duration timeout) {
    this.executor = executor;
    this.task = task;
    this.timeout = timeout;
  }

  /**
   * Returns the task's result, queuing the task if needed. After a timeout, calls fail immediately
   * until the queued task has run.
   */
  CompletableFuture<T> get() {
    if (last == null || last.task().isDone()) {
      CompletableFuture<T> queued = CompletableFuture.supplyAsync(task, executor);
      last =
          new Attempt<>(queued, queued.copy().orTimeout(timeout.toNanos(), TimeUnit.NANOSECONDS));
    }
    return last.result();
  }
}
