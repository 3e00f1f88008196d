package dev.millrace.engine.server;

import dev.millrace.backlog.Environment;
import dev.millrace.engine.command.script.ScriptEngine;
import dev.millrace.engine.pipeline.Executor;

/** Creates the single thread that runs commands. The server cannot run without it. */
final class ExecutorThread {
  private ExecutorThread() {}

  /**
   * Returns the unstarted thread.
   *
   * @param onFailure called if it terminates with an error
   */
  static Thread of(Environment environment, Runnable work, Runnable onFailure) {
    Thread thread = environment.newThread("executor", ScriptEngine.STACK_BYTES, work);
    // Inherit the daemon status, so that an embedded server keeps the JVM alive only if its
    // starting thread does.
    thread.setDaemon(Thread.currentThread().isDaemon());
    thread.setUncaughtExceptionHandler((failed, cause) -> {
      try {
        Executor.logThreadDeath(failed, cause);
      } finally {
        onFailure.run();
      }
    });
    return thread;
  }
}
