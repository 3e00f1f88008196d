package dev.millrace.engine.replication.transfer;

import dev.millrace.aof.ThreadPriority;
import dev.millrace.backlog.Environment;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Lets any number of transfers take turns on a few threads. A transfer is in one place at a time:
 * in the {@link TurnQueue}, on a thread, or among the {@link WaitingTransfers}, where it holds no
 * thread.
 *
 * <p>Thread-safe.
 */
final class TransferScheduler implements AutoCloseable {
  /** More than the cores of a small machine, because a turn may wait for the disk. */
  static final int THREADS_MIN = 4;

  private static final int THREADS_MAX = 16;

  /** Transfer threads yield to the executor and the event loops, but are never starved. */
  private static final int NICE = 10;

  private final int threadsMax;
  private final ExecutorService threads;
  private final WaitingTransfers waiting;
  private final AtomicInteger unfinished = new AtomicInteger();

  // Guarded by this.
  private final TurnQueue ready;
  private int busyThreads;

  /** Threads start on demand. */
  TransferScheduler(Environment environment) {
    AtomicInteger number = new AtomicInteger();
    this.threadsMax = Math.clamp(environment.cores(), THREADS_MIN, THREADS_MAX);
    this.ready = new TurnQueue(threadsMax);
    this.threads =
        environment.newPool(
            threadsMax,
            new LinkedBlockingQueue<>(),
            work ->
                ThreadPriority.newLowPriorityThread(
                    environment, "transfer-" + number.incrementAndGet(), NICE, work));
    this.waiting = new WaitingTransfers(environment, this);
  }

  void start(TurnTaker transfer) {
    unfinished.incrementAndGet();
    makeReady(transfer);
  }

  /** The number of transfers that have not ended. */
  int count() {
    return unfinished.get();
  }

  void makeReady(TurnTaker transfer) {
    synchronized (this) {
      ready.add(transfer);
      if (busyThreads == threadsMax || !ready.hasTurn()) {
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
        cancelWithoutThread(transfer, e);
      }
    }
  }

  private void makeWait(TurnTaker transfer, Wait wait) {
    try {
      waiting.add(transfer, wait);
    } catch (OutOfMemoryError e) {
      cancelWithoutThread(transfer, e);
    }
  }

  private void cancelWithoutThread(TurnTaker transfer, OutOfMemoryError cause) {
    transfer.cancel("cannot start a thread: " + cause.getMessage());
    unfinished.decrementAndGet();
  }

  /** Gives up a thread that did not start. Returns true if no other would serve the transfer. */
  private synchronized boolean withdraw(TurnTaker transfer) {
    busyThreads--;
    return busyThreads == 0 && ready.remove(transfer);
  }

  private void giveTurns() {
    for (TurnTaker transfer = beginTurn(); transfer != null; transfer = beginTurn()) {
      Wait wait = giveTurn(transfer);
      synchronized (this) {
        ready.endTurn(transfer);
        if (wait instanceof Wait.None) {
          ready.add(transfer);
        }
      }
      if (wait instanceof Wait.Ended) {
        unfinished.decrementAndGet();
      } else if (!(wait instanceof Wait.None)) {
        makeWait(transfer, wait);
      }
    }
  }

  private Wait giveTurn(TurnTaker transfer) {
    if (threads.isShutdown()) {
      transfer.cancel("the server is shutting down");
      return Wait.ENDED;
    }
    return transfer.takeTurn();
  }

  /** Returns the transfer whose turn it is. Null frees the thread. */
  private synchronized @Nullable TurnTaker beginTurn() {
    TurnTaker next = ready.beginTurn();
    if (next == null) {
      busyThreads--;
    }
    return next;
  }

  /** Cancels every transfer, without waiting for a turn that is reading a file. */
  @Override
  public void close() {
    threads.shutdown();
    waiting.close();
  }
}
