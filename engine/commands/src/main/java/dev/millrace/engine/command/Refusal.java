package dev.millrace.engine.command;

/**
 * Why a command may not run.
 *
 * @param text the error reply, including its code
 */
public record Refusal(Check check, String text) {
  /** The checks that a command passes before it runs, in Redis's order. */
  public enum Check {
    /** The client has authenticated, and an open transaction allows the command. */
    SESSION,
    /** The user may run the command, and access its keys and channels. */
    ACL,
    /** This cluster node serves the keys. */
    SLOT,
    /** The server's role, disk, replicas and memory allow the command. */
    STATE,
    /** No script is busy, and the command suits a subscriber, monitor or replica that sends it. */
    MODE
  }
}
