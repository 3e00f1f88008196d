package dev.millrace.engine.server;

import dev.millrace.aof.files.FileErrors;
import dev.millrace.aof.integrity.LogDamagedException;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.config.ConfigFileException;
import dev.millrace.engine.config.ConfigLoader;
import dev.millrace.engine.config.RedisVersion;
import dev.millrace.engine.config.Release;
import dev.millrace.engine.config.ServerArguments;
import dev.millrace.engine.following.link.CurrentLink;
import dev.millrace.engine.net.Machine;
import dev.millrace.engine.plugin.Plugins;
import dev.millrace.engine.process.DnsCache;
import dev.millrace.engine.process.OwnProcess;
import dev.millrace.engine.process.ProcessList;
import dev.millrace.engine.warmup.WarmUp;
import java.io.IOException;
import java.nio.file.InvalidPathException;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** {@code millrace server}: reads the configuration, serves clients, and shuts down gracefully. */
public final class MillraceServer {

  private static final Logger LOG = initLogger();
  private static final String USAGE =
      """
      Usage: ./millrace server [/path/to/redis.conf] [options] [-]
             ./millrace server - (read config from stdin)
             ./millrace sentinel /path/to/sentinel.conf (or server … --sentinel)
             ./millrace voter --consensus-voters host:port … (or server … --voter)
             ./millrace server -v or --version
             ./millrace server -h or --help

      Options are redis.conf directives:
             ./millrace server (run the server with default conf)
             ./millrace server /etc/redis/6379.conf
             ./millrace server --port 7777
             ./millrace server --port 7777 --dir /var/lib/millrace --appendfsync always
      """;

  private MillraceServer() {}

  // Sets the properties before creating the first logger, which configures logging.
  private static Logger initLogger() {
    System.setProperty(OwnProcess.OWN_PROCESS, "true");
    DnsCache.applyFlags();
    return LoggerFactory.getLogger(MillraceServer.class);
  }

  /** Runs the server until it is shut down. */
  public static void main(String[] arguments) throws InterruptedException {
    OwnProcess.watchThreads();
    int status = run(List.of(arguments));
    if (status != 0) {
      System.exit(status);
    }
  }

  private static int run(List<String> arguments) throws InterruptedException {
    ServerArguments parsed = ServerArguments.ofThisProcess(arguments);
    Plugins plugins = Plugins.load(parsed.mode());
    Config config = new Config(parsed.mode(), plugins::declare);
    ProcessList.hideSecrets(name -> ProcessList.isSecret(config, name));
    try {
      switch (parsed.action()) {
        case VERSION -> {
          System.out.println(
              Release.PRODUCT + " (Redis " + RedisVersion.DEFAULT.text() + " protocol)");
          return 0;
        }
        case HELP -> {
          System.out.print(USAGE);
          return 0;
        }
        case RUN -> new ConfigLoader(config, Release.PRODUCT).load(parsed, System.in);
      }
    } catch (ConfigFileException e) {
      System.err.print(e.text());
      return 1;
    }
    return serve(config, plugins);
  }

  private static int serve(Config config, Plugins plugins) throws InterruptedException {

    Server server;

    try {
      OwnProcess process = OwnProcess.begin(config);
      server =
          new Server(
              Machine.SYSTEM,
              config,
              plugins,
              process.supervision(),
              () -> Runtime.getRuntime().halt(1),
              () -> new Thread(() -> System.exit(0), "exit").start());
      CurrentLink link = server.link();
      process.showRole(() -> config.replication.replicaof.value().isSet());
      Runtime.getRuntime()
          .addShutdownHook(new Thread(new ShutdownHook(server, process), "shutdown"));
      server.stopSignals().install();
      WarmUp warmUp = new WarmUp(server.warmUpHost());
      server.onRoleChange(warmUp::roleChanged);
      warmUp.begin();
      server.start();
      warmUp.loaded();
      process.ready(link.isSet(), link::isConnected);
    } catch (LogDamagedException e) {
      System.err.println(
          "*** The AOF is corrupt (damaged or missing file): not starting, nothing changed ***");
      System.err.println(e.getMessage());
      return 1;
    } catch (IOException | InvalidPathException e) {
      LOG.error("cannot start: {}", FileErrors.of(e));
      LOG.debug("stack trace of the preceding error", e);
      return 1;
    }
    server.awaitEnd();
    return 0;
  }

  /** The shutdown hook, which stops the server whatever caused the exit. */
  private record ShutdownHook(Server server, OwnProcess process) implements Runnable {
    @Override
    public void run() {
      try {
        process.stopping();
        Exit exit = server.stop();
        process.stopped();
        if (!exit.isClean()) {
          LOG.error("{}", exit.cause());
          Runtime.getRuntime().halt(exit.status());
        }
      } catch (IOException e) {
        LOG.error("cannot close the AOF cleanly: {}", FileErrors.of(e), e);
        Runtime.getRuntime().halt(1);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }
  }
}
