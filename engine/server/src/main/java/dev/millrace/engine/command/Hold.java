package dev.millrace.engine.command;

/**
 * The reason why a client's next command cannot start. A command that has already started and is
 * blocked uses a {@link Client.Blocker} instead.
 */
public enum Hold {
  NONE,
  /** The command is delayed by {@link Pauses}; {@link Pauses.Reason} lists the causes. */
  PAUSE,
  UNREAD_REPLIES,
  /**
   * The command needs a one-time initialization ({@link Preparation}) that has not finished yet.
   */
  PREPARATION,
  /** The client no longer has to wait. The executor resumes it in the current loop iteration. */
  RELEASED
}
