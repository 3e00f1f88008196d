package dev.millrace.aof.transfer;

import java.util.ArrayDeque;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;

/**
 * The transfers of one priority that are ready, and the threads on which they take turns in order.
 *
 * <p>Thread-safe.
 */
final class TurnQueue {
  private final ExecutorService threads;
  private final int threadsMax;
  private final BiPredicate<TurnQueue, TurnTaker> turn;

  // Guarded by this.
  private final ArrayDeque<TurnTaker> ready = new ArrayDeque<>();
  private int busyThreads;

  /**
   * Creates an empty queue.
   *
   * @param turn gives a transfer one turn, and returns whether it is to be queued here again
   */
  TurnQueue(ExecutorService threads, int threadsMax, BiPredicate<TurnQueue, TurnTaker> turn) {
    this.threads = threads;
    this.threadsMax = threadsMax;
    this.turn = turn;
  }

  /**
   * Queues a transfer.
   *
   * @throws OutOfMemoryError if no thread runs and none can start; the transfer is then not queued
   */
  void add(TurnTaker transfer) {
    synchronized (this) {
      ready.add(transfer);
      if (busyThreads == threadsMax) {
        return;
      }
      busyThreads++;
    }
    try {
      threads.execute(this::giveTurns);
    } catch (RejectedExecutionException stopping) {
      giveTurns();
    } catch (OutOfMemoryError e) {
      if (withdraw(transfer)) {
        throw e;
      }
    }
  }

  /** Gives up a thread that did not start. Returns true if no other would serve the transfer. */
  private synchronized boolean withdraw(TurnTaker transfer) {
    busyThreads--;
    return busyThreads == 0 && ready.remove(transfer);
  }

  private void giveTurns() {
    TurnTaker transfer = next(null);
    while (transfer != null) {
      transfer = next(turn.test(this, transfer) ? transfer : null);
    }
  }

  /** Returns the transfer whose turn it is. Null frees the thread. */
  private synchronized @Nullable TurnTaker next(@Nullable TurnTaker queuedAgain) {
    if (queuedAgain != null) {
      ready.add(queuedAgain);
    }
    TurnTaker next = ready.poll();
    if (next == null) {
      busyThreads--;
    }
    return next;
  }

  void shutdown() {
    threads.shutdown();
  }
}
