package dev.millrace.engine.following.connection;

import java.io.IOException;

/**
 * Verifies that the server at the master's address is the intended master. Addresses are reused,
 * and a sync with the wrong server would replace the dataset. The check runs on every connection,
 * after authentication and before any rollback or PSYNC.
 *
 * <p>Runs on: the master link thread, so it may block on replies.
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

  /**
   * Whether the local keys belong to another master, as on a cluster node that moves to another
   * shard. They are then not saved before a full sync. Called on the executor thread.
   */
  default boolean areKeysOfAnotherMaster() {
    return false;
  }
}
