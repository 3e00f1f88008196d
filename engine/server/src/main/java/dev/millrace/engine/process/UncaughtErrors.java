package dev.millrace.engine.process;

import dev.millrace.engine.memory.MemoryRefusedError;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs uncaught exceptions, and halts the process if the Java heap is full or no thread can be
 * created. Without the halt, a server with a dead thread would accept clients but never reply, and
 * no supervisor would restart it.
 *
 * <p>The launcher passes {@code -XX:+ExitOnOutOfMemoryError}, which handles a failed heap
 * allocation. This class is still needed, because that flag ignores an OutOfMemoryError thrown by
 * Java code.
 *
 * <p>Threads: any.
 */
final class UncaughtErrors implements Thread.UncaughtExceptionHandler {
  /** The same exit status as {@code -XX:+ExitOnOutOfMemoryError}. */
  static final int EXIT_STATUS = 3;

  private static final Logger LOG = LoggerFactory.getLogger(UncaughtErrors.class);

  private final Runnable exit;

  /**
   * Creates the handler.
   *
   * @param exit ends the process, whatever state it is in
   */
  UncaughtErrors(Runnable exit) {
    this.exit = exit;
  }

  @Override
  public void uncaughtException(Thread thread, Throwable cause) {
    boolean fatal = cause instanceof OutOfMemoryError && !(cause instanceof MemoryRefusedError);
    try {
      LOG.error("thread {} terminated with an unexpected error", thread.getName(), cause);
    } finally {
      // Exit even if logging itself runs out of memory.
      if (fatal) {
        exit.run();
      }
    }
  }
}
