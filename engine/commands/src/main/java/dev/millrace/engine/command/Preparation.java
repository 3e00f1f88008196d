package dev.millrace.engine.command;

/**
 * A slow, one-time initialization that a command depends on. Only clients that send the command
 * wait for it.
 */
public interface Preparation {
  /**
   * Whether the initialization has ended, successfully or not. A command that depends on it may run
   * only then. Called on the executor thread before each such command.
   */
  boolean isDone();

  /**
   * Starts the initialization if it has not started yet.
   *
   * @param next run on completion, on any thread
   */
  void whenDone(Runnable next);
}
