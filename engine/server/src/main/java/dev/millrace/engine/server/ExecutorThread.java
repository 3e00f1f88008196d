package dev.millrace.engine.server;

import dev.millrace.backlog.Environment;
import dev.millrace.engine.command.script.ScriptEngine;
import dev.millrace.engine.persistence.stream.StreamStore;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Creates the single thread that runs commands. The server cannot run without it. */
final class ExecutorThread {
  private static final Logger LOG = LoggerFactory.getLogger(ExecutorThread.class);
  private static final long LAST_WRITE_NANOS_MAX = TimeUnit.SECONDS.toNanos(30);

  private ExecutorThread() {}

  /**
   * Returns the unstarted thread.
   *
   * @param onFailure called if it terminates with an error
   */
  static Thread of(StreamStore store, Runnable work, Runnable onFailure) {
    Thread thread = store.environment().newThread("executor", ScriptEngine.STACK_BYTES, work);
    // Inherit the daemon status, so that an embedded server keeps the JVM alive only if its
    // starting thread does.
    thread.setDaemon(Thread.currentThread().isDaemon());
    thread.setUncaughtExceptionHandler((failed, cause) -> {
      try {
        LOG.error("Thread {} terminated unexpectedly; shutting down", failed.getName(), cause);
        writeAcknowledged(store);
      } finally {
        onFailure.run();
      }
    });
    return thread;
  }

  /**
   * Lets the journal write the published stream, which holds every acknowledged write. What was
   * appended since may be half a transaction, and stays unwritten.
   */
  private static void writeAcknowledged(StreamStore store) {
    Environment environment = store.environment();
    long startNanos = environment.nanoTime();
    while (!store.stream().isDrained()) {
      if (store.aof().state().isWaiting()
          || environment.nanoTime() - startNanos > LAST_WRITE_NANOS_MAX) {
        LOG.error("The end of the AOF could not be written: acknowledged writes may be lost");
        return;
      }
      store.wakeJournal();
      environment.parkNanos(TimeUnit.MILLISECONDS.toNanos(1));
    }
  }
}
