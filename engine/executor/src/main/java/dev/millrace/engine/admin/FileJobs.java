package dev.millrace.engine.admin;

import dev.millrace.backlog.Environment;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Counts the background jobs that create, rename or delete the server's files, so that a stop can
 * wait for them. An embedded server's threads outlive it, and its successor reuses the file names.
 *
 * <p>All waits of a stop for such jobs share one time limit. The time between them does not count,
 * or a slow last fsync of the AOF would leave none.
 *
 * <p>Threads: any; only the thread that stops the server waits.
 */
public final class FileJobs {
  private static final Logger LOG = LoggerFactory.getLogger(FileJobs.class);
  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

  /** Less than the 5 s without progress after which SHUTDOWN FORCE reports lost writes. */
  private static final long WAIT_SECONDS_MAX = 3;

  private final Environment environment;
  private final AtomicInteger running = new AtomicInteger();
  private long leftNanos = TimeUnit.SECONDS.toNanos(WAIT_SECONDS_MAX);
  private volatile boolean isClosed;

  public FileJobs(Environment environment) {
    this.environment = environment;
  }

  public Environment environment() {
    return environment;
  }

  /** Runs a job on a new thread. */
  public void start(String threadName, Runnable job) {
    environment.newThread(threadName, counted(job)).start();
  }

  /** Counts a job from now until it has run. A caller that does not run it calls {@link #end}. */
  public Runnable counted(Runnable job) {
    begin();
    return () -> {
      try {
        job.run();
      } finally {
        end();
      }
    };
  }

  /** Counts a job that has a thread of its own, until it calls {@link #end}. */
  public void begin() {
    running.incrementAndGet();
  }

  public void end() {
    running.decrementAndGet();
  }

  /** Whether the server has stopped, so that a job must wait for nothing but the disk. */
  public boolean isClosed() {
    return isClosed;
  }

  /** Waits during a stop. Returns false if the stop has no more time to wait. */
  public boolean await(BooleanSupplier isDone) {
    while (!isDone.getAsBoolean()) {
      if (leftNanos <= 0) {
        return false;
      }
      long startNanos = environment.nanoTime();
      environment.parkNanos(POLL_NANOS);
      leftNanos -= environment.nanoTime() - startNanos;
    }
    return true;
  }

  /** Waits for the running jobs. */
  public void close() {
    isClosed = true;
    if (!await(() -> running.get() == 0)) {
      LOG.warn(
          "Background work on files has not ended within {} s. The next start deletes its"
              + " temporary files",
          WAIT_SECONDS_MAX);
    }
  }
}
