package dev.millrace.engine.web;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Lets concurrent HTTP requests share one read-only executor task, so that at most one is queued
 * (law L7). A shared result is never stale, because no command runs while the task does.
 *
 * <p>Owned by: http thread.
 */
final class SharedQuery<T> {
  private final Executor executor;
  private final Supplier<T> task;
  private final Duration timeout;

  /**
   * The queued task, and the future given to HTTP requests. That future can time out before the
   * task runs.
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
