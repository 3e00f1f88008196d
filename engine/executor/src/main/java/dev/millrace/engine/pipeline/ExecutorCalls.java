package dev.millrace.engine.pipeline;

import dev.millrace.backlog.Environment;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeoutException;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Runs work on the executor, in submission order, while the calling thread waits for the result.
 * The methods differ in their timeout and in which thread sees a failure.
 *
 * <p>Threads: any except the executor.
 */
public final class ExecutorCalls {
  private final Environment environment;
  private final Executor executor;

  public ExecutorCalls(RequestRing requests) {
    this(requests.environment(), requests::submit);
  }

  /**
   * Creates an instance for a plugin. Plugins get a plain {@link Executor} instead of the request
   * ring.
   */
  public ExecutorCalls(Executor executor) {
    this(Environment.SYSTEM, executor);
  }

  /** Creates an instance whose timeouts follow the given environment. */
  public ExecutorCalls(Environment environment, Executor executor) {
    this.environment = environment;
    this.executor = executor;
  }

  /**
   * Runs work that must not fail, and returns its result. An exception is thrown on both the
   * executor and the calling thread.
   */
  public <T> T call(Supplier<T> work) throws InterruptedException {
    try {
      return start(work, failure -> true).get();
    } catch (ExecutionException e) {
      throw new IllegalStateException(e.getCause());
    }
  }

  /** As {@link #call}, for work without a result. */
  public void run(Runnable work) throws InterruptedException {
    call(() -> {
      work.run();
      return true;
    });
  }

  /**
   * Runs work and returns its result. An exception is thrown only on the calling thread. Ignores
   * interrupts.
   */
  public <T> T query(Supplier<T> work) {
    try {
      return start(work, failure -> false).join();
    } catch (CompletionException e) {
      throw e.getCause() instanceof RuntimeException cause ? cause : e;
    }
  }

  /**
   * Runs a task on the executor, and waits at most {@code timeout} for its result. A timeout does
   * not cancel the task.
   *
   * @throws ExecutionException if the task failed. If the cause is an {@link Error}, that error is
   *     also thrown on the executor.
   */
  public <T> T query(Supplier<T> work, Duration timeout)
      throws InterruptedException, ExecutionException, TimeoutException {
    return environment.await(start(work, Error.class::isInstance), timeout.toNanos());
  }

  /** Runs {@code work} on the executor, and does not wait. */
  public void submit(Runnable work) {
    executor.execute(work);
  }

  private <T> CompletableFuture<T> start(Supplier<T> work, Predicate<Throwable> failsExecutor) {
    CompletableFuture<T> result = new CompletableFuture<>();
    executor.execute(() -> {
      try {
        result.complete(work.get());
      } catch (RuntimeException | Error e) {
        result.completeExceptionally(e);
        if (failsExecutor.test(e)) {
          throw e;
        }
      }
    });
    return result;
  }

  public Environment environment() {
    return environment;
  }
}
