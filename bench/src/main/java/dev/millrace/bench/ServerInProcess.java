package dev.millrace.bench;

import dev.millrace.bench.servers.Contender;
import dev.millrace.bench.servers.PlainClient;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.config.ConfigFileException;
import dev.millrace.engine.config.ConfigLoader;
import dev.millrace.engine.config.Mode;
import dev.millrace.engine.config.ServerArguments;
import dev.millrace.engine.plugin.Plugin;
import dev.millrace.engine.plugin.Plugins;
import dev.millrace.engine.server.Server;
import dev.millrace.process.ServerProcess;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Runs a whole server inside the benchmark's JVM, so that JMH's profilers can see it. Also provides
 * one connected client.
 *
 * <p>Owned by: the benchmark's thread.
 */
final class ServerInProcess {
  private final Path directory = ServerProcess.newDirectory("millrace-bench-");
  private final Server server;
  private final PlainClient client;

  ServerInProcess(String... directives) throws IOException, ConfigFileException {
    this(List.of(), directives);
  }

  ServerInProcess(List<Plugin> used, String... directives) throws IOException, ConfigFileException {
    List<String> arguments = new ArrayList<>(List.of("--dir", directory.toString(), "--save", ""));
    arguments.addAll(Contender.words("--bind 127.0.0.1 --port " + ServerProcess.freePort()));
    arguments.addAll(List.of(directives));
    Plugins plugins = new Plugins(used);
    Config config = new Config(Mode.STANDALONE, plugins::declare);
    new ConfigLoader(config, "Millrace")
        .load(ServerArguments.parse(arguments), InputStream.nullInputStream());
    server = new Server(config, plugins, () -> {}, () -> {});
    server.start();
    client = new PlainClient(server.port());
  }

  int port() {
    return server.port();
  }

  PlainClient client() {
    return client;
  }

  void stop() throws IOException, InterruptedException {
    try {
      client.close();
      server.stop();
    } finally {
      ServerProcess.delete(directory);
    }
  }
}
