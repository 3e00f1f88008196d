package dev.millrace.engine.process;

import dev.millrace.engine.config.Config;
import dev.millrace.engine.config.MemoryAdvice;
import dev.millrace.engine.config.SystemMemory;
import java.io.IOException;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The entry point of this package: operating system and service manager integration for a server
 * that runs as its own process.
 *
 * <p>Threads: the main thread and the shutdown hook's thread.
 */
public final class OwnProcess {
  /**
   * The system property that marks a standalone Millrace process, which controls its own logging.
   */
  public static final String OWN_PROCESS = "millrace.process";

  /** The system property that limits the server log to errors. */
  public static final String QUIET = "millrace.quiet";

  private static final Logger LOG = LoggerFactory.getLogger(OwnProcess.class);

  private final Config config;
  private final Supervision supervision;
  private volatile boolean ready;

  private OwnProcess(Config config, Supervision supervision) {
    this.config = config;
    this.supervision = supervision;
  }

  /** Logs every error that ends a thread, and ends the process when the Java heap is exhausted. */
  public static void watchThreads() {
    Thread.setDefaultUncaughtExceptionHandler(
        new UncaughtErrors(() -> Runtime.getRuntime().halt(UncaughtErrors.EXIT_STATUS)));
  }

  /**
   * Opens the server log, writes its first lines, and notifies the service manager of the startup.
   *
   * @throws IOException if {@code logfile} cannot be written
   */
  public static OwnProcess begin(Config config) throws IOException {
    StopSignals.ignoreOthers();
    ServerLogSettings.apply(config);
    Banner.log(config);
    config.notices().forEach(LOG::info);
    config.warnings().forEach(LOG::warn);
    warnOfLimit(config);
    return new OwnProcess(
        config, Supervision.begin(config.server.supervised.value(), System.getenv()));
  }

  /** Warns in advance, because an OOM kill leaves nothing in the server log. */
  private static void warnOfLimit(Config config) {
    long limit = SystemMemory.CURRENT.cgroupLimitBytes();
    if (limit != Long.MAX_VALUE && config.mode().hasDataset()) {
      MemoryAdvice.warning(config.memory.maxmemory.value(), limit).ifPresent(LOG::warn);
    }
  }

  /** Creates a daemon thread whose log output is suppressed, as is that of its child threads. */
  public static Thread silentThread(String name, Runnable task) {
    return Thread.ofPlatform().daemon().group(SilentThreads.GROUP).name(name).unstarted(task);
  }

  public Supervision supervision() {
    return supervision;
  }

  /** Adds the replication role to each later line of the server log. */
  public void showRole(BooleanSupplier isReplica) {
    ServerLogSettings.role(config.mode(), isReplica);
  }

  /**
   * Called when the port is open and the dataset is loaded.
   *
   * @param isLinked whether this server, if it is a replica, has synced with its master. Another
   *     thread polls this supplier.
   */
  public void ready(boolean isReplica, BooleanSupplier isLinked) {
    ready = true;
    PidFile.write(config);
    supervision.ready(isReplica, isLinked);
    if (config.server.daemonize.value()) {
      LOG.warn(
          "daemonize has no effect: use a service manager or the shell to run the server"
              + " in the background");
    }
  }

  /** Notifies the service manager that the server is about to stop. */
  public void stopping() {
    supervision.stopping();
  }

  /** Deletes the PID file and logs the exit, after the server has stopped. */
  public void stopped() throws IOException {
    if (ready) {
      PidFile.delete(config);
      LOG.info("Millrace is now ready to exit, bye bye...");
    }
  }
}
