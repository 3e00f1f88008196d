package dev.millrace.engine.sentinel;

import dev.millrace.backlog.Environment;
import dev.millrace.engine.admin.BackgroundThread;
import dev.millrace.engine.admin.OffExecutor;
import dev.millrace.engine.config.ChoiceDirective;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.config.ConfigException;
import dev.millrace.engine.config.ConfigRewriter;
import dev.millrace.engine.config.ServerSettings.LogLevel;
import dev.millrace.engine.net.Machine;
import dev.millrace.engine.plugin.PluginContext;
import dev.millrace.engine.pubsub.Frame;
import dev.millrace.engine.sentinel.watch.Connection;
import dev.millrace.engine.sentinel.watch.RecentEvents;
import dev.millrace.engine.sentinel.watch.World;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The production {@link World}: system clock, sockets, the config file and user scripts.
 *
 * <p>Owned by: the server's executor thread, which is the Sentinel's thread.
 */
final class SystemWorld implements World {
  private static final Logger LOG = LoggerFactory.getLogger("dev.millrace.sentinel");

  /** The exit status after SENTINEL SIMULATE-FAILURE. */
  private static final int CRASHED = 99;

  private final Hosts hosts;
  private final Environment environment;
  private final SplittableRandom random;
  private final Frame channel = new Frame();
  private final Frame message = new Frame();
  private final Programs programs = new Programs();
  private final RecentEvents recentEvents = new RecentEvents();
  private @Nullable PluginContext context;
  private @Nullable Path file;
  private @Nullable OffExecutor files;

  SystemWorld(Machine machine) {
    hosts = new Hosts(machine);
    environment = machine.environment();
    random = environment.newRandom();
  }

  /** Sets the scripts' working directory, against which their paths are resolved. */
  void workingDirectory(Path directory) {
    programs.workingDirectory(directory);
  }

  /** Completes the wiring once the server exists; {@code path} is its config file. */
  void attach(PluginContext server, Path path) {
    context = server;
    hosts.attach(server.executor());
    programs.attach(server.executor());
    file = path;
    files = new BackgroundThread(server.jobs(), server.executor());
  }

  private PluginContext server() {
    return Objects.requireNonNull(context);
  }

  @Override
  public long now() {
    return environment.currentTimeMillis();
  }

  @Override
  public long monotonicMillis() {
    return TimeUnit.NANOSECONDS.toMillis(environment.nanoTime());
  }

  @Override
  public int random(int bound) {
    return random.nextInt(bound);
  }

  @Override
  public int port() {
    Config config = server().config();
    boolean secure = config.tls.replication.value() && config.tls.port.value() != 0;
    return secure ? config.tls.port.intValue() : config.network.port.intValue();
  }

  @Override
  public Connection connect(String ip, int port, Connection.Listener listener) {
    return new ServerConnection(
            server().machine(),
            new InetSocketAddress(ip, port),
            server().config().network.bindSourceAddr.value(),
            server().toServers(),
            server().executor(),
            listener)
        .start();
  }

  @Override
  public String addressOf(String host) {
    return hosts.addressOf(host);
  }

  @Override
  public void lookUp(String host, Consumer<String> then) {
    hosts.lookUp(host, then);
  }

  @Override
  public void save(Consumer<@Nullable String> then) {
    Path path = Objects.requireNonNull(file);
    ConfigRewriter content = server().file().get();
    Objects.requireNonNull(files)
        .run(
            () -> {
              content.write(path);
              return path;
            },
            (written, failure) -> {
              String why = failure == null ? null : String.valueOf(failure.getMessage());
              if (why != null) {
                LOG.warn("Cannot save the Sentinel's state to {}: {}", path, why);
              }
              then.accept(why);
            });
  }

  @Override
  public void event(Level level, String type, String text) {
    log(level, type + " " + text);
    recentEvents.add(now(), level, type, text);
    if (level != Level.DEBUG) {
      channel.beginPart().raw(type);
      message.beginPart().raw(text);
      server()
          .channels()
          .publish(channel.address(), (int) channel.bytes(), message.address(), message.bytes());
    }
  }

  @Override
  public RecentEvents recentEvents() {
    return recentEvents;
  }

  @Override
  public void log(Level level, String text) {
    switch (level) {
      case DEBUG, VERBOSE -> LOG.debug(text);
      case NOTICE -> LOG.info(text);
      case WARNING -> LOG.warn(text);
    }
  }

  @Override
  public String password() {
    return new String(server().config().server.requirepass.bytes(), StandardCharsets.ISO_8859_1);
  }

  @Override
  public boolean canRun(String path) {
    return programs.canRun(path);
  }

  @Override
  public long start(List<String> args, ProgramEnd ended) {
    return programs.start(args, ended);
  }

  @Override
  public void kill(long process) {
    programs.kill(process);
  }

  @Override
  public void crash() {
    LOG.warn("Sentinel CRASH because of SENTINEL simulate-failure");
    Runtime.getRuntime().halt(CRASHED);
  }

  @Override
  public Level logLevel() {
    return Level.valueOf(server().config().server.loglevel.value().name());
  }

  @Override
  public void logLevel(Level level) {
    ChoiceDirective<LogLevel> directive = server().config().server.loglevel;
    directive.value(LogLevel.valueOf(level.name()));
    try {
      directive.applyChange();
    } catch (ConfigException e) {
      LOG.warn("Cannot apply loglevel {}: {}", directive.text(), e.getMessage());
    }
  }
}
