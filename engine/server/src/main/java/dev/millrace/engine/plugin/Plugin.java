package dev.millrace.engine.plugin;

import dev.millrace.engine.admin.info.InfoSection;
import dev.millrace.engine.command.CommandGroup;
import dev.millrace.engine.command.CommandHandler;
import dev.millrace.engine.command.Interception;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.config.Declarations;
import dev.millrace.engine.config.Mode;
import dev.millrace.engine.following.connection.MasterCheck;
import dev.millrace.engine.net.Machine;
import dev.millrace.engine.pipeline.Gatekeeper;
import dev.millrace.engine.pipeline.Periodic;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A server plugin. The server has no compile-time dependency on plugins; it finds them on the class
 * path through {@code META-INF/services}. Each instance belongs to one server, which calls the
 * methods in the order they are declared here.
 *
 * <p>Owned by: the startup thread, then the executor thread.
 */
public interface Plugin {
  /** Whether the plugin applies to a server in this mode. */
  default boolean appliesTo(Mode mode) {
    return mode.hasDataset();
  }

  /** Passes {@link PluginContext#machine} to a plugin that needs it before {@link #initialize}. */
  default void runOn(Machine machine) {}

  /** Declares the plugin's directives, before any configuration is read. */
  default void declare(Declarations directives) {}

  /** Passes the shared components to the plugin, after the configuration is read. */
  default void join(DatasetContext server) {}

  /**
   * Called after the configuration is read and before any data is loaded.
   *
   * @throws IOException if the server cannot start with this configuration
   */
  default void prepare(Config config) throws IOException {}

  /** The cluster membership, if this plugin provides one. Called after {@link #prepare}. */
  default @Nullable Membership membership() {
    return null;
  }

  /**
   * Passes the server's services to the plugin: clients, channels and links to other servers.
   *
   * @throws IOException if the server cannot start
   */
  default void initialize(PluginContext server) throws IOException {}

  /** Called after {@link #initialize} if the server is a cluster node. */
  default void joinShard(ShardRole role) {}

  /**
   * Called after {@link #initialize}, once any existing AOF is open. No old AOF segments have been
   * deleted yet. A plugin that still needs some of them must protect them from deletion in this
   * method.
   */
  default void recovered() {}

  /** The plugin's commands, registered like the built-in ones. */
  default List<CommandGroup> commands() {
    return List.of();
  }

  /**
   * Returns instances of the plugin's write commands that work on the given dataset instead of the
   * live one. The server uses them when it replays the AOF to rebuild an earlier state.
   */
  default List<CommandGroup> commandsOn(DatasetContext dataset) {
    return List.of();
  }

  /**
   * May wrap or replace a handler; see {@link Interception#around}. Called after {@link #prepare}.
   */
  default CommandHandler around(String command, CommandHandler handler) {
    return handler;
  }

  /**
   * Checks that may reject a command, run before the server's own. Called after {@link #prepare}.
   */
  default List<Gatekeeper> gatekeepers() {
    return List.of();
  }

  /**
   * Returns a check that verifies a master before this server syncs with it. May be called from any
   * thread, after {@link #initialize}.
   */
  default MasterCheck masterCheck() {
    return MasterCheck.NONE;
  }

  /** The plugin's periodic jobs. They are no longer started once {@link #stop} is called. */
  default List<Periodic> jobs() {
    return List.of();
  }

  /**
   * Called at the end of each round of the executor, before its replies are sent, so it must be
   * cheap. It is also called while the dataset is loading.
   */
  default void endOfRound() {}

  /** Why a planned failover must not promote this replica now; null if it may. */
  default @Nullable String promotionObstacle() {
    return null;
  }

  /**
   * Called on the shutdown thread when the server begins to stop. The plugin must stop any threads
   * and sockets that could write data or change the replication role. The executor is still
   * running, so resources used by commands, jobs or tasks must not be freed yet.
   */
  default void stop() throws IOException {}

  /** Frees memory and files. Called on the shutdown thread, after the executor has stopped. */
  default void close() throws IOException {}

  /** The plugin's INFO sections, which follow the server's own. */
  default List<InfoSection> sections() {
    return List.of();
  }
}
