package dev.millrace.engine.process;

import dev.millrace.engine.memory.MemoryRefusedError;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What is done when a thread ends by an error that nobody expected there: the log says so. When the
 * Java heap is full, or no thread can be started, the process ends at once: a server that goes on
 * without one of its threads accepts clients and answers none, and whoever would start it again
 * does not see that it is gone. The launcher has the JVM itself end when an object finds no room;
 * this is for the errors that are raised by Java code.
 *
 * <p>Threads: any.
 */
final class LostThread implements Thread.UncaughtExceptionHandler {
  /** As the JVM's own {@code -XX:+ExitOnOutOfMemoryError}. */
  static final int EXIT_STATUS = 3;

  private static final Logger LOG = LoggerFactory.getLogger(LostThread.class);

  private final Runnable exit;

  /**
   * A handler.
   *
   * @param exit ends the process, whatever state it is in
   */
  LostThread(Runnable exit) {
    this.exit = exit;
  }

  @Override
  public void uncaughtException(Thread thread, Throwable cause) {
    boolean fatal = cause instanceof OutOfMemoryError && !(cause instanceof MemoryRefusedError);
    try {
      LOG.error("thread {} terminated with an unexpected error", thread.getName(), cause);
    } finally {
      // To tell of it may take the very memory that is missing.
      if (fatal) {
        exit.run();
      }
    }
  }
}
