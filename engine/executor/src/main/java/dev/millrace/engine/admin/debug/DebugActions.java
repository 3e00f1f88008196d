package dev.millrace.engine.admin.debug;

import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Server-level operations used by DEBUG. Called on the executor thread. */
public interface DebugActions {
  /**
   * Saves and reloads the dataset.
   *
   * @param save whether to save first; otherwise the existing RDB file is loaded
   * @param flush whether to delete the current data before loading
   * @param merge whether function libraries in the file replace existing ones
   * @param ended called on the executor thread with the error, or null on success
   */
  void reload(boolean save, boolean flush, boolean merge, Consumer<@Nullable String> ended);

  /** Reloads the dataset from the AOF; {@code ended} is called as for {@link #reload}. */
  void loadAof(Consumer<@Nullable String> ended);

  /** Signals that keys were created without being written to the replication stream. */
  void populated();

  /** Generates a new replication ID, which starts a new history. */
  void changeReplicationId();

  /** Pauses or resumes periodic tasks: expiry, idle client timeouts and scheduled saves. */
  void cron(boolean on);

  /** Sets whether scripts may run the introspection commands that are normally denied to them. */
  void unrestrictedScripts(boolean on);

  /** Enables or disables active (background) expiry. */
  void activeExpiry(boolean on);
}
