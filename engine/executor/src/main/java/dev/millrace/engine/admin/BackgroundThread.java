package dev.millrace.engine.admin;

import dev.millrace.aof.files.FileErrors;
import dev.millrace.backlog.Environment;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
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

  private final FileJobs jobs;
  private final ExecutorService thread;
  private final Executor callbackExecutor;

  /**
   * The thread starts lazily with the first task.
   *
   * @param jobs counts the tasks, so that a stop waits for them
   * @param callbackExecutor runs completion callbacks on the executor thread
   */
  public BackgroundThread(FileJobs jobs, Executor callbackExecutor) {
    Environment environment = jobs.environment();
    this.jobs = jobs;
    this.callbackExecutor = callbackExecutor;
    this.thread =
        environment.newPool(
            1,
            new ArrayBlockingQueue<>(TASKS_MAX),
            task -> environment.newThread("background", task));
  }

  @Override
  public <T> void run(Callable<T> work, BiConsumer<@Nullable T, @Nullable Exception> callback) {
    try {
      thread.execute(jobs.counted(() -> call(work, callback)));
    } catch (RejectedExecutionException full) {
      jobs.end();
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
   * Rejects new tasks, and waits for the queued ones while the stop has time, because the next
   * server may take over their files. Not on the executor thread.
   */
  @Override
  public void close() {
    thread.shutdown();
    boolean _ = jobs.await(thread::isTerminated);
  }
}
