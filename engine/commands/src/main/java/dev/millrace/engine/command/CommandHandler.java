package dev.millrace.engine.command;

/** The implementation of a command. Runs on the executor thread and must not block. */
@FunctionalInterface
public interface CommandHandler {
  /**
   * Runs the command: reads the arguments, updates the keyspace and writes exactly one reply.
   *
   * @throws CommandError to reply with an error; must be thrown before any change or reply
   */
  void run(Call call);
}
