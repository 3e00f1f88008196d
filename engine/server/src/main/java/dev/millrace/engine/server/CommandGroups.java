package dev.millrace.engine.server;

import dev.millrace.aof.files.FileErrors;
import dev.millrace.engine.acl.AccessControl;
import dev.millrace.engine.acl.AclCommands;
import dev.millrace.engine.admin.AclFileCommands;
import dev.millrace.engine.admin.BackgroundThread;
import dev.millrace.engine.admin.ClusterCommands;
import dev.millrace.engine.admin.CommandCommands;
import dev.millrace.engine.admin.ConfigCommands;
import dev.millrace.engine.admin.FileJobs;
import dev.millrace.engine.admin.Lifecycle;
import dev.millrace.engine.admin.ModuleCommands;
import dev.millrace.engine.admin.OffExecutor;
import dev.millrace.engine.admin.PersistenceCommands;
import dev.millrace.engine.admin.ServerCommands;
import dev.millrace.engine.admin.clients.ClientCommands;
import dev.millrace.engine.admin.clients.ConnectionCommands;
import dev.millrace.engine.admin.debug.DebugActions;
import dev.millrace.engine.admin.debug.DebugCommands;
import dev.millrace.engine.admin.info.InfoCommand;
import dev.millrace.engine.admin.latency.LatencyCommands;
import dev.millrace.engine.admin.latency.SlowlogCommands;
import dev.millrace.engine.admin.migrate.MigrateCommand;
import dev.millrace.engine.admin.migrate.MigrateConnections;
import dev.millrace.engine.command.CommandGroup;
import dev.millrace.engine.command.CommandTable;
import dev.millrace.engine.config.ByteText;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.core.Core;
import dev.millrace.engine.core.DataCommands;
import dev.millrace.engine.core.Dataset;
import dev.millrace.engine.plugin.Membership;
import dev.millrace.engine.pubsub.MessageRoute;
import dev.millrace.engine.pubsub.Messaging;
import dev.millrace.engine.pubsub.PubSubCommands;
import dev.millrace.engine.replication.role.Role;
import dev.millrace.engine.tracking.TrackingCommands;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Creates the handlers of all commands, and gives each the subsystems that it needs. */
final class CommandGroups {
  private final Subsystems server;
  private final Core core;
  private final Config config;
  private final AccessControl access;
  private final @Nullable Membership membership;

  /** Does the file I/O of CONFIG REWRITE and ACL SAVE, one after the other. */
  private final OffExecutor files;

  CommandGroups(Subsystems server) {
    this.server = server;
    this.core = server.core();
    this.config = core.config();
    this.access = server.clients().access();
    this.membership = server.plugins().membership();
    this.files = new BackgroundThread(core.jobs(), core.requests()::submit);
  }

  /**
   * Declares every command, applies {@code rename-command}, and then loads the ACL users, whose
   * rules refer to the commands.
   *
   * @throws IOException when a command cannot be renamed or a user is invalid
   */
  void declare(ServerStatistics statistics, Lifecycle lifecycle, DebugActions debug)
      throws IOException {
    Dataset dataset = core.dataset();
    CommandTable commands = core.commands();
    commands
        .around(server.plugins()::around)
        .addAll(
            DataCommands.values(config, dataset, server.storage()::flushingAll),
            DataCommands.scriptsAndTransactions(config, dataset, core.scripts()),
            server.following().commands(),
            connections(),
            administration(statistics, lifecycle, debug),
            migration(),
            monitoring(),
            messages(),
            users(),
            server.plugins().commands(),
            new InfoCommand(statistics::sections));
    List<String> errors = new ArrayList<>(RenamedCommands.rename(config, commands));
    dataset.effects.renames(commands.typed().any());
    try {
      Users.load(config, access);
    } catch (IOException e) {
      errors.add(FileErrors.of(e));
    }
    if (!errors.isEmpty()) {
      throw new IOException(ByteText.readable(String.join("; ", errors)));
    }
  }

  private CommandGroup connections() {
    ClientServices services = server.clients();
    Role role = server.following().role();
    return table ->
        table.addAll(
            new ConnectionCommands(
                access,
                config.server.redisVersion.value().text(),
                config.mode(),
                role::isReplica,
                services::forget),
            new ClientCommands(
                core.clients(),
                new TrackingCommands(services.tracking(), core.clients()),
                name -> access.find(name) != null));
  }

  /** CONFIG, COMMAND, CLUSTER, SAVE, SHUTDOWN, DEBUG and related commands. */
  private CommandGroup administration(
      ServerStatistics statistics, Lifecycle lifecycle, DebugActions debug) {
    ConfigCommands configuration =
        new ConfigCommands(
            config,
            core.clients(),
            files,
            () -> {
              access.requireRewritable(config.includedUsers());
              return Users.lines(config, access);
            },
            List.of(statistics::reset),
            core.loading()::isInProgress);
    return table ->
        table.addAll(
            configuration,
            new CommandCommands(table),
            new ServerCommands(
                core.environment()::currentTimeMicros, config.server.redisVersion.value().text()),
            membership == null ? new ClusterCommands() : new ClusterCommands(membership::handler),
            new ModuleCommands(config),
            new PersistenceCommands(
                server.storage().persistence(),
                lifecycle,
                core.clients(),
                membership == null
                    ? null
                    : new NodeShutdown(membership, server.following().role(), files)),
            new DebugCommands(
                core.environment(),
                config,
                core.clients(),
                debug,
                core.dataset().payload,
                configuration::rewriteAll,
                membership == null ? null : membership.handler("debug")));
  }

  private CommandGroup migration() {
    return new MigrateCommand(
        core.clients(),
        core.dataset().payload,
        core.dataset().migratingBytes,
        config.persistence.rdbcompression::value,
        // MIGRATE touches no file, so a stop does not wait for its target.
        new BackgroundThread(new FileJobs(core.environment()), core.requests()::submit),
        new MigrateConnections(
            server.listeners().machine(),
            server.listeners().tls().layer(config.tls.cluster),
            core.statistics().migrateSockets()),
        new OwnClient(core.dataset(), core.commands()),
        this::awaitCommit,
        membership == null ? null : membership::sentKeys);
  }

  private void awaitCommit(Consumer<Boolean> then) {
    if (core.commit().isSynchronous()) {
      core.commit().whenCommitted(server.master().replication().offset(), then);
    } else {
      then.accept(true);
    }
  }

  private CommandGroup monitoring() {
    OwnObservers observers = server.observers();
    return table ->
        table.addAll(
            new SlowlogCommands(observers.slowlog()),
            new LatencyCommands(observers.latency(), table),
            observers.hotKeys(),
            server.limits().commands());
  }

  /** Pub/sub and MONITOR. */
  private CommandGroup messages() {
    Messaging messaging = server.clients().messaging();
    MessageRoute route = membership == null ? server.master().messages() : membership.messages();
    PubSubCommands commands =
        new PubSubCommands(messaging.pubSub(), route, server.storage().catchUp());
    return table -> table.addAll(commands, messaging.monitors());
  }

  private CommandGroup users() {
    AclFileCommands file =
        new AclFileCommands(
            access, config.server, config.persistence::directory, core.clients(), files);
    return new AclCommands(access, file::load, file::save);
  }
}
