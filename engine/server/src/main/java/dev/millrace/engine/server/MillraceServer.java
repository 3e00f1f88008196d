package dev.millrace.engine.server;

import dev.millrace.aof.FileTrouble;
import dev.millrace.aof.LogDamagedException;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.config.ConfigFileException;
import dev.millrace.engine.config.ConfigLoader;
import dev.millrace.engine.config.ServerArguments;
import dev.millrace.engine.config.SystemMemory;
import dev.millrace.engine.net.NetworkPreparation;
import dev.millrace.engine.part.ServerParts;
import java.io.IOException;
import java.nio.file.InvalidPathException;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** {@code millrace server}: reads the configuration, serves, and stops in order when told to. */
public final class MillraceServer {
  /** The system property that says that the process is Millrace's own, and with it the log. */
  public static final String OWN_PROCESS = "millrace.process";

  /** The one that says that nobody is to be told but of what fails. */
  public static final String QUIET = "millrace.quiet";

  private static final Logger LOG = ownLog();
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

  // Must be known before anybody writes to the log.
  private static Logger ownLog() {
    System.setProperty(OWN_PROCESS, "true");
    return LoggerFactory.getLogger(MillraceServer.class);
  }

  /** Runs the server until it is told to stop. */
  public static void main(String[] arguments) throws InterruptedException {
    Thread.setDefaultUncaughtExceptionHandler(
        new LostThread(() -> Runtime.getRuntime().halt(LostThread.EXIT_STATUS)));
    int status = run(List.of(arguments));
    if (status != 0) {
      System.exit(status);
    }
  }

  private static int run(List<String> arguments) throws InterruptedException {
    ServerArguments parsed = ServerArguments.ofThisProcess(arguments);
    ServerParts parts = ServerParts.found(parsed.mode());
    Config config = new Config(parsed.mode(), parts::declare);
    try {
      switch (parsed.action()) {
        case VERSION -> {
          System.out.println(Release.PRODUCT + " (Redis " + Release.REDIS + " protocol)");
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
    return serve(config, parts);
  }

  private static int serve(Config config, ServerParts parts) throws InterruptedException {
    NetworkPreparation.begin(NetworkDirectives.transport(config.network));
    StopSignals.ignoreOthers();
    Server server;
    AtomicBoolean started = new AtomicBoolean();
    try {
      ServerLogSettings.apply(config);
      Banner.log(config);
      config.remarks().forEach(LOG::info);
      warnOfLimit(config);
      Supervision supervision =
          Supervision.begin(config.server.supervised.value(), System.getenv());
      server =
          new Server(
              config,
              parts,
              supervision,
              () -> Runtime.getRuntime().halt(1),
              () -> new Thread(() -> System.exit(0), "exit").start());
      ServerLogSettings.role(config.mode(), server.link::isSet);
      Runtime.getRuntime().addShutdownHook(new Thread(new Stopping(server, started), "shutdown"));
      server.stopSignals().heed();
      server.start();
      started.set(true);
      PidFile.write(config);
      supervision.ready(server.link.isSet(), server.link::isConnected);
      if (config.server.daemonize.value()) {
        LOG.warn(
            "daemonize has no effect: whoever starts the server may send it to the background");
      }
    } catch (LogDamagedException e) {
      System.err.println("*** The log is damaged: nothing was changed, nothing is served ***");
      System.err.println(e.getMessage());
      return 1;
    } catch (IOException | InvalidPathException e) {
      LOG.error("cannot start: {}", FileTrouble.of(e));
      LOG.debug("where that was found", e);
      return 1;
    }
    server.awaitEnd();
    return 0;
  }

  /** The system ends a process that grows beyond its group's limit, without a word. */
  private static void warnOfLimit(Config config) {
    long limit = SystemMemory.HERE.groupBytes();
    if (limit != Long.MAX_VALUE
        && config.mode().keepsData()
        && config.memory.maxmemory.value() == 0) {
      LOG.warn(
          "maxmemory is not set, and this container or service is killed at {} MB: set maxmemory,"
              + " for instance to 60%",
          limit >> 20);
    }
  }

  /** Stops the server when the process ends, whoever has it end. */
  private record Stopping(Server server, AtomicBoolean started) implements Runnable {
    @Override
    public void run() {
      try {
        server.supervision.ending();
        server.stop();
        if (started.get()) {
          PidFile.delete(server.config);
          LOG.info("Millrace is now ready to exit, bye bye...");
        }
      } catch (IOException e) {
        LOG.error("the log could not be closed in order: {}", FileTrouble.of(e), e);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }
  }
}
