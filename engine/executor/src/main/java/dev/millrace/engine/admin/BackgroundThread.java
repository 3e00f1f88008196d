package dev.millrace.engine.admin;

import dev.millrace.aof.files.FileErrors;
import dev.millrace.backlog.Environment;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * A single thread for the occasional blocking disk I/O of commands. Its queue is bounded, and the
 * thread exits when idle.
 *
 * <p>Thread-safe.
 */
public final class BackgroundThread implements OffExecutor, AutoCloseable {
  private static final int TASKS_MAX = 64;
  private static final long CLOSE_NANOS_MAX = TimeUnit.SECONDS.toNanos(1);

  private final Environment environment;
  private final ExecutorService thread;
  private final Executor callbackExecutor;

  /**
   * The thread starts lazily with the first task.
   *
   * @param callbackExecutor runs completion callbacks on the executor thread
   */
  public BackgroundThread(Environment environment, Executor callbackExecutor) {
    this.environment = environment;
    this.callbackExecutor = callbackExecutor;
    this.thread =
        environment.newPool(
            1,
            new ArrayBlockingQueue<>(TASKS_MAX),
            task -> environment.newThread("background", task));
  }

  /** Creates an instance that uses a real operating system thread, not a simulated one. */
  public BackgroundThread(Executor callbackExecutor) {
    this(Environment.SYSTEM, callbackExecutor);
  }

  @Override
  public <T> void run(Callable<T> work, BiConsumer<@Nullable T, @Nullable Exception> callback) {
    try {
      thread.execute(() -> call(work, callback));
    } catch (RejectedExecutionException full) {
      callbackExecutor.execute(() -> callback.accept(null, full));
    }
  }

  private <T> void call(Callable<T> work, BiConsumer<@Nullable T, @Nullable Exception> callback) {
    T result;
    try {
      result = work.call();
    } catch (Exception e) {
      Exception failure = FileErrors.withReadableMessage(e);
      callbackExecutor.execute(() -> callback.accept(null, failure));
      return;
    }
    callbackExecutor.execute(() -> callback.accept(result, null));
  }

  /**
   * Rejects new tasks, and waits briefly for the queued ones, because the next server may take over
   * their files. Not on the executor thread.
   */
  @Override
  public void close() {
    thread.shutdown();
    try {
      boolean _ = environment.awaitTermination(thread, CLOSE_NANOS_MAX);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
