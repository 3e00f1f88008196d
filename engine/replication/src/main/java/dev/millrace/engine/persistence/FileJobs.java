package dev.millrace.engine.persistence;

import dev.millrace.backlog.Environment;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Counts the background jobs that create, rename or delete the server's files, so that a stop can
 * wait for them. An embedded server's threads outlive it, and its successor reuses the file names.
 *
 * <p>Threads: any.
 */
final class FileJobs {
  private static final Logger LOG = LoggerFactory.getLogger(FileJobs.class);
  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

  /** Less than the 5 s without progress after which SHUTDOWN FORCE reports lost writes. */
  private static final long WAIT_SECONDS_MAX = 3;

  private final Environment environment;
  private final AtomicInteger running = new AtomicInteger();
  private volatile boolean isClosed;

  FileJobs(Environment environment) {
    this.environment = environment;
  }

  /** Runs a job on a new thread. */
  void start(String threadName, Runnable job) {
    begin();
    Runnable counted =
        () -> {
          try {
            job.run();
          } finally {
            end();
          }
        };
    environment.newThread(threadName, counted).start();
  }

  /** Counts a job that has a thread of its own, until it calls {@link #end}. */
  void begin() {
    running.incrementAndGet();
  }

  void end() {
    running.decrementAndGet();
  }

  /** Whether the server has stopped, so that a job must wait for nothing but the disk. */
  boolean isClosed() {
    return isClosed;
  }

  /** Waits for the running jobs. */
  void close() {
    isClosed = true;
    long deadline = environment.nanoTime() + TimeUnit.SECONDS.toNanos(WAIT_SECONDS_MAX);
    while (running.get() > 0) {
      if (environment.nanoTime() - deadline >= 0) {
        LOG.warn(
            "Work on temporary files has not ended within {} s. The next start deletes them",
            WAIT_SECONDS_MAX);
        return;
      }
      environment.parkNanos(POLL_NANOS);
    }
  }
}
