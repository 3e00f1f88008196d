package dev.millrace.engine.admin;

import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Server shutdown, as requested by SHUTDOWN. Called on the executor thread. */
public interface Lifecycle {
  /**
   * Shutdown options.
   *
   * @param save whether to save the RDB file; null saves only if save points are configured
   * @param now do not wait for replicas to catch up
   * @param force exit even if a step fails
   */
  record Shutdown(@Nullable Boolean save, boolean now, boolean force) {
    /** No options. */
    public static final Shutdown DEFAULT = new Shutdown(null, false, false);

    /**
     * Combines these options with those of a later SHUTDOWN. If the two disagree on SAVE or NOSAVE,
     * the later one wins.
     */
    public Shutdown and(Shutdown later) {
      return new Shutdown(
          later.save == null ? save : later.save, now || later.now, force || later.force);
    }
  }

  /**
   * Starts a graceful shutdown, or adds options to one in progress. Returns immediately.
   *
   * @param failed called on the executor thread if the shutdown fails or is aborted, and the server
   *     keeps running
   */
  void shutdown(Shutdown options, Consumer<String> failed);

  /** Whether a shutdown is in progress. */
  boolean isShuttingDown();

  /** Aborts a pending shutdown; returns false if there is none. */
  boolean abortShutdown();

  /**
   * Starts the timer that limits how long a forced shutdown may take. When the timer expires, the
   * server exits even if the executor hangs. May be called from any thread.
   */
  default void startForcedExitTimer() {}
}
