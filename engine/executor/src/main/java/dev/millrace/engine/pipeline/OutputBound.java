package dev.millrace.engine.pipeline;

import dev.millrace.engine.command.Client;

/**
 * Limits the pending output of a client that does not read its replies (law L7).
 *
 * <p>Owned by: executor thread.
 */
public interface OutputBound {
  /**
   * Returns the amount of pending output that any client may have. Output limits are checked only
   * above this size.
   */
  long thresholdBytes();

  /**
   * Closes the client if it exceeds its output limit. Call only above {@link #thresholdBytes}.
   *
   * @return true if the client must read its replies before more of its commands run
   */
  boolean mustPause(Client client);
}
