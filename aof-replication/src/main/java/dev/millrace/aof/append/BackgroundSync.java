package dev.millrace.aof.append;

import dev.millrace.aof.files.DiskStep;
import java.io.IOException;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * Runs {@link LogSyncer} cycles off the journal thread.
 *
 * <p>Owned by: journal thread; the cycles run on the thread {@code journal-sync}, one at a time.
 */
final class BackgroundSync {

  private final LogSyncer syncer;
  private final JournalHealth health;
  private final Executor thread;
  private final Runnable task = this::runScheduled;
  private final DiskStep step;
  private final AtomicBoolean scheduled = new AtomicBoolean();

  /** Fair, so that a waiting journal gets its turn after the running step. */
  private final ReentrantLock stepLock = new ReentrantLock(true);

  // Guarded by stepLock.
  private boolean closed;

  private volatile @Nullable Throwable failure;

  BackgroundSync(LogSyncer syncer, JournalHealth health, Executor thread) {
    this.syncer = syncer;
    this.health = health;
    this.thread = thread;
    this.step = syncer::runStep;
  }

  /** Schedules a sync cycle that begins after this call, without waiting for the cycle. */
  void start() {
    if (scheduled.compareAndSet(false, true)) {
      thread.execute(task);
    }
  }

  private void runScheduled() {
    // Clear the flag before the cycle collects requests, so a later request schedules a new cycle.
    scheduled.set(false);
    runCycle();
  }

  /** Completes the running cycle and a new one. */
  private void runCycle() {
    boolean hasPlanned = false;
    while (true) {
      stepLock.lock();
      try {
        if (closed || failure != null) {
          return;
        }
        if (!syncer.hasSteps()) {
          if (hasPlanned) {
            return;
          }
          syncer.planCycle();
          hasPlanned = true;
        }
        health.runWithRetry(step);
      } catch (IOException | RuntimeException | Error e) {
        failure = e;
      } finally {
        stepLock.unlock();
      }
    }
  }

  /** Runs a sync cycle on the calling thread, so that all pending requests are done on return. */
  void complete() throws IOException {
    runCycle();
    throwIfFailed();
  }

  /** Rethrows the failure of an earlier cycle, if any. */
  void throwIfFailed() throws IOException {
    switch (failure) {
      case null -> {}
      case IOException failed -> throw failed;
      default -> throw new IllegalStateException("the AOF could not be synced", failure);
    }
  }

  /** Waits for the running step, prevents further steps, and closes the files. */
  void close() {
    stepLock.lock();
    try {
      closed = true;
      syncer.close();
    } finally {
      stepLock.unlock();
    }
  }
}
