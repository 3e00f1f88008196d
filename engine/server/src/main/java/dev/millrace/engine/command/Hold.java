package dev.millrace.engine.command;

/**
 * The reason why a client's next command cannot start. A command that has already started and is
 * blocked uses a {@link Client.Blocker} instead.
 */
public enum Hold {
  NONE,
  /** Paused for any {@link Pauses.Reason}. */
  PAUSE,
  UNREAD_REPLIES,
  /** Waiting for the command's {@link Preparation}. */
  PREPARATION,
  /** The wait is over, and the client resumes in this executor loop iteration. */
  RELEASED
}
