package dev.millrace.engine.server;

import dev.millrace.backlog.Environment;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A watchdog that halts the server once a {@code FORCE} shutdown has made no progress for {@value
 * #TIMEOUT_SECONDS} s. It runs on its own thread and takes no lock, because any other thread may be
 * hung.
 *
 * <p>Threads: any.
 */
final class ShutdownWatchdog {

  private static final Logger LOG = LoggerFactory.getLogger(ShutdownWatchdog.class);
  private static final int TIMEOUT_SECONDS = 5;
  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  private final Environment environment;
  private final LongSupplier progress;
  private final Runnable halt;
  private volatile @Nullable Thread watcher;

  /**
   * Creates the watchdog without starting it.
   *
   * @param progress a counter that changes while the shutdown makes progress
   */
  ShutdownWatchdog(Environment environment, LongSupplier progress, Runnable halt) {
    this.environment = environment;
    this.progress = progress;
    this.halt = halt;
  }

  synchronized void arm() {
    if (watcher == null) {
      Thread thread = environment.newThread("forced-end", this::watch);
      watcher = thread;
      thread.start();
    }
  }

  /** Stops the watchdog, because the shutdown has completed or was cancelled. */
  synchronized void disarm() {
    watcher = null;
  }

  private void watch() {
    long seen = progress.getAsLong();
    long seenNanos = environment.nanoTime();
    while (Thread.currentThread().equals(watcher)) {
      long now = progress.getAsLong();
      if (now != seen) {
        seen = now;
        seenNanos = environment.nanoTime();
      } else if (environment.nanoTime() - seenNanos >= TimeUnit.SECONDS.toNanos(TIMEOUT_SECONDS)) {
        logAndHalt();
        return;
      }
      environment.parkNanos(POLL_NANOS);
    }
  }

  private void logAndHalt() {
    // Log from another thread, because the server log may be on the hung disk.
    environment
        .newThread(
            "forced-end-log",
            () ->
                LOG.error(
                    "Exiting without waiting for the disk or a script (FORCE): the last writes may be lost"))
        .start();
    environment.parkNanos(POLL_NANOS);
    halt.run();
  }
}
