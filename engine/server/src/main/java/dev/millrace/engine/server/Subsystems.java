package dev.millrace.engine.server;

import dev.millrace.engine.command.Client;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.config.ConfigRewriter;
import dev.millrace.engine.core.Core;
import dev.millrace.engine.core.Dataset;
import dev.millrace.engine.following.Following;
import dev.millrace.engine.following.link.CurrentLink;
import dev.millrace.engine.limits.Limits;
import dev.millrace.engine.net.Machine;
import dev.millrace.engine.persistence.Storage;
import dev.millrace.engine.pipeline.Dispatcher;
import dev.millrace.engine.plugin.PluginContext;
import dev.millrace.engine.plugin.Plugins;
import dev.millrace.engine.replication.Serving;
import java.io.IOException;
import java.util.List;

/**
 * The subsystems of one server, built in dependency order. Building them opens no socket, starts no
 * thread, and touches no file except to read TLS certificates and keys.
 */
record Subsystems(
    Core core,
    Plugins plugins,
    ClientServices clients,
    OwnObservers observers,
    Storage storage,
    Serving master,
    Following following,
    Limits limits,
    ClientListeners listeners) {

  /**
   * Builds the subsystems and the command dispatcher.
   *
   * @param link is set while this server is a replica
   * @param roleChanged called after each change of role
   * @param fatal ends the server
   */
  static Subsystems build(
      Machine machine,
      Core core,
      Plugins plugins,
      CurrentLink link,
      Runnable roleChanged,
      Runnable fatal)
      throws IOException {
    Config config = core.config();
    Dataset dataset = core.dataset();
    // Load the TLS files now, because a plugin may connect to other servers before this server
    // listens.
    TlsDirectives tls = new TlsDirectives(config);
    tls.prepare();
    ClientServices clients = new ClientServices(core);
    OwnObservers observers = new OwnObservers(core, clients);
    Storage storage = new Storage(core, machine.bounds(), fatal);
    Serving master = new Serving(core, storage);
    storage.setDisconnectReaders(master.replication()::closeReplicas);
    Limits limits =
        new Limits(
            core,
            machine.memory(),
            storage,
            master.minReplicas(),
            master.standby(),
            link,
            clients.tracking());
    dataset.dispatching.setServing(
        plugins.withSlotCheck(
            new Dispatcher(
                core.environment(),
                dataset.call,
                dataset.effects,
                storage.store().stream(),
                core.statistics(),
                plugins.gatekeepers(List.of(limits.gatekeeper())),
                List.of(observers))));
    ClientListeners listeners =
        new ClientListeners(machine, config, tls, clients.access(), storage.directories());
    Following following =
        new Following(
            core,
            storage,
            master,
            link,
            new LinkSettings(
                config, listeners, master.replication()::consensus, plugins.masterCheck()),
            plugins,
            new Following.Listeners(
                clients.tracking(),
                () -> plugins.promotionObstacle(limits.writeObstacle()),
                roleChanged,
                fatal));
    return new Subsystems(
        core, plugins, clients, observers, storage, master, following, limits, listeners);
  }

  /** The services exposed to plugins. */
  PluginContext contextForPlugins(Machine machine) {
    Config config = core.config();
    TlsDirectives tls = listeners.tls();
    return new PluginContext(
        machine,
        config,
        core.clients(),
        clients.messaging().pubSub(),
        core.requests()::submit,
        core.jobs(),
        tls.layer(config.tls.replication),
        new PluginContext.NodeLayers(
            tls.layer(config.tls.cluster), tls.acceptLayer(config.tls.cluster)),
        tls::material,
        () -> new ConfigRewriter(config, Users.lines(config, clients.access()), false),
        core.dataset().keyspace,
        new OwnClient(core.dataset(), core.commands()),
        following.role(),
        master.replication(),
        storage.waits().replyGate(),
        core.clock(),
        core.statistics()::progress,
        () -> new PluginDataset(machine.environment(), config));
  }

  /** Removes a disconnected client's state from all subsystems. */
  void forget(Client client) {
    clients.forget(client);
    limits.clientClosed(client);
    master.replication().disconnected(client);
  }

  /** Applies the runtime-configurable directives, now and on every CONFIG SET. */
  void watchDirectives() {
    storage.watchDirectives();
    following.watchDirectives();
    limits.watchDirectives();
    listeners.watch(clients.messaging().outbox());
  }

  /** Releases memory, files and directory locks. Call after the executor has stopped. */
  void close() throws IOException {
    plugins.close();
    master.close();
    storage.close();
    following.close();
    clients.close();
    core.dataset().dispatching.serving().close();
    core.close();
    storage.directories().close();
  }
}
