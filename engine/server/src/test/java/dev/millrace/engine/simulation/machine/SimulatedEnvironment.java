package dev.millrace.engine.simulation.machine;

import dev.millrace.backlog.Environment;
import java.util.SplittableRandom;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * Provides the clocks, randomness and threads of a simulated server. Timeouts must use virtual
 * time. A thread therefore waits without a real timeout, and a simulated timer interrupts it when
 * the time is up.
 */
final class SimulatedEnvironment implements Environment {
  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

  private final Scheduler scheduler;
  private final Host host;
  private final Program program;
  private final SplittableRandom random;

  @FunctionalInterface
  private interface Wait<E extends Exception> {
    void run() throws InterruptedException, E;
  }

  SimulatedEnvironment(Scheduler scheduler, Host host, Program program, SplittableRandom random) {
    this.scheduler = scheduler;
    this.host = host;
    this.program = program;
    this.random = random;
  }

  @Override
  public long nanoTime() {
    scheduler.tick();
    return host.nanoTime();
  }

  @Override
  public long currentTimeMillis() {
    return currentTimeMicros() / 1000;
  }

  @Override
  public long currentTimeMicros() {
    scheduler.tick();
    return host.currentTimeMicros();
  }

  @Override
  public SplittableRandom newRandom() {
    return random.split();
  }

  @Override
  public Thread newThread(String name, long stackBytes, Runnable task) {
    return scheduler.newThread(program, name, task);
  }

  @Override
  public Thread newVirtualThread(String name, Runnable task) {
    return newThread(name, task);
  }

  @Override
  public ExecutorService newPool(
      int threads, BlockingQueue<Runnable> waiting, ThreadFactory factory) {
    return new ThreadPoolExecutor(threads, threads, 0, TimeUnit.SECONDS, waiting, factory);
  }

  @Override
  public Executor delayed(long nanos, Executor target) {
    return task ->
        newThread(
                "timer",
                () -> {
                  scheduler.sleep(host.trueNanos(nanos));
                  target.execute(task);
                })
            .start();
  }

  /** Reports a single core, so that the server never busy-polls. */
  @Override
  public int cores() {
    return 1;
  }

  @Override
  public boolean hasKernelThreads() {
    return false;
  }

  @Override
  public void yieldCore() {
    scheduler.yieldCore();
  }

  @Override
  public void parkNanos(long nanos) {
    Thread thread = Thread.currentThread();
    Scheduler.Timer timer =
        scheduler.after(host.trueNanos(nanos), () -> LockSupport.unpark(thread));
    LockSupport.park();
    timer.cancel();
  }

  @Override
  public void sleep(long nanos) throws InterruptedException {
    within(nanos, new CountDownLatch(1)::await);
  }

  @Override
  public void join(Thread thread, long nanos) throws InterruptedException {
    within(nanos, thread::join);
  }

  @Override
  public boolean awaitTermination(ExecutorService pool, long nanos) throws InterruptedException {
    for (long left = nanos; left > 0 && !pool.isTerminated(); left -= POLL_NANOS) {
      sleep(POLL_NANOS);
    }
    return pool.isTerminated();
  }

  @Override
  public <T> T await(Future<T> future, long nanos)
      throws InterruptedException, ExecutionException, TimeoutException {
    if (!within(nanos, future::get)) {
      throw new TimeoutException();
    }
    return future.get();
  }

  @Override
  public <T> @Nullable T poll(BlockingQueue<T> queue, long nanos) throws InterruptedException {
    CompletableFuture<T> taken = new CompletableFuture<>();
    return within(nanos, () -> taken.complete(queue.take())) ? taken.join() : null;
  }

  @Override
  @SuppressWarnings("WaitNotInLoop") // the caller loops to handle spurious wake-ups
  public void await(Condition condition, long nanos) throws InterruptedException {
    within(nanos, condition::await);
  }

  @Override
  public void waitOn(Object monitor, long nanos) throws InterruptedException {
    within(nanos, monitor::wait);
  }

  /**
   * Runs a blocking call, and interrupts it after the timeout in virtual time. Returns whether the
   * call finished in time.
   */
  private <E extends Exception> boolean within(long nanos, Wait<E> wait)
      throws InterruptedException, E {
    Thread thread = Thread.currentThread();
    AtomicBoolean timedOut = new AtomicBoolean();
    Scheduler.Timer timer =
        scheduler.after(
            host.trueNanos(nanos),
            () -> {
              if (!thread.isInterrupted()) {
                timedOut.set(true);
                thread.interrupt();
                scheduler.retryMonitors(program);
              }
            });
    try {
      wait.run();
      return true;
    } catch (InterruptedException e) {
      if (!timedOut.get()) {
        throw e;
      }
      return false;
    } finally {
      timer.cancel();
      if (timedOut.get()) {
        Thread.interrupted();
      }
    }
  }

  @Override
  public long autoRetentionBytesMin() {
    return host.autoRetentionBytesMin();
  }

  @Override
  public long baseFirstSavingMin() {
    return host.baseFirstSavingMin();
  }
}
