package dev.millrace.engine.net;

import dev.millrace.engine.net.TlsEngines.Load;
import java.util.Comparator;
import java.util.concurrent.PriorityBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;

/**
 * A thread pool that runs the steps of TLS handshakes. Under overload, it prefers the handshakes
 * that are most likely to complete. Those already in progress run first. Among new handshakes, the
 * newest runs first. If they ran in arrival order, every client could time out while waiting in the
 * queue.
 *
 * <p>The queue holds at most one step per handshake (law L7).
 *
 * <p>Threads: any.
 */
final class HandshakeThreads {
  private static final int THREADS_MAX = 8;
  static final int STORM_STEPS = 256;

  /**
   * Whether the server has sent its first reply in a TLS handshake. The constants are ordered by
   * rising priority, so answered handshakes run first.
   */
  enum Progress {
    UNANSWERED,
    ANSWERED
  }

  /** A queued or running step of a TLS handshake. */
  final class Step implements Runnable {
    private final long number = submitted.incrementAndGet();
    private final Progress progress;
    private final Consumer<TlsBuffers.Buffer> work;

    private Step(Progress progress, Consumer<TlsBuffers.Buffer> work) {
      this.progress = progress;
      this.work = work;
    }

    /** Cancels the step. Returns false if it has already started. */
    boolean cancel() {
      return threads.remove(this);
    }

    @Override
    public void run() {
      work.accept(scratch.get());
    }
  }

  private final AtomicLong submitted = new AtomicLong();
  private final ThreadPoolExecutor threads;
  private Load load = Load.NORMAL;

  @SuppressWarnings("ThreadLocalUsage") // no leak: the threads end with this pool
  private final ThreadLocal<TlsBuffers.Buffer> scratch =
      ThreadLocal.withInitial(TlsBuffers.Buffer::new);

  HandshakeThreads(int count) {
    Comparator<Runnable> order =
        Comparator.comparing((Runnable step) -> ((Step) step).progress)
            .thenComparingLong(step -> ((Step) step).number)
            .reversed();
    ThreadFactory named = Thread.ofPlatform().daemon().name("tls-handshake-", 1).factory();
    threads =
        new ThreadPoolExecutor(
            count, count, 0, TimeUnit.SECONDS, new PriorityBlockingQueue<>(count, order));
    threads.setThreadFactory(worker -> named.newThread(() -> runWithScratch(worker)));
  }

  /**
   * Returns the number of handshake threads. With four or more cores, at least half of the cores
   * are left for established connections.
   */
  static int countFor(int cores) {
    return Math.min(cores, Math.clamp(cores / 2, 2, THREADS_MAX));
  }

  private void runWithScratch(Runnable worker) {
    try (TlsBuffers.Buffer _ = scratch.get()) {
      worker.run();
    }
  }

  /**
   * Queues a handshake step. The step receives a scratch buffer, valid while it runs.
   *
   * @throws RejectedExecutionException after {@link #stop}
   */
  Step submit(Progress progress, Consumer<TlsBuffers.Buffer> work) {
    Step step = new Step(progress, work);
    // Refresh the load state before adding the step. The STORM state ends only when load() finds
    // the queue empty, and cancellations may have emptied the queue since the last call.
    Load _ = load();
    threads.execute(step);
    return step;
  }

  /**
   * Updates and returns the load state. It becomes STORM when {@value #STORM_STEPS} handshake steps
   * are queued, and NORMAL again when the queue is empty.
   */
  synchronized Load load() {
    int waiting = threads.getQueue().size();
    if (waiting >= STORM_STEPS) {
      load = Load.STORM;
    } else if (waiting == 0) {
      load = Load.NORMAL;
    }
    return load;
  }

  /** Shuts down the pool, waiting for the remaining handshake steps to finish. */
  void stop() {
    threads.close();
  }
}
