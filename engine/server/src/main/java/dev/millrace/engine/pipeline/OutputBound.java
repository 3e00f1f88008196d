package dev.millrace.engine.pipeline;

import dev.millrace.engine.command.Client;

/**
 * Limits the pending output of a client that does not read (L7).
 *
 * <p>Owned by: executor thread.
 */
public interface OutputBound {
  /** No limit is checked for a client with at most this many pending bytes. */
  long harmlessBytes();

  /**
   * Checks a client above {@link #harmlessBytes}, and closes it if it exceeds its limit.
   *
   * @return true if its remaining commands must wait until it has read
   */
  boolean holdsBack(Client client);
}
