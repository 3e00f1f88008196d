package dev.millrace.engine.command;

/** Callbacks of the operation that a client is blocked on. */
public interface Blocker {
  /** Called when the deadline passes; writes the timeout reply. */
  void timedOut(Client client);

  /** Writes the error that ends the wait (CLIENT UNBLOCK or a role change). */
  default void refused(Client client, String error) {
    client.reply().error(error);
  }

  /**
   * Called when the blocked client disconnects, times out or is forcibly unblocked. The
   * implementation must remove the client from its own records of waiting clients.
   */
  void abandoned(Client client);

  /**
   * Called at the end of EXEC if a command in the transaction, such as CONFIG REWRITE, has blocked
   * the client. The EXEC reply has not been sent yet.
   *
   * @param replyStart offset of the EXEC reply in the client's pending output
   */
  default void executed(long replyStart) {}

  /** Whether a role change or CLIENT UNBLOCK may end the wait. */
  default boolean isInterruptible() {
    return true;
  }

  /**
   * Whether the wait could last forever, as in BLPOP. Such a wait is cancelled if the client
   * half-closes its connection (shuts down its sending side). Other waits, such as for SAVE,
   * continue after a half-close, and the client still gets its reply.
   */
  default boolean isOpenEnded() {
    return true;
  }
}
