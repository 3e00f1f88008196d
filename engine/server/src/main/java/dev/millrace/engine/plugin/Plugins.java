package dev.millrace.engine.plugin;

import dev.millrace.engine.admin.info.InfoSection;
import dev.millrace.engine.command.CommandGroup;
import dev.millrace.engine.command.CommandHandler;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.config.Declarations;
import dev.millrace.engine.config.Mode;
import dev.millrace.engine.core.Dataset;
import dev.millrace.engine.following.connection.MasterCheck;
import dev.millrace.engine.following.connection.MasterConnection;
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
public final class Plugins implements PluginCommands {
  private final List<Plugin> all;

  // Written by the stopping thread, read by the executor.
  private volatile List<Periodic> jobs = List.of();

  /** Uses exactly the given plugins. */
  public Plugins(List<Plugin> all) {
    this(Machine.SYSTEM, all);
  }

  /** Uses exactly the given plugins, for a server on the given machine. */
  public Plugins(Machine machine, List<Plugin> all) {
    this.all = List.copyOf(all);
    all.forEach(plugin -> plugin.runOn(machine));
  }

  /** Loads the plugins on the class path that apply to a server with a dataset. */
  public static Plugins load() {
    return load(Mode.STANDALONE);
  }

  /** Loads the plugins on the class path that apply to the given mode. */
  public static Plugins load(Mode mode) {
    return new Plugins(
        ServiceLoader.load(Plugin.class).stream()
            .map(ServiceLoader.Provider::get)
            .filter(plugin -> plugin.appliesTo(mode))
            .toList());
  }

  /** Declares the directives of all plugins. */
  public void declare(Declarations directives) {
    all.forEach(plugin -> plugin.declare(directives));
  }

  /** Calls {@link Plugin#join} on each plugin. */
  public void join(DatasetContext server) {
    all.forEach(plugin -> plugin.join(server));
  }

  /** Calls {@link Plugin#prepare} on each plugin. */
  public void prepare(Config config) throws IOException {
    for (Plugin plugin : all) {
      plugin.prepare(config);
    }
    if (config.cluster.enabled.value() && membership() == null) {
      throw new IOException(
          "cluster-enabled is yes, but this build does not include cluster support");
    }
  }

  /** The cluster membership; null if the server is not in a cluster. */
  public @Nullable Membership membership() {
    for (Plugin plugin : all) {
      Membership cluster = plugin.membership();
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
  public void initialize(PluginContext server) throws IOException {
    for (Plugin plugin : all) {
      plugin.initialize(server);
    }
    Membership cluster = membership();
    if (cluster != null) {
      all.forEach(plugin -> plugin.joinShard(cluster.shardRole()));
    }
  }

  /** See {@link Plugin#recovered}. */
  public void recovered() {
    all.forEach(Plugin::recovered);
  }

  /** Ends the periodic work of all plugins, and then stops each. The executor is still running. */
  public void stop() throws IOException {
    jobs = List.of();
    for (Plugin plugin : all) {
      plugin.stop();
    }
  }

  /** Closes all plugins, after the executor has stopped. */
  public void close() throws IOException {
    for (Plugin plugin : all) {
      plugin.close();
    }
  }

  /** The commands of all plugins. */
  public CommandGroup commands() {
    return table -> collect(List.of(), Plugin::commands).forEach(group -> group.declare(table));
  }

  @Override
  public CommandGroup commandsOn(Dataset dataset) {
    DatasetContext shared = new DatasetContext(dataset.types, dataset.scratch);
    return table ->
        all.forEach(plugin -> plugin.commandsOn(shared).forEach(group -> group.declare(table)));
  }

  /** Lets each plugin wrap a command's handler, and returns the outermost one. */
  public CommandHandler around(String command, CommandHandler handler) {
    CommandHandler outermost = handler;
    for (Plugin plugin : all) {
      outermost = plugin.around(command, outermost);
    }
    return outermost;
  }

  /** The gatekeepers of all plugins, followed by the server's own. */
  public List<Gatekeeper> gatekeepers(List<Gatekeeper> own) {
    List<Gatekeeper> combined = collect(List.of(), Plugin::gatekeepers);
    combined.addAll(own);
    return combined;
  }

  /** Returns a check that runs every plugin's {@link MasterCheck} in order. */
  public MasterCheck masterCheck() {
    return new MasterCheck() {
      @Override
      public void verify(MasterConnection master) throws IOException {
        for (Plugin plugin : all) {
          plugin.masterCheck().verify(master);
        }
      }

      @Override
      public boolean areKeysOfAnotherMaster() {
        return all.stream().anyMatch(plugin -> plugin.masterCheck().areKeysOfAnotherMaster());
      }
    };
  }

  /**
   * Returns the server's own periodic jobs, followed by the plugins' jobs. The plugins' jobs no
   * longer run after {@link #stop} is called.
   */
  public List<Periodic> jobs(List<Periodic> own) {
    jobs = collect(List.of(), Plugin::jobs);
    List<Periodic> combined = new ArrayList<>(own);
    combined.add(this::runJobs);
    return combined;
  }

  /** Whether any plugin has periodic jobs. Valid after {@link #jobs} has been called. */
  public boolean hasJobs() {
    return !jobs.isEmpty();
  }

  /** See {@link Plugin#endOfRound}. */
  public void endOfRound() {
    for (int i = 0; i < all.size(); i++) {
      all.get(i).endOfRound();
    }
  }

  /** Returns {@code own}, or else the first {@link Plugin#promotionObstacle}. */
  public @Nullable String promotionObstacle(@Nullable String own) {
    String obstacle = own;
    for (int i = 0; obstacle == null && i < all.size(); i++) {
      obstacle = all.get(i).promotionObstacle();
    }
    return obstacle;
  }

  private void runJobs(long nowMillis) {
    for (Periodic job : jobs) {
      job.tick(nowMillis);
    }
  }

  /** The server's own INFO sections, followed by those of all plugins. */
  public List<InfoSection> sections(List<InfoSection> own) {
    return collect(own, Plugin::sections);
  }

  private <T> List<T> collect(List<T> own, Function<Plugin, List<T>> ofPlugin) {
    List<T> combined = new ArrayList<>(own);
    all.forEach(plugin -> combined.addAll(ofPlugin.apply(plugin)));
    return combined;
  }
}
