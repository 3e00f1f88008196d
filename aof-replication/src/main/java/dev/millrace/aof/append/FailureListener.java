package dev.millrace.aof.append;

/** Notified of journal state changes, so that the server can refuse writes, resume, or stop. */
@FunctionalInterface
public interface FailureListener {
  /**
   * Called when the journal changes state.
   *
   * @param state the new state
   * @param reason a one-line reason for the server log; empty after recovery
   */
  void onStateChange(JournalState state, String reason);
}
