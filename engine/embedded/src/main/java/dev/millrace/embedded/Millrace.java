package dev.millrace.embedded;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A Millrace server in this process, on a free port of the loopback interface. Any Redis client can
 * connect to it.
 *
 * <pre>{@code
 * try (Millrace server = Millrace.start()) {
 *   Jedis client = new Jedis(server.host(), server.port());
 * }
 * }</pre>
 *
 * <p>It is thread-safe.
 */
public final class Millrace implements AutoCloseable {
  private static final String HOST = "127.0.0.1";

  private final ServerClassLoader loader;
  private final Path directory;
  private final IntSupplier port;
  private final Runnable stop;

  private Millrace(Setup setup) throws IOException {
    loader = ServerClassLoader.shared();
    directory = setup.directory == null ? Files.createTempDirectory("millrace-") : setup.directory;
    Files.createDirectories(directory);
    Object server = loader.call(() -> startServer(setup));
    port = (IntSupplier) server;
    stop = (Runnable) server;
  }

  private Object startServer(Setup setup) {
    try {
      Method start =
          loader
              .loadClass(ServerClassLoader.ISOLATED + "RunningServer")
              .getDeclaredMethod("start", Path.class, boolean.class, List.class);
      start.setAccessible(true);
      return start.invoke(null, directory, setup.directory == null, setup.options());
    } catch (InvocationTargetException e) {
      switch (e.getCause()) {
        case IOException cause -> throw new UncheckedIOException(cause);
        case RuntimeException cause -> throw cause;
        case Error cause -> throw cause;
        case null, default -> throw new IllegalStateException(e);
      }
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("the millrace-embedded artifact is incomplete", e);
    }
  }

  /** Starts a server in a temporary directory, which is deleted when the server is closed. */
  public static Millrace start() {
    return new Setup(null, List.of()).start();
  }

  /**
   * Configures a server that persists its data in this directory, which is created if it is
   * missing.
   */
  public static Setup in(Path directory) {
    return new Setup(directory, List.of());
  }

  /**
   * Configures a server with a {@code redis.conf} directive, such as {@code with("maxmemory",
   * "100mb")}.
   */
  public static Setup with(String directive, String... values) {
    return new Setup(null, List.of()).with(directive, values);
  }

  /** The configuration of a server that is not started yet. Immutable. */
  public static final class Setup {
    private final @Nullable Path directory;
    private final List<String> directives;

    private Setup(@Nullable Path directory, List<String> directives) {
      this.directory = directory;
      this.directives = directives;
    }

    /** Returns a copy of this configuration with one more directive. */
    public Setup with(String directive, String... values) {
      List<String> more = new ArrayList<>(directives);
      more.add("--" + directive);
      more.addAll(List.of(values));
      return new Setup(directory, List.copyOf(more));
    }

    /**
     * Starts the server, and returns when it has loaded its data.
     *
     * @throws IllegalStateException when this is not Linux, or this JVM lacks flags; the message
     *     lists them
     * @throws IllegalArgumentException when a directive or its value is invalid
     * @throws UncheckedIOException when the server cannot listen or cannot use its files
     */
    public Millrace start() {
      String system = System.getProperty("os.name");
      if (!"Linux".equals(system)) {
        throw new IllegalStateException(
            "Millrace needs Linux, and this is "
                + system
                + ". Run this program in a Linux container or virtual machine, or in WSL 2 on Windows.");
      }
      RequiredFlags.check();
      try {
        return new Millrace(this);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }

    private List<String> options() {
      List<String> options = new ArrayList<>(List.of("--bind", HOST));
      if (directory == null) {
        // Turn persistence off for a temporary server. Keep the AOF only if the change stream is
        // enabled, because that stream is read from the AOF.
        boolean needsAof = directives.stream().anyMatch("--change-stream-key"::equalsIgnoreCase);
        options.addAll(List.of("--appendonly", needsAof ? "yes" : "no", "--save", ""));
      }
      options.addAll(directives);
      return options;
    }
  }

  /** The address that clients connect to. */
  public String host() {
    return HOST;
  }

  /** The port that clients connect to. */
  public int port() {
    return port.getAsInt();
  }

  /** Host and port as a URI, without a password: {@code redis://127.0.0.1:6379}. */
  public URI uri() {
    return URI.create("redis://" + HOST + ":" + port());
  }

  /** The server's working directory. */
  public Path directory() {
    return directory;
  }

  /**
   * Shuts the server down as SIGTERM would, and returns when its data is on disk. It waits for that
   * even if the calling thread is interrupted.
   *
   * @throws IllegalStateException when the data could not be saved; the server is stopped anyway
   */
  @Override
  public void close() {
    loader.call(() -> {
      stop.run();
      return this;
    });
  }
}
