package dev.millrace.engine.pipeline;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.function.Supplier;

/**
 * Runs work on the executor for a thread that waits for the result.
 *
 * <p>Threads: any but the executor.
 */
public final class ExecutorCalls {
  private final RequestRing requests;

  public ExecutorCalls(RequestRing requests) {
    this.requests = requests;
  }

  /** Runs {@code work} after all that was submitted before, and returns its result. */
  public <T> T call(Supplier<T> work) throws InterruptedException {
    CompletableFuture<T> result = new CompletableFuture<>();
    requests.submit(() -> {
      try {
        result.complete(work.get());
      } catch (RuntimeException | Error e) {
        result.completeExceptionally(e);
        throw e;
      }
    });
    try {
      return result.get();
    } catch (ExecutionException e) {
      throw new IllegalStateException(e.getCause());
    }
  }

  /** Runs {@code work} on the executor, and waits until it is done. */
  public void run(Runnable work) throws InterruptedException {
    call(() -> {
      work.run();
      return true;
    });
  }

  /** Runs {@code work} on the executor, and does not wait. */
  public void submit(Runnable work) {
    requests.submit(work);
  }
}
