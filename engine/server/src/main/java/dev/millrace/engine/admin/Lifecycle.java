package dev.millrace.engine.admin;

import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The end of the server, as SHUTDOWN asks for it. Called on the executor thread. */
public interface Lifecycle {
  /**
   * How to end.
   *
   * @param save whether to save the RDB file; null: when there are save points
   * @param now whether to go without waiting for replicas to catch up
   * @param force whether to go even if something fails
   */
  record Shutdown(@Nullable Boolean save, boolean now, boolean force) {
    /** No options. */
    public static final Shutdown DEFAULT = new Shutdown(null, false, false);

    /** These options, and those of a later request, whose SAVE or NOSAVE wins. */
    public Shutdown and(Shutdown later) {
      return new Shutdown(
          later.save == null ? save : later.save, now || later.now, force || later.force);
    }
  }

  /**
   * Ends the server in order, or adds options to the shutdown under way. Returns at once.
   *
   * @param failed told on the executor thread when the server goes on because something failed or
   *     the shutdown was aborted
   */
  void shutdown(Shutdown how, Consumer<String> failed);

  /** Whether a shutdown is under way. */
  boolean isShuttingDown();

  /** Gives up a shutdown that waits; false when there is none. */
  boolean abortShutdown();

  /** A shutdown with FORCE will follow, unless the executor hangs. Any thread. */
  default void forcing() {}
}
