package dev.millrace.aof.append;

import dev.millrace.aof.retention.LogRetention;
import dev.millrace.aof.retention.RetentionPass;
import java.io.IOException;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * Runs a journal's {@link RetentionPass}es on a thread that neither writes nor fsyncs the stream.
 *
 * <p>Owned by: journal thread; the passes run on the thread {@code aof-retention}.
 */
final class BackgroundRetention {
  private enum State {
    /** No pass is due, apart from one that is running. */
    SERVED,
    REQUESTED,
    CLOSED
  }

  private final LogRetention retention;
  private final JournalHealth health;
  private final Executor thread;
  private final AtomicReference<State> state = new AtomicReference<>(State.SERVED);
  private final ReentrantLock passLock = new ReentrantLock();
  private volatile @Nullable Throwable failure;

  BackgroundRetention(LogRetention retention, JournalHealth health, Executor thread) {
    this.retention = retention;
    this.health = health;
    this.thread = thread;
  }

  /**
   * Schedules a pass, without waiting for it. It takes over from a running pass, whose figure for
   * the free space is getting old.
   */
  void start() {
    if (state.compareAndSet(State.SERVED, State.REQUESTED)) {
      thread.execute(this::runScheduled);
    }
  }

  private void runScheduled() {
    passLock.lock();
    try {
      if (failure == null && state.compareAndSet(State.REQUESTED, State.SERVED)) {
        health.runWithRetry(this::runPass);
      }
    } catch (IOException | RuntimeException | Error e) {
      failure = e;
    } finally {
      passLock.unlock();
    }
  }

  private void runPass() throws IOException {
    RetentionPass pass = retention.newPass();
    boolean hasMore;
    do {
      hasMore = pass.advance();
    } while (hasMore && state.get() == State.SERVED);
  }

  /** Rethrows the failure of an earlier pass, if any. */
  void throwIfFailed() throws IOException {
    switch (failure) {
      case null -> {}
      case IOException failed -> throw failed;
      default -> throw new IllegalStateException("old AOF files could not be deleted", failure);
    }
  }

  /** Prevents further deletions, and waits for the running one. */
  void close() {
    state.set(State.CLOSED);
    passLock.lock();
    passLock.unlock();
  }
}
