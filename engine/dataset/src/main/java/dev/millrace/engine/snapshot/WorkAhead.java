package dev.millrace.engine.snapshot;

import dev.millrace.backlog.Environment;
import java.io.IOException;
import java.util.Collection;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Runs the producer stage of a two-stage pipeline on a background thread. A fixed set of buffers
 * circulates between the stages, which limits how far ahead the producer can run (law L7).
 *
 * <p>Owned by: the consumer thread; the background thread runs until {@link #close} returns.
 *
 * @param <T> the buffer type
 */
public final class WorkAhead<T> implements AutoCloseable {
  private static final long IDLE_MILLIS = 1;

  /** The producer stage. */
  @FunctionalInterface
  public interface Producer<T> {
    /**
     * Fills the next buffer, on the background thread.
     *
     * @return false at the end of the input; the buffer is then unused
     */
    boolean fill(T buffer) throws IOException;
  }

  /** A callback that the consumer runs while it waits for a buffer. */
  @FunctionalInterface
  public interface IdleCallback {
    /** Called every millisecond; an exception aborts the wait. */
    void run() throws IOException;
  }

  private final Environment environment;
  private final ArrayBlockingQueue<T> free;
  private final ArrayBlockingQueue<T> ready;
  private final Producer<T> producer;
  private final Thread thread;
  private volatile boolean stopped;
  private volatile boolean ended;
  private volatile @Nullable Throwable failure;

  /** Starts the thread immediately. The caller remains responsible for closing the buffers. */
  public WorkAhead(
      Environment environment, String name, Collection<T> buffers, Producer<T> producer) {
    this.environment = environment;
    this.free = new ArrayBlockingQueue<>(buffers.size(), false, buffers);
    this.ready = new ArrayBlockingQueue<>(buffers.size());
    this.producer = producer;
    this.thread = environment.newThread(name, this::run);
    thread.start();
  }

  private void run() {
    try {
      while (!stopped) {
        T buffer = free.take();
        if (!producer.fill(buffer)) {
          break;
        }
        ready.put(buffer);
      }
    } catch (InterruptedException e) {
      // Just exit. Only close() interrupts this thread, and then no more buffers are needed.
    } catch (IOException | RuntimeException | Error e) {
      failure = e;
    } finally {
      ended = true;
    }
  }

  /**
   * Returns the next filled buffer, or null at the end. Pass it to {@link #recycle} after use.
   *
   * @throws IOException if the producer failed, once all earlier buffers have been taken
   */
  public @Nullable T take(IdleCallback onIdle) throws IOException {
    T piece = ready.poll();
    while (piece == null) {
      boolean last = ended;
      piece = last ? ready.poll() : await();
      if (piece == null && last) {
        throwFailure();
        return null;
      }
      if (piece == null) {
        onIdle.run();
      }
    }
    return piece;
  }

  private @Nullable T await() throws IOException {
    try {
      return environment.poll(ready, TimeUnit.MILLISECONDS.toNanos(IDLE_MILLIS));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted while loading the dataset", e);
    }
  }

  private void throwFailure() throws IOException {
    Throwable thrown = failure;
    if (thrown instanceof IOException e) {
      throw e;
    }
    if (thrown instanceof Error e) {
      throw e;
    }
    if (thrown instanceof RuntimeException e) {
      throw e;
    }
  }

  /** Recycles a buffer for the producer to refill. */
  public void recycle(T buffer) {
    free.add(buffer);
  }

  /** Stops the background thread and waits for it to exit. */
  @Override
  public void close() {
    stopped = true;
    thread.interrupt();
    boolean interrupted = false;
    while (thread.isAlive()) {
      try {
        thread.join();
      } catch (InterruptedException e) {
        interrupted = true;
      }
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
  }
}
