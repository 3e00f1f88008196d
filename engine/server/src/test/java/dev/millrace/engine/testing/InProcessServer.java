package dev.millrace.engine.testing;

import dev.millrace.engine.config.Config;
import dev.millrace.engine.config.ConfigFileException;
import dev.millrace.engine.config.ConfigLoader;
import dev.millrace.engine.config.Mode;
import dev.millrace.engine.config.ServerArguments;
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
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A Millrace server inside the test's JVM. It starts much faster than a separate process, and
 * off-heap memory leaks are reported at shutdown.
 *
 * <p>Use {@link LiveServer} to kill or pause a server, or to inspect its output or OS process.
 *
 * <p>Owned by: the test's thread.
 */
public final class InProcessServer implements Peer, AutoCloseable {
  /**
   * Makes test servers emulate Redis 7.0, because most tests compare against Debian's redis-server,
   * which has that version. Tests of newer behaviour pass their own {@code --redis-version}.
   */
  static final List<String> AS_DEBIAN_REDIS = List.of("--redis-version", "7.0");

  private final Path directory;
  private final boolean ownsDirectory;
  private final Supplier<Plugins> plugins;
  private final List<String> arguments;
  private final AtomicBoolean died = new AtomicBoolean();
  private final List<RespClient> clients = new ArrayList<>();
  private int port = ServerProcess.freePort();
  private @Nullable Server server;
  private GracefulShutdown end = new GracefulShutdown();

  private InProcessServer(
      @Nullable Path directory, Supplier<Plugins> plugins, String... arguments) {
    this.ownsDirectory = directory == null;
    this.directory = directory == null ? ServerProcess.newDirectory("millrace-") : directory;
    this.plugins = plugins;
    this.arguments = List.of(arguments);
  }

  /** Starts a server in a new temporary directory, which {@link #close} deletes. */
  public static InProcessServer start(String... arguments) {
    return started(new InProcessServer(null, Plugins::load, arguments));
  }

  /** Starts a server in this directory, on a free port, with the plugins on the class path. */
  public static InProcessServer start(Path directory, String... arguments) {
    return started(new InProcessServer(directory, Plugins::load, arguments));
  }

  /** Starts a server with the given plugins. */
  public static InProcessServer start(Path directory, Plugins plugins, String... arguments) {
    return started(new InProcessServer(directory, () -> plugins, arguments));
  }

  private static InProcessServer started(InProcessServer server) {
    try {
      server.restart();
      return server;
    } catch (RuntimeException e) {
      server.close();
      throw e;
    }
  }

  /**
   * Restarts the server with the same directory, port and arguments.
   *
   * @param more additional arguments for this start only
   */
  public void restart(String... more) {
    if (server != null) {
      throw new IllegalStateException("it still runs");
    }
    List<String> all = new ArrayList<>(arguments);
    all.addAll(List.of(more));
    GracefulShutdown ending = new GracefulShutdown();
    end = ending;
    Runnable onFatal =
        () -> {
          died.set(true);
          ending.reached();
        };
    String[] given = all.toArray(String[]::new);
    try {
      Server starting = prepare(directory, port, plugins.get(), onFatal, ending::reached, given);
      try {
        starting.start();
      } catch (IOException | RuntimeException e) {
        starting.stop();
        throw e;
      }
      server = starting;
      port = starting.port();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException(e);
    }
  }

  /** Creates a server with the configuration that {@link #start} uses, but does not start it. */
  public static Server prepare(Path directory, int port, Runnable onFatal, String... arguments)
      throws IOException {
    return prepare(directory, port, Plugins.load(), onFatal, () -> {}, arguments);
  }

  private static Server prepare(
      Path directory,
      int port,
      Plugins plugins,
      Runnable onFatal,
      Runnable exit,
      String... arguments)
      throws IOException {
    List<String> all = new ArrayList<>(List.of("--bind", "127.0.0.1"));
    all.addAll(List.of("--port", Integer.toString(port)));
    all.addAll(List.of("--dir", directory.toString(), "--enable-debug-command", "yes"));
    all.addAll(AS_DEBIAN_REDIS);
    all.addAll(List.of(arguments));
    Config config = new Config(Mode.STANDALONE, plugins::declare);
    try {
      new ConfigLoader(config, "Millrace")
          .load(ServerArguments.parse(all), InputStream.nullInputStream());
    } catch (ConfigFileException e) {
      throw new IllegalArgumentException(e.text(), e);
    }
    return new Server(config, plugins, onFatal, exit);
  }

  /** The server's port on 127.0.0.1, which is stable across restarts. */
  @Override
  public int port() {
    return port;
  }

  /** Where the server keeps its files. */
  public Path directory() {
    return directory;
  }

  /** The AOF directory. */
  public Path logDirectory() {
    return directory.resolve("appendonlydir");
  }

  /** Returns a shared connection, which is opened on first use after each server start. */
  @Override
  public RespClient client() {
    return clients.isEmpty() ? connect() : clients.getFirst();
  }

  /** Opens a new connection, which is closed when the server stops. */
  public RespClient connect() {
    RespClient client = RespClient.connect(port);
    clients.add(client);
    return client;
  }

  /**
   * Stops the server as SIGTERM does. Fails if the server refuses to stop or one of its threads has
   * died.
   */
  public void stop() {
    try {
      if (!end.prepare(Objects.requireNonNull(server, "it does not run"))) {
        throw new IllegalStateException("the server does not stop: see the test's output");
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    end(true);
  }

  private void end(boolean requireCleanStop) {
    Server ending = server;
    server = null;
    clients.forEach(RespClient::close);
    clients.clear();
    if (died.get()) {
      throw new IllegalStateException("a thread of the server died: see the test's output");
    }
    try {
      if (ending != null && !ending.stop().isClean() && requireCleanStop) {
        throw new IllegalStateException("the log could not be brought to disk");
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /**
   * Stops the server without waiting for replicas, and deletes its directory if temporary. Fails if
   * a server thread has died, or if the AOF in a caller-supplied directory could not be flushed.
   */
  @Override
  public void close() {
    end(!ownsDirectory);
    if (ownsDirectory) {
      ServerProcess.delete(directory);
    }
  }
}
