package dev.millrace.tools.bucket;

import java.io.IOException;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.Phaser;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicReference;

/**
 * Runs bucket requests with limited parallelism. All shards of a process share one instance, which
 * bounds the memory used by objects in transit (law L7). Thread-safe.
 */
public final class Transfers {
  private static final int PARALLEL = 4;

  /** An I/O task. */
  @FunctionalInterface
  public interface Task {
    /** Runs the task. */
    void run() throws IOException;
  }

  private final Executor threads;
  private final Semaphore slots = new Semaphore(PARALLEL, true);

  /**
   * Creates an instance that runs tasks on {@code threads}. That executor must never queue or
   * reject a task.
   */
  public Transfers(Executor threads) {
    this.threads = threads;
  }

  /** Creates an instance that starts a new thread for each task. */
  public static Transfers inParallel() {
    return new Transfers(task -> Thread.ofPlatform().name("transfer").daemon().start(task));
  }

  /**
   * Runs all tasks, stopping at the first failure. If there is only one task, it runs on the
   * calling thread and does not count toward the parallelism limit.
   */
  void runAll(List<Task> tasks) throws IOException {
    if (tasks.size() == 1) {
      tasks.getFirst().run();
      return;
    }
    try (Batch batch = new Batch()) {
      for (Task task : tasks) {
        batch.start(task);
      }
      batch.finish();
    }
  }

  /** Tasks that succeed or fail together. Owned by: one thread. */
  final class Batch implements AutoCloseable {
    private final Phaser running = new Phaser(1);
    private final AtomicReference<Throwable> failure = new AtomicReference<>();

    /**
     * Starts the task as soon as the parallelism limit allows. Throws if an earlier task has
     * failed.
     */
    void start(Task task) throws IOException {
      throwFailure();
      slots.acquireUninterruptibly();
      running.register();
      threads.execute(() -> {
        try {
          task.run();
        } catch (IOException | RuntimeException | Error e) {
          failure.compareAndSet(null, e);
        } finally {
          slots.release();
          running.arriveAndDeregister();
        }
      });
    }

    /** Waits for all tasks, and throws the first failure. */
    void finish() throws IOException {
      close();
      throwFailure();
    }

    private void throwFailure() throws IOException {
      switch (failure.get()) {
        case null -> {}
        case IOException e -> throw e;
        case Throwable e -> throw new IllegalStateException("a transfer failed: " + e, e);
      }
    }

    /** Waits for the tasks that have started. */
    @Override
    public void close() {
      running.arriveAndAwaitAdvance();
    }
  }
}
