package dev.millrace.aof.transfer;

import dev.millrace.backlog.Environment;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.IntSupplier;
import java.util.function.LongSupplier;

/**
 * The threads that read and compress for replicas, and the limits that all transfers share.
 *
 * <p>Thread-safe.
 */
public final class TransferThreads implements AutoCloseable {
  private static final int COMPRESSORS_MAX = 4;

  private final Environment environment;
  private final TransferScheduler scheduler;
  private final TransferRate rate;
  private final IntSupplier timeoutSeconds;
  private final ExecutorService lookups;
  private final ExecutorService compressors;

  /**
   * Threads start on demand.
   *
   * @param bytesPerSecond the combined rate limit, evaluated at each step; 0 for none
   * @param timeoutSeconds the inactivity timeout for replicas
   */
  public TransferThreads(
      Environment environment, LongSupplier bytesPerSecond, IntSupplier timeoutSeconds) {
    this.environment = environment;
    this.scheduler = new TransferScheduler(environment);
    this.rate = new TransferRate(environment, bytesPerSecond);
    this.timeoutSeconds = timeoutSeconds;
    this.lookups = environment.newWorker("transfer-look");
    this.compressors =
        environment.newPool(
            COMPRESSORS_MAX,
            new LinkedBlockingQueue<>(),
            work -> environment.newThread("link-compress", work));
  }

  /** Lets a transfer take turns with the others. A replica has one transfer at a time. */
  public void start(Transfer transfer) {
    scheduler.start(transfer);
  }

  void start(SegmentTransfer transfer) {
    scheduler.start(transfer);
  }

  int transferCount() {
    return scheduler.count();
  }

  TransferRate rate() {
    return rate;
  }

  int timeoutSeconds() {
    return timeoutSeconds.getAsInt();
  }

  /**
   * Runs a short task, such as an AOF lookup. It uses a separate thread, so that slow transfers
   * cannot delay the task.
   */
  public void runShortTask(Runnable work) {
    lookups.execute(work);
  }

  /**
   * Runs a task that compresses and sends a replica's pending data. The task runs on a shared
   * compression thread, and must not block. Any thread.
   */
  public void compress(Runnable task) {
    try {
      compressors.execute(task);
    } catch (RejectedExecutionException e) {
      // The server is stopping, and the thread pool is shut down. Run the task on this thread, so
      // that it still releases its backlog blocks.
      task.run();
    }
  }

  /** Cancels the transfers, and shuts down the thread pools. */
  @Override
  public void close() {
    scheduler.close();
    lookups.shutdown();
    compressors.shutdown();
    try {
      // Wait for the compression threads, because they read the backlog, which is freed next.
      boolean _ = environment.awaitTermination(compressors, TimeUnit.MINUTES.toNanos(1));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
