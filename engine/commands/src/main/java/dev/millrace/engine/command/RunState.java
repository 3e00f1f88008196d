package dev.millrace.engine.command;

/**
 * Whether a client's commands may run, and otherwise what they wait for. Only {@link
 * ClientScheduler} changes it.
 *
 * <pre>
 *            DEFERRED
 *               ▲
 *               ▼
 *   IDLE ──► RUNNING ──────► FINISHED ──► IDLE
 *            ▲     │                       ▲
 *            │     ▼                       │
 *    RELEASED ◄── a wait ──► UNBLOCKED ────┘
 * </pre>
 *
 * <p>The waits are {@link #BLOCKED}, {@link #PAUSED}, {@link #UNREAD_REPLIES} and {@link
 * #PREPARING}; only the first can end in {@link #UNBLOCKED}. Every state can end in {@link
 * #DISCONNECTED}.
 */
public enum RunState {
  /** The executor holds no batch of this client. */
  IDLE,
  /** The batch waits for its turn, because a round has run out of time. */
  DEFERRED,
  /** The only state in which a command starts. */
  RUNNING,
  /** A command has started, and its {@link Blocker} will write the reply. */
  BLOCKED,
  /** The next command is delayed for a {@link Pauses.Reason}. */
  PAUSED,
  /** The next command waits until the client has read earlier replies. */
  UNREAD_REPLIES,
  /** The next command waits for a one-time initialization, a {@link Preparation}. */
  PREPARING,
  /** A wait has ended, and the rest of the batch runs in the clients' next turn. */
  RELEASED,
  /** Nothing is left to run. The batch returns to the connection with this round's replies. */
  FINISHED,
  /** As {@link #FINISHED}, after a blocked command. {@code CLIENT LIST} shows the difference. */
  UNBLOCKED,
  DISCONNECTED
}
