package dev.millrace.engine.process;

import dev.millrace.backlog.Environment;
import dev.millrace.engine.admin.Lifecycle;
import dev.millrace.engine.config.ServerSettings;
import dev.millrace.engine.config.ShutdownMode;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What SIGTERM and SIGINT do to a running server: they ask for the end as SHUTDOWN does, by {@code
 * shutdown-on-sigterm} and {@code shutdown-on-sigint}. So SHUTDOWN ABORT can take it back, and a
 * server whose dataset cannot be saved goes on. Who insists by a second SIGINT has it end at once.
 *
 * <p>Threads: the JVM's, one for each signal that arrives.
 */
public final class StopSignals {
  private static final Logger LOG = LoggerFactory.getLogger(StopSignals.class);
  private static final Duration LOG_PATIENCE = Duration.ofMillis(500);

  /** Hands a cluster master's slots to a replica, and waits for the outcome. */
  @FunctionalInterface
  public interface Failover {
    /** Does nothing on any other server. */
    void run() throws InterruptedException;
  }

  private final Environment environment;
  private final ServerSettings settings;
  private final Failover failover;
  private final Lifecycle lifecycle;
  private final Consumer<Runnable> executor;
  private final Consumer<Boolean> ending;

  /** From a signal until what it asked for has failed or was taken back. */
  private final AtomicBoolean asked = new AtomicBoolean();

  /**
   * For the server of these.
   *
   * @param executor runs something on the executor's thread, even during a slow script
   * @param ending tells the next server whether it may wait for our directories; does file I/O
   */
  public StopSignals(
      Environment environment,
      ServerSettings settings,
      Lifecycle lifecycle,
      Consumer<Runnable> executor,
      Consumer<Boolean> ending,
      Failover failover) {
    this.environment = environment;
    this.failover = failover;
    this.settings = settings;
    this.lifecycle = lifecycle;
    this.executor = executor;
    this.ending = ending;
  }

  /**
   * A closed terminal ends no server, as little as an alarm that somebody has set: Redis ignores
   * both. The other signals are the JVM's (SIGQUIT has it print its threads), or end the process as
   * they end Redis.
   */
  static void ignoreOthers() {
    ProcessSignal.ignore("HUP");
    ProcessSignal.ignore("ALRM");
  }

  /** From now on the signals are heeded so; until then they end the process. */
  public void heed() {
    ProcessSignal.heed("TERM", () -> end("SIGTERM", settings.shutdownOnSigterm.value()));
    ProcessSignal.heed(
        "INT",
        () -> {
          if (asked.get()) {
            lifecycle.forcing();
            announce("You insist... exiting now.");

            System.exit(1);
          }
          end("SIGINT", settings.shutdownOnSigint.value());
        });
  }

  /** What a signal asks for. */
  public void end(String signal, Set<ShutdownMode> modes) {
    asked.set(true);
    announce("Received " + signal + " scheduling shutdown...");

    if (modes.contains(ShutdownMode.FAILOVER)) {
      try {
        failover.run();
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }
    end(modes, () -> asked.set(false));
  }

  /** Waits only briefly for the server log, which may be on a disk that hangs. */
  private void announce(String message) {
    Thread logging = environment.newThread("signal-log", () -> LOG.warn("{}", message));
    logging.start();
    try {
      environment.join(logging, LOG_PATIENCE.toNanos());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /**
   * Requests a shutdown. As in Redis, a signal does not change the options of one that is under
   * way.
   *
   * @param goesOn told on the executor's thread when it does not end, after all
   */
  public void end(Set<ShutdownMode> modes, Runnable goesOn) {
    Boolean save = modes.contains(ShutdownMode.SAVE) ? Boolean.TRUE : null;
    Lifecycle.Shutdown how =
        new Lifecycle.Shutdown(
            modes.contains(ShutdownMode.NOSAVE) ? Boolean.FALSE : save,
            modes.contains(ShutdownMode.NOW),
            modes.contains(ShutdownMode.FORCE));
    if (how.force()) {
      lifecycle.forcing();
    }
    ending.accept(true);
    executor.accept(() ->
        lifecycle.shutdown(
            lifecycle.isShuttingDown() ? Lifecycle.Shutdown.DEFAULT : how,
            reason -> {
              goesOn.run();
              // The executor must not wait for a file.
              environment.newThread("goes-on", () -> ending.accept(false)).start();
            }));
  }
}
