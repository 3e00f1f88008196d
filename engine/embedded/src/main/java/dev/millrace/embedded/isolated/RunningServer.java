package dev.millrace.embedded.isolated;

import dev.millrace.engine.config.Config;
import dev.millrace.engine.config.ConfigFileException;
import dev.millrace.engine.config.ConfigLoader;
import dev.millrace.engine.config.Mode;
import dev.millrace.engine.config.ServerArguments;
import dev.millrace.engine.keyspace.UserData;
import dev.millrace.engine.plugin.Plugins;
import dev.millrace.engine.server.GracefulShutdown;
import dev.millrace.engine.server.Server;
import dev.millrace.process.ServerProcess;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manages the lifecycle of one embedded server. The public API is in another class loader, so it
 * uses this class only through JDK interfaces: {@link #getAsInt} returns the port, and {@link #run}
 * stops the server.
 *
 * <p>Threads: any.
 */
final class RunningServer implements IntSupplier, Runnable {
  private static final Logger LOG = LoggerFactory.getLogger(RunningServer.class);

  private final Server server;
  private final Runnable stopHidingUserData;
  private final Path directory;
  private final boolean isTemporary;
  private final GracefulShutdown end = new GracefulShutdown();
  private boolean stopped;

  private RunningServer(Path directory, boolean isTemporary, List<String> options)
      throws IOException {
    this.directory = directory;
    this.isTemporary = isTemporary;
    Plugins plugins = Plugins.load();
    Config config = configure(plugins, directory, options);
    server =
        new Server(
            config,
            plugins,
            () -> {
              LOG.error("A server thread has terminated: close this server and start a new one");
              end.reached();
            },
            () -> {
              end.reached();
              Thread.ofPlatform().name("millrace-end").start(this);
            });
    stopHidingUserData = UserData.follow(config.server.hideUserDataFromLog::value);
  }

  /**
   * Starts a server and waits until it has loaded its data.
   *
   * @param isTemporary whether the directory is deleted when the server stops or fails to start
   * @param options as on the command line of {@code millrace server}
   */
  static RunningServer start(Path directory, boolean isTemporary, List<String> options)
      throws IOException {
    RunningServer created;
    try {
      created = new RunningServer(directory, isTemporary, options);
    } catch (IOException | RuntimeException e) {
      if (isTemporary) {
        ServerProcess.delete(directory);
      }
      throw e;
    }
    try {
      created.server.start();
      return created;
    } catch (IOException | RuntimeException | Error e) {
      created.end.reached();
      try {
        created.run();
      } catch (RuntimeException alsoFailed) {
        e.addSuppressed(alsoFailed);
      }
      throw e;
    }
  }

  private static Config configure(Plugins plugins, Path directory, List<String> options) {
    List<String> arguments = new ArrayList<>();
    arguments.addAll(List.of("--port", Integer.toString(ServerProcess.freePort())));
    arguments.addAll(List.of("--dir", directory.toString()));
    arguments.addAll(options);
    Config config = new Config(Mode.STANDALONE, plugins::declare);
    try {
      new ConfigLoader(config, "Millrace")
          .load(ServerArguments.parse(arguments), InputStream.nullInputStream());
    } catch (ConfigFileException e) {
      throw new IllegalArgumentException(e.text(), e);
    }
    return config;
  }

  @Override
  public int getAsInt() {
    return server.port();
  }

  /**
   * Stops the server. Synchronized, so that a call during a SHUTDOWN waits until the files are
   * released.
   */
  @Override
  public synchronized void run() {
    if (stopped) {
      return;
    }
    stopped = true;
    try {
      boolean isSaved = isTemporary || end.prepare(server);
      boolean isCleanStop = server.stop().isClean() || isTemporary;
      stopHidingUserData.run();
      if (isTemporary) {
        ServerProcess.delete(directory);
      }
      if (!isSaved || !isCleanStop) {
        throw new IllegalStateException("the dataset could not be saved: see the server log");
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted before the server had stopped", e);
    }
  }
}
