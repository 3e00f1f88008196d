package dev.millrace.embedded;

import dev.millrace.engine.config.Config;
import dev.millrace.engine.config.ConfigFileException;
import dev.millrace.engine.config.ConfigLoader;
import dev.millrace.engine.config.Mode;
import dev.millrace.engine.config.ServerArguments;
import dev.millrace.engine.part.ServerParts;
import dev.millrace.engine.server.OrderlyEnd;
import dev.millrace.engine.server.Server;
import dev.millrace.process.ServerProcess;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A Millrace server in this process, on a free port of this machine. Any Redis client speaks with
 * it.
 *
 * <pre>{@code
 * try (Millrace server = Millrace.start()) {
 *   Jedis client = new Jedis(server.host(), server.port());
 * }
 * }</pre>
 *
 * <p>Any thread may use it.
 */
public final class Millrace implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Millrace.class);
  private static final String HOST = "127.0.0.1";

  private final Server server;
  private final Path directory;
  private final boolean isTemporary;
  private final AtomicBoolean closed = new AtomicBoolean();
  private final OrderlyEnd end = new OrderlyEnd();

  private Millrace(Setup setup) throws IOException {
    isTemporary = setup.directory == null;
    directory = setup.directory == null ? Files.createTempDirectory("millrace-") : setup.directory;
    List<String> arguments =
        new ArrayList<>(
            List.of("--bind", HOST, "--port", Integer.toString(ServerProcess.freePort()), "--dir"));
    arguments.add(directory.toString());
    if (isTemporary) {
      // Nobody starts from it again.
      arguments.addAll(List.of("--appendonly", "no", "--save", ""));
    }
    arguments.addAll(setup.directives);
    ServerParts parts = ServerParts.found();
    Config config = new Config(Mode.STANDALONE, parts::declare);
    try {
      new ConfigLoader(config, "Millrace")
          .load(ServerArguments.parse(arguments), InputStream.nullInputStream());
    } catch (ConfigFileException e) {
      throw new IllegalArgumentException(e.text(), e);
    }
    server =
        new Server(
            config,
            parts,
            () -> {
              LOG.error("A server thread has terminated: close this server and start a new one");
              end.reached();
            },
            () -> {
              end.reached();
              Thread.ofPlatform().name("millrace-end").start(this::close);
            });
  }

  /** Starts a server that keeps nothing: its files are temporary, and go with it. */
  public static Millrace start() {
    return new Setup(null, List.of()).start();
  }

  /** A server whose data stay in this directory, and are there when one is started in it again. */
  public static Setup in(Path directory) {
    return new Setup(directory, List.of());
  }

  /** A server with a directive of {@code redis.conf}, as {@code with("maxmemory", "100mb")}. */
  public static Setup with(String directive, String... values) {
    return new Setup(null, List.of()).with(directive, values);
  }

  /** A server that is not started yet. Immutable. */
  public static final class Setup {
    private final @Nullable Path directory;
    private final List<String> directives;

    private Setup(@Nullable Path directory, List<String> directives) {
      this.directory = directory;
      this.directives = directives;
    }

    /** The same with one directive more. */
    public Setup with(String directive, String... values) {
      List<String> more = new ArrayList<>(directives);
      more.add("--" + directive);
      more.addAll(List.of(values));
      return new Setup(directory, List.copyOf(more));
    }

    /**
     * Starts it, and returns when it has loaded its data.
     *
     * @throws IllegalStateException when this JVM lacks flags, which the message has
     * @throws IllegalArgumentException when a directive is not understood
     * @throws UncheckedIOException when the server cannot listen, or use its files
     */
    public Millrace start() {
      RequiredFlags.check();
      try {
        Millrace started = new Millrace(this);
        boolean runs = false;
        try {
          started.server.start();
          runs = true;
          return started;
        } finally {
          if (!runs) {
            started.end.reached();
            started.close();
          }
        }
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }

  /** The address that clients connect to. */
  public String host() {
    return HOST;
  }

  /** The port that clients connect to. */
  public int port() {
    return server.port();
  }

  /** Both, as clients like to have them: {@code redis://127.0.0.1:6379}. */
  public URI uri() {
    return URI.create("redis://" + HOST + ":" + port());
  }

  /** Where its files are. */
  public Path directory() {
    return directory;
  }

  /**
   * Ends it in order. What it was told to keep is on the disk then.
   *
   * @throws IllegalStateException when it could not be saved; the server has ended nevertheless
   */
  @Override
  public void close() {
    if (closed.getAndSet(true)) {
      return;
    }
    try {
      boolean isSaved = isTemporary || end.prepare(server);
      boolean isKept = server.stop() || isTemporary;
      if (isTemporary) {
        ServerProcess.delete(directory);
      }
      if (!isSaved || !isKept) {
        throw new IllegalStateException("the dataset could not be saved: see the server log");
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
