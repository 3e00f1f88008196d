package dev.millrace.engine.part;

import dev.millrace.engine.admin.info.InfoSection;
import dev.millrace.engine.command.CommandGroup;
import dev.millrace.engine.command.CommandHandler;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.config.Declarations;
import dev.millrace.engine.config.Mode;
import dev.millrace.engine.core.Dataset;
import dev.millrace.engine.following.link.MasterCheck;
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
    this.all = List.copyOf(all);
  }

  /** Loads the plugins on the class path that apply to a server with a dataset. */
  public static ServerParts found() {
    return found(Mode.STANDALONE);
  }

  /** Loads the plugins on the class path that apply to the given mode. */
  public static ServerParts found(Mode mode) {
    return new ServerParts(
        ServiceLoader.load(ServerPart.class).stream()
            .map(ServiceLoader.Provider::get)
            .filter(part -> part.joins(mode))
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
      Membership place = part.membership();
      if (place != null) {
        return place;
      }
    }
    return null;
  }

  /** Enables cluster redirections if this is a cluster node. Returns the same dispatcher. */
  public Dispatcher guided(Dispatcher dispatcher) {
    Membership place = membership();
    if (place != null) {
      dispatcher.checkSlots(place.slots());
    }
    return dispatcher;
  }

  /** Passes the server's services, and any shard role, to each plugin. */
  public void settle(PartContext server) throws IOException {
    for (ServerPart part : all) {
      part.settle(server);
    }
    Membership place = membership();
    if (place != null) {
      all.forEach(part -> part.joinShard(place.shardRole()));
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
    return table -> with(List.of(), ServerPart::commands).forEach(group -> group.declare(table));
  }

  @Override
  public CommandGroup commandsOn(Dataset dataset) {
    SharedParts another = new SharedParts(dataset.types, dataset.scratch);
    return table ->
        all.forEach(part -> part.commandsOn(another).forEach(group -> group.declare(table)));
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
    List<Gatekeeper> every = with(List.of(), ServerPart::gatekeepers);
    every.addAll(own);
    return every;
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
   * Returns the server's own periodic jobs, followed by the plugins' jobs. The plugins' jobs end at
   * {@link #stop}.
   */
  public List<Periodic> jobs(List<Periodic> own) {
    jobs = with(List.of(), ServerPart::jobs);
    List<Periodic> every = new ArrayList<>(own);
    every.add(this::runJobs);
    return every;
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
    return with(own, ServerPart::sections);
  }

  private <T> List<T> with(List<T> own, Function<ServerPart, List<T>> ofPart) {
    List<T> every = new ArrayList<>(own);
    all.forEach(part -> every.addAll(ofPart.apply(part)));
    return every;
  }
}
