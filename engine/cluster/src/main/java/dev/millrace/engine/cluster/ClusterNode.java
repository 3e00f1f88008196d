package dev.millrace.engine.cluster;

import dev.millrace.aof.files.FileErrors;
import dev.millrace.backlog.Environment;
import dev.millrace.engine.admin.BackgroundThread;
import dev.millrace.engine.cluster.migration.Copies;
import dev.millrace.engine.cluster.migration.HeldSlots;
import dev.millrace.engine.cluster.migration.Imports;
import dev.millrace.engine.cluster.migration.MigrationCommand;
import dev.millrace.engine.cluster.migration.OpenSlotsFeed;
import dev.millrace.engine.cluster.migration.SetSlotCommand;
import dev.millrace.engine.cluster.migration.UnsettledKeys;
import dev.millrace.engine.cluster.state.Cluster;
import dev.millrace.engine.cluster.state.Node;
import dev.millrace.engine.cluster.state.NodesFileException;
import dev.millrace.engine.cluster.wire.Body;
import dev.millrace.engine.cluster.wire.NodeText;
import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.Client;
import dev.millrace.engine.command.CommandHandler;
import dev.millrace.engine.command.KeyWait;
import dev.millrace.engine.command.SentKeys;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.config.ReplicaOf;
import dev.millrace.engine.following.connection.MasterCheck;
import dev.millrace.engine.pipeline.SlotCheck;
import dev.millrace.engine.plugin.Membership;
import dev.millrace.engine.plugin.PluginContext;
import dev.millrace.engine.plugin.ShardRole;
import dev.millrace.engine.protocol.Request;
import dev.millrace.engine.pubsub.MessageRoute;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Wires together the components that make a server a cluster node.
 *
 * <p>Owned by: the starting thread, then the executor thread.
 */
final class ClusterNode implements Membership, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ClusterNode.class);
  private static final int TICKS_PER_REDIRECT_CHECK = 10;

  private final Config config;
  private final Directives settings;
  private final NodeFile file;
  private final SystemWorld world;
  private final ServerHost host = new ServerHost();
  private final Cluster cluster;
  private final Redirects redirects;
  private final ClusterQueries queries;
  private final ClusterAdminCommands adminCommands;
  private final Request blockedRequest = new Request();
  private @Nullable Components components;
  private long ticks;

  /** The components created by {@link #attach}, once the server exists. */
  private record Components(
      PluginContext server,
      Copies copies,
      Imports imports,
      MigrationCommand migration,
      OpenSlotsFeed openSlots,
      Bus bus,
      BackgroundThread writer) {}

  /**
   * Restores the node, including its master, from the cluster config file, or creates a new node.
   *
   * @throws IOException if the file is in use by another node, or corrupt
   */
  ClusterNode(Environment environment, Config config) throws IOException {
    this.config = config;
    settings = new Directives(config);
    Path path = config.persistence.directory().resolve(config.cluster.configFile.value());
    file = NodeFile.acquire(environment, path, "process " + ProcessHandle.current().pid());
    world = new SystemWorld(environment, file);
    cluster = new Cluster(world, host, settings);
    try {
      String text = file.read();
      cluster.begin(text);
      // Write the content back, to test that the file is writable. A node must save its state
      // before it votes in a failover, so refuse to start if it cannot.
      file.write(text);
    } catch (IOException unusable) {
      file.close();
      throw new IOException(
          "Cannot read and write the cluster config file " + path + ": " + FileErrors.of(unusable),
          unusable);
    } catch (NodesFileException corrupt) {
      file.close();
      throw new IOException(path + " cannot be used: " + corrupt.getMessage(), corrupt);
    }
    Endpoints endpoints = new Endpoints(config);
    CommittedReplies committed = new CommittedReplies(() -> server().replication().commit());
    redirects =
        new Redirects(
            cluster,
            config.cluster,
            config.server.redisVersion.value(),
            endpoints,
            () -> config.consensus.isOn() && config.consensus.followerReads.value(),
            () -> server().replication().consensus().servesReads(),
            committed);
    queries =
        new ClusterQueries(
            config,
            cluster,
            endpoints,
            () -> server().keyspace().slots(),
            host,
            committed,
            () -> ticks == 0);
    adminCommands = new ClusterAdminCommands(cluster, () -> server().clients(), settings);
    Node master = cluster.nodes().self().master();
    if (master != null && !config.consensus.isOn()) {
      ReplicaOf address = settings.replicationAddress(master.address());
      boolean isKnown = address.isSet() && address.port() != 0;
      config.replication.replicaof.value(isKnown ? address : ReplicaOf.PENDING_ELECTION);
    }
  }

  private Components components() {
    return Objects.requireNonNull(components);
  }

  private PluginContext server() {
    return components().server;
  }

  /** Connects the node to the server and binds the cluster bus port. */
  void attach(PluginContext server) throws IOException {
    if (!settings.hasBusPort()) {
      throw new IOException(
          "Redis port number too high. Cluster communication port is 10,000 port numbers higher"
              + " than your Redis port. Your Redis port number must be 55535 or less.");
    }
    Copies copies = new Copies(cluster, server);
    Imports imports = new Imports(cluster, server, copies, KeySlots::new);
    MigrationCommand migration =
        new MigrationCommand(cluster, imports, server.machine().environment().newRandom());
    OpenSlotsFeed openSlots = new OpenSlotsFeed(cluster, server);
    Bus bus = new Bus(server, cluster);
    BackgroundThread writer = new BackgroundThread(server.jobs(), server.executor());
    components = new Components(server, copies, imports, migration, openSlots, bus, writer);
    StreamRecords records = new StreamRecords(server, copies);
    UnsettledKeys unsettled = new UnsettledKeys(cluster, server, records);
    host.attach(server, copies, unsettled, _ -> onSlotsLost());
    if (config.consensus.isOn()) {
      cluster.storedRecord().attach(records);
    }
    server.clients().pauses().handoffs(new HeldSlots(redirects, cluster));
    cluster.requests().onResume(server.clients().pauses()::retryWaiting);
    cluster.handoffs().onResume(server.clients().pauses()::retryWaiting);
    redirects.attach(server.keyspace().database(0), unsettled);
    world.attach(bus, writer);
    bus.listen(settings.busPort());
    config.cluster.announced().forEach(directive -> directive.onChange(this::settingsChanged));
    settingsChanged();
  }

  /** Runs ten times a second once the dataset is loaded. */
  void tick() {
    // Run this first, because it finds out which local keys are only copies from a slot migration.
    // The steps below would otherwise mistake them for this node's own keys.
    components().imports.tick();
    host.markLost();
    if (ticks == 0) {
      cluster.dataLoaded();
      components().bus.open();
    }
    ticks++;
    // Handle queued packets before checking for timeouts. After a long script, PONGs may be waiting
    // here, and their senders must not be suspected of failure.
    components().bus.inbox().drain();
    cluster.tick();
    components().openSlots.tick();
    if (ticks % TICKS_PER_REDIRECT_CHECK == 0 && server().clients().blockedCount() > 0) {
      redirectWaiting();
    }
  }

  /** Commits what this round has changed in the shard's slots, if this node has voters. */
  void endOfRound() {
    if (config.consensus.isOn()) {
      // The marks come first, so that no node has the record without them.
      host.markLost();
      cluster.recordKeeper().endOfRound();
    }
  }

  /** Called when this node loses slots. Redirects paused and blocked clients to the new owner. */
  private void onSlotsLost() {
    server().clients().pauses().retryWaiting();
    if (server().clients().blockedCount() > 0) {
      redirectWaiting();
    }
  }

  /**
   * Wraps the PING handler, because a master sends its slot migration state to replicas as a PING
   * argument.
   */
  CommandHandler aroundPing(CommandHandler ping) {
    return OpenSlotsFeed.MESSAGES.around(ping, call -> components().openSlots.ping(call));
  }

  /** Wraps a command that lists or counts keys, so that a replica hides copies as a master does. */
  CommandHandler aroundListing(CommandHandler listing) {
    return call -> components().copies.runWithoutCopies(listing, call);
  }

  /**
   * Redirects clients that are blocked on keys in moved slots. Those clients would otherwise block
   * forever.
   */
  private void redirectWaiting() {
    for (Client client : List.copyOf(server().clients().all())) {
      if (client.blocker() instanceof KeyWait wait) {
        client.selectBlocked(blockedRequest);
        String redirection = redirects.whileWaiting(client, blockedRequest, wait.command());
        if (redirection != null) {
          server().clients().endWait(client, redirection);
        }
      }
    }
  }

  @Override
  public void serveDuringScript() {
    components().bus.inbox().drainDuringScript();
  }

  @Override
  public void failOverBeforeShutdown() throws InterruptedException {
    if (!config.consensus.isOn()) {
      new ShutdownFailover(cluster, server()).run();
    }
  }

  /**
   * Returns the check with which a replica verifies its master before syncing. If the consensus
   * plugin is on, no check is needed, because that plugin chooses and verifies the master.
   */
  MasterCheck masterCheck() {
    return config.consensus.isOn() ? MasterCheck.NONE : new MasterGuard(cluster, server());
  }

  private void settingsChanged() {
    String announced = config.cluster.announceIp.value();
    if (!NodeText.isHost(announced)) {
      LOG.warn(
          "Ignoring cluster-announce-ip {}: it is not an address or a host name of at most 45"
              + " characters. Use cluster-announce-hostname",
          announced);
    }
    cluster.settingsChanged();
  }

  @Override
  public SlotCheck slots() {
    return redirects;
  }

  @Override
  public ShardRole shardRole() {
    return new ElectedRole(
        cluster,
        config,
        redirects.readAsReplica(),
        host::unsettled,
        () -> redirects.fence().elected(server().clients().all()));
  }

  @Override
  public SentKeys sentKeys() {
    return host.unsettled();
  }

  @Override
  public MessageRoute messages() {
    return this::forward;
  }

  private void forward(Call call, boolean toShard) {
    Request request = call.request();
    cluster.publish(new Body.Message(request.bytes(1), request.bytes(2)), toShard);
  }

  @Override
  public CommandHandler handler(String command) {
    return switch (command) {
      case "readonly" -> call -> readsFromReplica(call, true);
      case "readwrite" -> call -> readsFromReplica(call, false);
      case "debug" -> new Debugging(cluster);
      case "asking" ->
          call -> {
            call.client().asking(true);
            call.reply().ok();
          };
      case "cluster|setslot" ->
          new SetSlotCommand(cluster, adminCommands::replyToSetSlot, () -> components().openSlots);
      case "cluster|syncslots" -> call -> components().openSlots.syncSlots(call);
      case "cluster|migration" -> call -> components().migration.run(call);
      default -> subcommand(command.substring(command.indexOf('|') + 1));
    };
  }

  private static void readsFromReplica(Call call, boolean value) {
    call.client().options().readsFromReplica(value);
    call.reply().ok();
  }

  private CommandHandler subcommand(String name) {
    CommandHandler answer = queries.handlerFor(name);
    return answer != null
        ? answer
        : Objects.requireNonNull(
            adminCommands.handlerFor(name), () -> "no work for CLUSTER " + name);
  }

  @Override
  public int connections() {
    return components == null ? 0 : components.bus.connections();
  }

  @Override
  public long connectionBytes() {
    return components == null ? 0 : components.bus.unsentBytes();
  }

  /** Closes the cluster bus and ends imports, so that nothing changes this node's keys or slots. */
  void stop() {
    if (components != null) {
      components.bus.close();
      components.imports.stop();
    }
  }

  /** Called after the executor has stopped. */
  @Override
  public void close() throws IOException {
    if (components != null) {
      // Close the bus again, because a tick running during stop() may have opened a new connection.
      components.bus.close();
      components.writer.close();
      components.copies.close();
    }
    host.close();
    file.close();
  }
}
