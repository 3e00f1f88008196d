package dev.millrace.aof.transfer;

import dev.millrace.backlog.Environment;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Lets any number of transfers take turns on a few threads. A transfer is in one place at a time:
 * in a {@link TurnQueue}, on a thread, or among the {@link WaitingTransfers}, where it holds no
 * thread.
 *
 * <p>Replicas that are current have threads of their own, which rank with those that serve clients.
 * Otherwise a master that is short of CPU time would accept more than it sends. Such a replica
 * needs files when a burst or a large value has pushed it out of the backlog. All other transfers
 * share the remaining threads evenly, at a low priority.
 *
 * <p>Thread-safe.
 */
final class TransferScheduler implements AutoCloseable {
  /** More than the cores of a small machine, because a turn may wait for the disk. */
  private static final int THREADS_MIN = 4;

  private static final int THREADS_MAX = 16;

  /** A thread for replicas that catch up gets about a tenth of another thread's CPU time. */
  private static final int NICE = 10;

  private final TurnQueue current;
  private final TurnQueue catchingUp;
  private final WaitingTransfers waiting;
  private final AtomicInteger unfinished = new AtomicInteger();
  private final AtomicInteger threadNumber = new AtomicInteger();
  private volatile boolean isClosed;

  /** Threads start on demand. */
  TransferScheduler(Environment environment) {
    int threads = Math.clamp(environment.cores(), THREADS_MIN, THREADS_MAX);
    current = newQueue(environment, threads, work -> environment.newThread(nextName(), work));
    // Fewer, because a slow disk serves the threads alike, whatever their priority.
    catchingUp =
        newQueue(
            environment,
            threads - 1,
            work -> ThreadPriority.newLowPriorityThread(environment, nextName(), NICE, work));
    waiting = new WaitingTransfers(environment, this);
  }

  private TurnQueue newQueue(Environment environment, int threads, ThreadFactory factory) {
    return new TurnQueue(
        environment.newPool(threads, new LinkedBlockingQueue<>(), factory),
        threads,
        this::giveTurn);
  }

  private String nextName() {
    return "transfer-" + threadNumber.incrementAndGet();
  }

  void start(TurnTaker transfer) {
    unfinished.incrementAndGet();
    try {
      waiting.start();
      queueOf(transfer).add(transfer);
    } catch (OutOfMemoryError e) {
      cancelWithoutThread(transfer, e);
    }
  }

  /** The number of transfers that have not ended. */
  int count() {
    return unfinished.get();
  }

  void makeReady(TurnTaker transfer) {
    try {
      queueOf(transfer).add(transfer);
    } catch (OutOfMemoryError e) {
      cancelWithoutThread(transfer, e);
    }
  }

  private void cancelWithoutThread(TurnTaker transfer, OutOfMemoryError cause) {
    transfer.cancel("cannot start a thread: " + cause.getMessage());
    unfinished.decrementAndGet();
  }

  /** Returns whether the transfer is ready for another turn in the same queue. */
  private boolean giveTurn(TurnQueue queue, TurnTaker transfer) {
    Wait wait = Wait.ENDED;
    if (isClosed) {
      transfer.cancel("the server is shutting down");
    } else {
      wait = transfer.takeTurn();
    }
    if (wait instanceof Wait.Ended) {
      unfinished.decrementAndGet();
    } else if (queue != queueOf(transfer)) {
      // A thread that this one started for the other queue would inherit its priority.
      waiting.add(transfer, new Wait.Time(0));
    } else if (wait instanceof Wait.None) {
      return true;
    } else {
      waiting.add(transfer, wait);
    }
    return false;
  }

  private TurnQueue queueOf(TurnTaker transfer) {
    return transfer.hasPriority() ? current : catchingUp;
  }

  /** Cancels every transfer, without waiting for a turn that is reading a file. */
  @Override
  public void close() {
    isClosed = true;
    current.shutdown();
    catchingUp.shutdown();
    waiting.close();
  }
}
