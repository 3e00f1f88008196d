package dev.millrace.engine.pipeline;

import dev.millrace.engine.command.Client;

/**
 * Limits the pending output of a client that does not read its replies (law L7).
 *
 * <p>Owned by: executor thread.
 */
public interface OutputBound {
  /** No limit is checked for a client with at most this many pending bytes. */
  long harmlessBytes();

  /**
   * Closes the client if it exceeds its output limit. Call only above {@link #harmlessBytes}.
   *
   * @return true if the client must read its replies before more of its commands run
   */
  boolean holdsBack(Client client);
}
