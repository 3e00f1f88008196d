package dev.millrace.engine.process;

import dev.millrace.engine.admin.Lifecycle;
import dev.millrace.engine.config.ServerSettings;
import dev.millrace.engine.config.ShutdownMode;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handles SIGTERM and SIGINT like SHUTDOWN, with the options of {@code shutdown-on-sigterm} and
 * {@code shutdown-on-sigint}. SHUTDOWN ABORT can therefore cancel the shutdown, and a server that
 * cannot save its dataset keeps running. A second SIGINT exits immediately.
 *
 * <p>Threads: one JVM thread per signal.
 */
public final class StopSignals {
  private static final Logger LOG = LoggerFactory.getLogger(StopSignals.class);

  /** Hands a cluster master's slots to a replica, and waits for the outcome. */
  @FunctionalInterface
  public interface Failover {
    /** Runs the failover. Has an effect only on a cluster master. */
    void run() throws InterruptedException;
  }

  private final ServerSettings settings;
  private final Failover failover;
  private final Lifecycle lifecycle;
  private final Consumer<Runnable> executor;
  private final Consumer<Boolean> setShuttingDown;

  /** True from a signal until its shutdown fails or is aborted. */
  private final AtomicBoolean shutdownRequested = new AtomicBoolean();

  /**
   * Creates the signal handlers.
   *
   * @param executor runs a task on the executor thread, even during a slow script
   * @param setShuttingDown records in the AOF lock files whether this server is stopping. A new
   *     server then knows to wait for the locks.
   */
  public StopSignals(
      ServerSettings settings,
      Lifecycle lifecycle,
      Consumer<Runnable> executor,
      Consumer<Boolean> setShuttingDown,
      Failover failover) {
    this.failover = failover;
    this.settings = settings;
    this.lifecycle = lifecycle;
    this.executor = executor;
    this.setShuttingDown = setShuttingDown;
  }

  /**
   * Ignores SIGHUP and SIGALRM, as Redis does. Other signals are handled by the JVM (SIGQUIT prints
   * a thread dump) or terminate the process, as in Redis.
   */
  static void ignoreOthers() {
    ProcessSignal.ignore("HUP");
    ProcessSignal.ignore("ALRM");
  }

  /** Installs the handlers. Until then the signals terminate the process. */
  public void install() {
    ProcessSignal.register("TERM", () -> end("SIGTERM", settings.shutdownOnSigterm.value()));
    ProcessSignal.register(
        "INT",
        () -> {
          if (shutdownRequested.get()) {
            lifecycle.startForcedExitTimer();
            LOG.warn("You insist... exiting now.");

            System.exit(1);
          }
          end("SIGINT", settings.shutdownOnSigint.value());
        });
  }

  /** Handles a stop signal: logs it, fails over if configured, and requests a shutdown. */
  public void end(String signal, Set<ShutdownMode> modes) {
    shutdownRequested.set(true);
    LOG.warn("Received {} scheduling shutdown...", signal);

    if (modes.contains(ShutdownMode.FAILOVER)) {
      try {
        failover.run();
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }
    end(modes, () -> shutdownRequested.set(false));
  }

  /**
   * Requests a shutdown. As in Redis, a signal does not change the options of a shutdown in
   * progress.
   *
   * @param onAborted called on the executor thread if the shutdown fails or is aborted
   */
  public void end(Set<ShutdownMode> modes, Runnable onAborted) {
    Boolean save = modes.contains(ShutdownMode.SAVE) ? Boolean.TRUE : null;
    Lifecycle.Shutdown options =
        new Lifecycle.Shutdown(
            modes.contains(ShutdownMode.NOSAVE) ? Boolean.FALSE : save,
            modes.contains(ShutdownMode.NOW),
            modes.contains(ShutdownMode.FORCE));
    if (options.force()) {
      lifecycle.startForcedExitTimer();
    }
    setShuttingDown.accept(true);
    executor.accept(() ->
        lifecycle.shutdown(
            lifecycle.isShuttingDown() ? Lifecycle.Shutdown.DEFAULT : options,
            reason -> {
              onAborted.run();
              setShuttingDown.accept(false);
            }));
  }
}
