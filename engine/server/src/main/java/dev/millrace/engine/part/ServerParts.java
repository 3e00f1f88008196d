package dev.millrace.engine.part;

import dev.millrace.engine.admin.info.InfoSection;
import dev.millrace.engine.command.CommandGroup;
import dev.millrace.engine.command.CommandHandler;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.config.Declarations;
import dev.millrace.engine.config.Mode;
import dev.millrace.engine.core.Dataset;
import dev.millrace.engine.following.link.MasterCheck;
import dev.millrace.engine.net.Machine;
import dev.millrace.engine.pipeline.Dispatcher;
import dev.millrace.engine.pipeline.Gatekeeper;
import dev.millrace.engine.pipeline.Periodic;
import dev.millrace.engine.recovery.PluginCommands;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.ServiceLoader;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The plugins of one server. */
public final class ServerParts implements PluginCommands {
  private final List<ServerPart> all;

  // Written by the stopping thread, read by the executor.
  private volatile List<Periodic> jobs = List.of();

  /** Uses exactly the given plugins. */
  public ServerParts(List<ServerPart> all) {
    this(Machine.SYSTEM, all);
  }

  /** Uses exactly the given plugins, for a server on the given machine. */
  public ServerParts(Machine machine, List<ServerPart> all) {
    this.all = List.copyOf(all);
    all.forEach(part -> part.runOn(machine));
  }

  /** Loads the plugins on the class path that apply to a server with a dataset. */
  public static ServerParts load() {
    return load(Mode.STANDALONE);
  }

  /** Loads the plugins on the class path that apply to the given mode. */
  public static ServerParts load(Mode mode) {
    return new ServerParts(
        ServiceLoader.load(ServerPart.class).stream()
            .map(ServiceLoader.Provider::get)
            .filter(part -> part.appliesTo(mode))
            .toList());
  }

  /** Declares the directives of all plugins. */
  public void declare(Declarations directives) {
    all.forEach(part -> part.declare(directives));
  }

  /** Calls {@link ServerPart#join} on each plugin. */
  public void join(SharedParts server) {
    all.forEach(part -> part.join(server));
  }

  /** Calls {@link ServerPart#prepare} on each plugin. */
  public void prepare(Config config) throws IOException {
    for (ServerPart part : all) {
      part.prepare(config);
    }
    if (config.cluster.enabled.value() && membership() == null) {
      throw new IOException(
          "cluster-enabled is yes, but this build does not include cluster support");
    }
  }

  /** The cluster membership; null if the server is not in a cluster. */
  public @Nullable Membership membership() {
    for (ServerPart part : all) {
      Membership cluster = part.membership();
      if (cluster != null) {
        return cluster;
      }
    }
    return null;
  }

  /** Enables cluster redirections if this is a cluster node. Returns the same dispatcher. */
  public Dispatcher withSlotCheck(Dispatcher dispatcher) {
    Membership cluster = membership();
    if (cluster != null) {
      dispatcher.checkSlots(cluster.slots());
    }
    return dispatcher;
  }

  /** Passes the server's services, and any shard role, to each plugin. */
  public void initialize(PartContext server) throws IOException {
    for (ServerPart part : all) {
      part.initialize(server);
    }
    Membership cluster = membership();
    if (cluster != null) {
      all.forEach(part -> part.joinShard(cluster.shardRole()));
    }
  }

  /** See {@link ServerPart#recovered}. */
  public void recovered() {
    all.forEach(ServerPart::recovered);
  }

  /** Ends the periodic work of all plugins, and then stops each. The executor is still running. */
  public void stop() throws IOException {
    jobs = List.of();
    for (ServerPart part : all) {
      part.stop();
    }
  }

  /** Closes all plugins, after the executor has stopped. */
  public void close() throws IOException {
    for (ServerPart part : all) {
      part.close();
    }
  }

  /** The commands of all plugins. */
  public CommandGroup commands() {
    return table -> collect(List.of(), ServerPart::commands).forEach(group -> group.declare(table));
  }

  @Override
  public CommandGroup commandsOn(Dataset dataset) {
    SharedParts shared = new SharedParts(dataset.types, dataset.scratch);
    return table ->
        all.forEach(part -> part.commandsOn(shared).forEach(group -> group.declare(table)));
  }

  /** Lets each plugin wrap a command's handler, and returns the outermost one. */
  public CommandHandler around(String command, CommandHandler handler) {
    CommandHandler outermost = handler;
    for (ServerPart part : all) {
      outermost = part.around(command, outermost);
    }
    return outermost;
  }

  /** The gatekeepers of all plugins, followed by the server's own. */
  public List<Gatekeeper> gatekeepers(List<Gatekeeper> own) {
    List<Gatekeeper> combined = collect(List.of(), ServerPart::gatekeepers);
    combined.addAll(own);
    return combined;
  }

  /** Returns a check that runs every plugin's {@link MasterCheck} in order. */
  public MasterCheck masterCheck() {
    return master -> {
      for (ServerPart part : all) {
        part.masterCheck().verify(master);
      }
    };
  }

  /**
   * Returns the server's own periodic jobs, followed by the plugins' jobs. The plugins' jobs no
   * longer run after {@link #stop} is called.
   */
  public List<Periodic> jobs(List<Periodic> own) {
    jobs = collect(List.of(), ServerPart::jobs);
    List<Periodic> combined = new ArrayList<>(own);
    combined.add(this::runJobs);
    return combined;
  }

  /** Whether any plugin has periodic jobs. Valid after {@link #jobs} has been called. */
  public boolean hasJobs() {
    return !jobs.isEmpty();
  }

  private void runJobs(long nowMillis) {
    for (Periodic job : jobs) {
      job.tick(nowMillis);
    }
  }

  /** The server's own INFO sections, followed by those of all plugins. */
  public List<InfoSection> sections(List<InfoSection> own) {
    return collect(own, ServerPart::sections);
  }

  private <T> List<T> collect(List<T> own, Function<ServerPart, List<T>> ofPart) {
    List<T> combined = new ArrayList<>(own);
    all.forEach(part -> combined.addAll(ofPart.apply(part)));
    return combined;
  }
}
