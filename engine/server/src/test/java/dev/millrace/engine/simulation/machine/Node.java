package dev.millrace.engine.simulation.machine;

import dev.millrace.backlog.Environment;
import dev.millrace.backlog.StreamBounds;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.config.ConfigFileException;
import dev.millrace.engine.config.ConfigLoader;
import dev.millrace.engine.config.Mode;
import dev.millrace.engine.config.Release;
import dev.millrace.engine.config.ServerArguments;
import dev.millrace.engine.net.Machine;
import dev.millrace.engine.net.ProcessMemory;
import dev.millrace.engine.plugin.Plugin;
import dev.millrace.engine.plugin.PluginContext;
import dev.millrace.engine.plugin.Plugins;
import dev.millrace.engine.process.Supervision;
import dev.millrace.engine.server.Exit;
import dev.millrace.engine.server.Server;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.FileSystem;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.ServiceLoader;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One simulated server process, from startup to exit. It runs the real server code, with the same
 * startup and shutdown steps as {@code MillraceServer}.
 */
public final class Node {
  private static final int KILLED_BY_SIGTERM = 143;

  /**
   * Directives for every simulated server. They override machine-dependent defaults and allow
   * connections from other hosts.
   */
  static final List<String> DEFAULTS =
      List.of("bind *", "port " + Host.PORT, "protected-mode no", "io-threads 1");

  /**
   * Reports constant memory usage, to keep the simulation deterministic. Real numbers vary between
   * runs. They would change the length of INFO replies, which in turn affects the thread schedule.
   */
  private static final ProcessMemory MEMORY =
      new ProcessMemory() {
        @Override
        public long heapUsedBytes() {
          return 0;
        }

        @Override
        public long machineBytes() {
          return 16L << 30;
        }

        @Override
        public OptionalLong residentBytes() {
          return OptionalLong.empty();
        }
      };

  final SimulatedNetwork network;
  final Host host;
  final FileSystem files;
  final Program program;
  private final World world;
  private final Environment environment;
  private final List<Runnable> whenEnded = new ArrayList<>();
  private @Nullable Server server;
  private @Nullable PluginContext context;
  private @Nullable Audit audit;
  private OptionalInt exitStatus = OptionalInt.empty();

  Node(World world, Host host, StreamBounds bounds, FileSystem files, ServerArguments arguments) {
    this.world = world;
    this.host = host;
    this.files = files;
    this.network = new SimulatedNetwork(world, host);
    this.program = world.newProgram(host.name());
    this.environment = world.newEnvironment(host, program);
    Machine machine = new Machine(environment, network, MEMORY, bounds);
    environment.newThread("main", () -> main(machine, arguments)).start();
  }

  public boolean isRunning() {
    return !program.hasEnded();
  }

  /** Returns the exit status. It is empty while the server runs, and after {@link #crash}. */
  public OptionalInt exitStatus() {
    return exitStatus;
  }

  /** The server log at level notice and above. Each line starts with its level. */
  public List<String> log() {
    return List.copyOf(program.log);
  }

  /**
   * Returns the server, or empty if it is not constructed yet or has terminated. A terminated
   * server must not be used, because its memory is freed.
   */
  public Optional<Server> server() {
    return Optional.ofNullable(server);
  }

  /** The server's plugin context. Empty whenever {@link #server} is empty. */
  public Optional<PluginContext> context() {
    return server().map(_ -> context);
  }

  /** The most memory that the process has had mapped at once. */
  public long mappedBytesMax() {
    return program.mappedBytesMax();
  }

  /** Adds a listener that is called synchronously for each server log line. It must not block. */
  public void onLogLine(Consumer<String> listener) {
    program.logListeners.add(listener);
  }

  /** Adds an action to run after a crash or exit. It must not block. */
  public void onEnd(Runnable action) {
    whenEnded.add(action);
  }

  /**
   * Simulates SIGKILL: no server thread runs again, not even its {@code finally} blocks. Does not
   * return when called from a server thread.
   */
  public void crash() {
    end("is killed", OptionalInt.empty());
  }

  /** Simulates SIGSTOP. The kernel still accepts connections and buffers their data. */
  public void freeze() {
    world.scheduler.freeze(program);
  }

  /** Simulates SIGCONT. */
  public void thaw() {
    world.scheduler.thaw(program);
  }

  public boolean isFrozen() {
    return program.frozen != null;
  }

  /** Simulates SIGTERM. */
  public void terminate() {
    Server running = server;
    if (running == null) {
      exit(KILLED_BY_SIGTERM);
    } else {
      environment.newThread("signal", () -> running.prepareStop(() -> {})).start();
    }
  }

  /** Waits until the server has deleted all that has expired by now. Ends its disk's faults. */
  public void auditExpiry() {
    if (audit != null) {
      audit.awaitExpiry();
    }
  }

  /**
   * Cuts all of the server's connections for good, and requires that it gives back what it has
   * taken. The {@link World} does so at its end; call this before a last shutdown, which would hide
   * a leak.
   */
  public void auditResources() {
    if (audit != null) {
      audit.awaitRest();
    }
  }

  private void main(Machine machine, ServerArguments arguments) {
    Plugin observer =
        new Plugin() {
          @Override
          public void initialize(PluginContext settled) {
            context = settled;
          }
        };
    List<Plugin> all = new ArrayList<>(List.of(observer));
    for (Plugin plugin : ServiceLoader.load(Plugin.class, Node.class.getClassLoader())) {
      if (plugin.appliesTo(arguments.mode())) {
        all.add(host.substituteFor(plugin));
      }
    }
    Plugins plugins = new Plugins(machine, all);
    Config config = new Config(arguments.mode(), plugins::declare, files);
    try {
      new ConfigLoader(config, Release.PRODUCT).load(arguments, InputStream.nullInputStream());
      server =
          new Server(
              machine,
              config,
              plugins,
              Supervision.NONE,
              () -> exit(1),
              () -> environment.newThread("shutdown", () -> stop(arguments.mode())).start());
      audit = new Audit(world, this, server, config);
      host.starting(server);
      server.start();
    } catch (ConfigFileException e) {
      if (!e.text().contains("can't open config file")) {
        throw new IllegalArgumentException(e.text(), e);
      }
      world.log(program, "ERROR " + e.text());
      exit(1);
    } catch (IOException e) {
      world.log(program, "ERROR cannot start: " + e);
      exit(1);
    }
  }

  private void stop(Mode mode) {
    try {
      Exit exit = Objects.requireNonNull(server).stop();
      // A Sentinel or a voter is never embedded, so the end of its process frees all.
      if (mode != Mode.SENTINEL && mode != Mode.VOTER) {
        Objects.requireNonNull(audit).stopped();
      }
      if (!exit.isClean()) {
        world.log(program, "ERROR " + exit.cause());
      }
      exit(exit.status());
    } catch (IOException e) {
      world.log(program, "ERROR cannot close the AOF cleanly: " + e);
      exit(1);
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    }
  }

  private void exit(int status) {
    end("exits with status " + status, OptionalInt.of(status));
  }

  private void end(String how, OptionalInt status) {
    if (!isRunning()) {
      return;
    }
    world.trace(program.name() + " " + how);
    exitStatus = status;
    server = null;
    context = null;
    audit = null;
    program.end();
    network.close();
    whenEnded.forEach(Runnable::run);
    world.scheduler.after(0, program::free);
    Fiber caller = world.scheduler.running();
    if (caller != null && caller.program == program) {
      world.scheduler.suspend(0);
    }
  }
}
