package dev.millrace.backlog;

import java.util.SplittableRandom;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * Supplies a server's clocks, randomness and threads. They are injected so that a simulation can
 * run the server on one thread, in virtual time, from one seed.
 *
 * <p>Every wait with a timeout must use this interface. Waits without a timeout need not: {@link
 * LockSupport#park}, locks, queues and futures work unchanged on simulated threads.
 *
 * <p>A production JVM loads only {@link #SYSTEM}, so the JIT compiler inlines these calls.
 *
 * <p>Thread-safe.
 */
public interface Environment {
  @SuppressWarnings("ClassInitializationDeadlock") // only tests use the subclass directly
  Environment SYSTEM = new SystemEnvironment();

  /** The monotonic clock, as {@link System#nanoTime}. */
  long nanoTime();

  /**
   * The monotonic clock in milliseconds, for delays and timeouts. It is never near 0, which can
   * therefore mean "never" or "long ago". It means nothing to another process.
   */
  default long monotonicMillis() {
    return 10_000_000_000_000L + Math.floorDiv(nanoTime(), 1_000_000);
  }

  /** The wall clock, for times that are stored or shown. It may jump in either direction. */
  long currentTimeMillis();

  /** The wall clock, in microseconds since the epoch. */
  long currentTimeMicros();

  /** Returns a generator with a new seed, for one thread. Not for secrets. */
  SplittableRandom newRandom();

  /** Returns a daemon thread that is not started. A {@code stackBytes} of 0 means the default. */
  Thread newThread(String name, long stackBytes, Runnable task);

  default Thread newThread(String name, Runnable task) {
    return newThread(name, 0, task);
  }

  /** Returns a virtual thread that is not started, for a task that mostly waits for a socket. */
  Thread newVirtualThread(String name, Runnable task);

  /** Returns a pool that starts up to {@code threads} threads on demand and may stop idle ones. */
  ExecutorService newPool(int threads, BlockingQueue<Runnable> waiting, ThreadFactory factory);

  /** Returns a pool of one thread with an unbounded queue. */
  default ExecutorService newWorker(String name) {
    return newPool(1, new LinkedBlockingQueue<>(), task -> newThread(name, task));
  }

  /** As {@link java.util.concurrent.CompletableFuture#delayedExecutor}. */
  Executor delayed(long nanos, Executor target);

  /** As {@link Runtime#availableProcessors}. */
  int cores();

  /** The least that {@code aof-retention-size auto} keeps. A simulation cannot write so much. */
  default long autoRetentionBytesMin() {
    return 1L << 30;
  }

  /** The least that a base must save a returning replica, to come first. A simulation lowers it. */
  default long baseFirstSavingMin() {
    return 32L << 20;
  }

  /** Whether each thread is a kernel thread, to which futexes, affinity and priority apply. */
  boolean hasKernelThreads();

  /** As {@link Thread#yield}. Every loop that spins must call it. */
  void yieldCore();

  /** As {@link LockSupport#parkNanos(long)}. */
  void parkNanos(long nanos);

  /** As {@link Thread#sleep(long)}. */
  void sleep(long nanos) throws InterruptedException;

  /** As {@link Thread#join(long)}. */
  void join(Thread thread, long nanos) throws InterruptedException;

  /** As {@link ExecutorService#awaitTermination}. */
  boolean awaitTermination(ExecutorService pool, long nanos) throws InterruptedException;

  /** As {@link Future#get(long, java.util.concurrent.TimeUnit)}. */
  <T> T await(Future<T> future, long nanos)
      throws InterruptedException, ExecutionException, TimeoutException;

  /** As {@link BlockingQueue#poll(long, java.util.concurrent.TimeUnit)}. */
  <T> @Nullable T poll(BlockingQueue<T> queue, long nanos) throws InterruptedException;

  /** As {@link Condition#awaitNanos}. */
  void await(Condition condition, long nanos) throws InterruptedException;

  /** As {@link Object#wait(long)}; {@code nanos} is positive. */
  void waitOn(Object monitor, long nanos) throws InterruptedException;
}
