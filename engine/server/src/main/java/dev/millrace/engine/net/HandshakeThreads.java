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
 * Runs TLS handshake steps in an order that wastes no work under overload. Handshakes in progress
 * have priority, and new ones run in LIFO order: the oldest client is closest to its own timeout,
 * so with FIFO every response could arrive too late.
 *
 * <p>The queue holds at most one step per handshake (L7).
 *
 * <p>Threads: any.
 */
final class HandshakeThreads {
  private static final int THREADS_MAX = 8;
  static final int STORM_STEPS = 256;

  /** The stage of a handshake, in ascending priority. */
  enum Progress {
    UNANSWERED,
    ANSWERED
  }

  /** A step that was submitted. */
  final class Step implements Runnable {
    private final long number = submitted.incrementAndGet();
    private final Progress progress;
    private final Consumer<TlsBuffers.Buffer> work;

    private Step(Progress progress, Consumer<TlsBuffers.Buffer> work) {
      this.progress = progress;
      this.work = work;
    }

    /** Returns true if the step had not started, and so never runs. */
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

  @SuppressWarnings("ThreadLocalUsage") // its threads end with this object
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

  /** With four or more cores, leaves half of them for established connections. */
  static int countFor(int cores) {
    return Math.min(cores, Math.clamp(cores / 2, 2, THREADS_MAX));
  }

  private void runWithScratch(Runnable worker) {
    try (TlsBuffers.Buffer _ = scratch.get()) {
      worker.run();
    }
  }

  /**
   * Queues a step, which is given a buffer to use while it runs.
   *
   * @throws RejectedExecutionException after {@link #stop}
   */
  Step submit(Progress progress, Consumer<TlsBuffers.Buffer> work) {
    Step step = new Step(progress, work);
    // Also ends a storm whose last steps were cancelled.
    Load _ = load();
    threads.execute(step);
    return step;
  }

  /** A storm begins when {@value #STORM_STEPS} steps are waiting, and lasts until none is. */
  synchronized Load load() {
    int waiting = threads.getQueue().size();
    if (waiting >= STORM_STEPS) {
      load = Load.STORM;
    } else if (waiting == 0) {
      load = Load.NORMAL;
    }
    return load;
  }

  /** Waits for the steps that were not cancelled. */
  void stop() {
    threads.close();
  }
}
