package dev.millrace.engine.server;

import dev.millrace.backlog.Environment;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Ends the server once a shutdown with {@code FORCE} has made no progress for {@value
 * #PATIENCE_SECONDS} s. It has its own thread and takes no lock, because anything else may hang.
 *
 * <p>Threads: any.
 */
final class ForcedEnd {

  private static final Logger LOG = LoggerFactory.getLogger(ForcedEnd.class);
  private static final int PATIENCE_SECONDS = 5;
  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  private final Environment environment;
  private final LongSupplier progress;
  private final Runnable halt;
  private volatile @Nullable Thread watcher;

  /**
   * Not armed yet.
   *
   * @param progress a number that changes for as long as the shutdown is getting on
   */
  ForcedEnd(Environment environment, LongSupplier progress, Runnable halt) {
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

  /** The shutdown is complete, or was cancelled. */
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
      } else if (environment.nanoTime() - seenNanos >= TimeUnit.SECONDS.toNanos(PATIENCE_SECONDS)) {
        giveUp();
        return;
      }
      environment.parkNanos(POLL_NANOS);
    }
  }

  private void giveUp() {
    // The server log may be on the disk that hangs.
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
