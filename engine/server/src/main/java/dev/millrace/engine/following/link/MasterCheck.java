package dev.millrace.engine.following.link;

import java.io.IOException;

/**
 * Verifies that the server at the master's address is the intended one. Addresses are reused, and a
 * sync with another server would replace the dataset. It runs on every connection, after
 * authentication and before anything is rolled back or requested.
 *
 * <p>Runs on: the link's thread, which may wait for replies.
 */
@FunctionalInterface
public interface MasterCheck {
  /** Accepts any server. */
  MasterCheck NONE = _ -> {};

  /**
   * Returns normally if the link may sync with this server.
   *
   * @throws IOException with the reason otherwise; the link logs it and reconnects later
   */
  void verify(MasterConnection master) throws IOException;
}
