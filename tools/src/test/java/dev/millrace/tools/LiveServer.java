package dev.millrace.tools;

import dev.millrace.engine.config.Config;
import dev.millrace.engine.config.ConfigLoader;
import dev.millrace.engine.config.Mode;
import dev.millrace.engine.config.ServerArguments;
import dev.millrace.engine.plugin.Plugins;
import dev.millrace.engine.server.Server;
import dev.millrace.process.ServerProcess;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import redis.clients.jedis.Jedis;

/** An in-process server with small AOF segments, and a client connected to it. */
public final class LiveServer implements AutoCloseable {
  private static final int TIMEOUT_MILLIS = 30_000;

  private final Server server;
  private final Jedis client;

  /** Starts a server with additional command-line arguments. */
  public LiveServer(Path directory, String... more) throws Exception {
    Plugins plugins = Plugins.load();
    Config config = new Config(Mode.STANDALONE, plugins::declare);
    List<String> arguments =
        new ArrayList<>(
            List.of(
                "--port",
                Integer.toString(ServerProcess.freePort()),
                "--bind",
                "127.0.0.1",
                "--dir",
                directory.toString(),
                "--save",
                "",
                "--appendonly",
                "yes",
                "--aof-segment-size",
                "1mb"));
    arguments.addAll(List.of(more));
    new ConfigLoader(config, "test")
        .load(ServerArguments.parse(arguments), InputStream.nullInputStream());
    server = new Server(config, plugins, () -> {}, () -> {});
    server.start();
    client = connect();
  }

  /**
   * Opens another connection. Uses a long timeout, because a busy machine can exceed the Jedis
   * default of 2 s.
   */
  public Jedis connect() {
    return new Jedis("127.0.0.1", server.port(), TIMEOUT_MILLIS);
  }

  /** The listening port on 127.0.0.1. */
  public int port() {
    return server.port();
  }

  /** The shared client connection. */
  public Jedis client() {
    return client;
  }

  @Override
  public void close() throws IOException {
    client.close();
    try {
      server.stop();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted", e);
    }
  }
}
