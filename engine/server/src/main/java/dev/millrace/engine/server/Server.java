package dev.millrace.engine.server;

import dev.millrace.engine.admin.BackgroundThread;
import dev.millrace.engine.admin.ConfigCommands;
import dev.millrace.engine.admin.DebugActions;
import dev.millrace.engine.admin.InfoSections;
import dev.millrace.engine.admin.OffExecutor;
import dev.millrace.engine.command.Clients;
import dev.millrace.engine.command.CommandTable;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.net.NetworkServer;
import dev.millrace.engine.part.ServerParts;
import dev.millrace.engine.part.SharedParts;
import dev.millrace.engine.persistence.Snapshots;
import dev.millrace.engine.pipeline.Dispatcher;
import dev.millrace.engine.pipeline.Executor;
import dev.millrace.engine.pipeline.ExecutorCalls;
import dev.millrace.engine.pipeline.ReplicationStream;
import dev.millrace.engine.pipeline.ReplyGate;
import dev.millrace.engine.pipeline.RequestRing;
import dev.millrace.engine.pipeline.Statistics;
import dev.millrace.engine.protocol.RequestLimits;
import dev.millrace.engine.replication.Replication;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One server: its parts, wired; started by {@link #start}, ended by {@link #stop}.
 *
 * <p>ARCHITECTURE.md names its threads, and what each owns.
 */
public final class Server {
  private static final Logger LOG = LoggerFactory.getLogger(Server.class);

  final Config config;
  private final Dataset dataset;
  private final Clients clients = new Clients();
  private final CommandTable commands = new CommandTable();
  private final Statistics statistics = new Statistics();
  private final OomScore oomScore;
  private final RequestRing requests = new RequestRing(RequestRing.BATCHES);
  private final TlsDirectives tls;
  private final RequestLimits limits = new RequestLimits();
  private final ReplicationStream stream;
  private final ReplyGate gate;
  private final SnapshotParts snapshotParts;
  private final Snapshots snapshots;
  private final Replication replication;
  private final Guards guards;
  private final ClientParts clientParts;
  private final HousekeepingParts regular;
  private final Dispatcher dispatcher;
  private final Executor executor;
  private final NetworkServer network;
  private final Entrances entrances;
  private final long startedMillis;
  private final Gauges gauges;
  private final InfoSections info;
  private final DebugActions debug;
  private final PersistenceParts persistenceParts;
  final Supervision supervision;
  private final LogChanges logs;
  private final LogDirectories directories;
  private final Loading loading = new Loading();
  final CurrentLink link = new CurrentLink();
  private final PausedExpiry pausedExpiry;
  private final ApplyParts applying;
  private final ReplicaRole role;
  private final StreamParts streamParts;
  private final ScriptParts scripts;
  private final ReplicationParts replicationParts;
  private final OwnClient ownClient;
  private final ServerParts parts;
  private final CountDownLatch ended = new CountDownLatch(1);
  private final Runnable onFatal;
  private final StartLoading starting;
  private @Nullable Thread executorThread;

  /**
   * Finds where the stream goes on and wires the parts; nothing runs, nothing is loaded yet.
   *
   * @param onFatal what to do when a thread the server cannot go on without has ended
   * @param onShutdown what SHUTDOWN does: begins the end on another thread, and returns
   * @throws IOException when the data directory cannot be used, or holds damage: what and where
   */
  public Server(Config config, ServerParts parts, Runnable onFatal, Runnable onShutdown)
      throws IOException {
    this(config, parts, Supervision.NONE, onFatal, onShutdown);
  }

  /** The same, with somebody who waits to hear how it gets on. */
  Server(
      Config config,
      ServerParts parts,
      Supervision supervision,
      Runnable onFatal,
      Runnable onShutdown)
      throws IOException {
    this.config = config;
    this.parts = parts;
    this.supervision = supervision;
    this.onFatal = onFatal;
    directories = new LogDirectories(config);
    tls = new TlsDirectives(config, this::network);
    clients.onError(statistics::errorReplied);
    oomScore = new OomScore(OomScore.OF_THIS_PROCESS, config.server, link::isSet);
    this.dataset = new Dataset(config, clients);
    this.startedMillis = dataset.clock.getAsLong();
    pausedExpiry = new PausedExpiry(clients, dataset, loading, link::isSet);
    clients.onPause(pausedExpiry::paused);
    clientParts = new ClientParts(config, commands, dataset, clients, statistics);
    scripts = new ScriptParts(config, commands, dataset.replies, () -> dispatching().scripts());
    gauges = new Gauges(config, dataset, loading, clientParts.eviction, scripts.footprint);
    dataset.onLibrary = source -> scripts.libraries.load(source, true);
    parts.join(new SharedParts(dataset.types, dataset.scratch));
    parts.prepare(config);
    ownClient = new OwnClient(dataset, commands, this::dispatching);
    declareCommands(parts);
    RenamedCommands.rename(config, commands);
    dataset.effects.renames(commands.typed().any());
    Users.load(config, clientParts.access);
    Startup startup = Startup.find(config, directories);
    streamParts =
        new StreamParts(config, startup.offset(), offset -> requests.wake(), newJournalWatch());
    stream = streamParts.stream;
    snapshotParts = newSnapshotParts();
    snapshots = snapshotParts.snapshots;
    logs = newLogChanges();
    gate = new ReplyGate(logs.keeper::durableOffset);
    replicationParts = newReplicationParts(startup);
    replication = replicationParts.replication;
    persistenceParts = newPersistenceParts(onShutdown);
    guards = newGuards();
    dispatcher = newDispatcher(parts);
    applying = newApplyParts();
    role = newRole(parts);
    network =
        new NetworkServer(
            NetworkDirectives.options(config.network), limits, commands.typed(), intake());
    entrances = new Entrances(config, network, tls, clientParts.access, directories);
    regular = newHousekeeping(parts);
    info = newInfoSections();
    parts.settle(
        clientParts.surroundings(requests::submit, tls, ownClient, role, replication, gate));
    debug = newDebugActions();
    executor = newExecutor();
    scripts.engine.others(executor::serveOthers);
    Rounds rounds = newRounds();
    executor.between(
        List.of(replication, clientParts.eviction, regular.housekeeping, info.rates(), guards.heap),
        rounds.slices(),
        rounds::ended);
    dispatcher.atUnitEnd(rounds::unitEnded);
    dispatcher.checkAccess(clientParts.access);
    if (startup.log() != null) {
      logs.keeper.goOn(startup.log());
      role.recovered();
    }
    watchDirectives();
    starting = newStartLoading(startup);
  }

  private JournalWatch newJournalWatch() {
    return new JournalWatch(
        config.persistence, () -> logs.keeper.isForReplicas(), requests::wake, onFatal);
  }

  private LogChanges newLogChanges() {
    return new LogChanges(
        config,
        directories,
        streamParts,
        snapshotParts,
        requests,
        () -> replication.history(),
        () -> applying.position,
        loading,
        () -> dispatcher.flushEffects());
  }

  private SnapshotParts newSnapshotParts() {
    return new SnapshotParts(
        config,
        dataset,
        requests,
        stream,
        () -> replication.history(),
        () -> applying.position,
        scripts.libraries::sources,
        startedMillis);
  }

  private PersistenceParts newPersistenceParts(Runnable onShutdown) {
    return new PersistenceParts(
        config,
        dataset,
        directories,
        streamParts,
        snapshotParts,
        logs,
        replication,
        clients,
        loading,
        () -> applying.position,
        supervision,
        () -> {
          scripts.engine.end();
          onShutdown.run();
        });
  }

  private StartLoading newStartLoading(Startup startup) throws IOException {
    return new StartLoading(
        config,
        dataset,
        commands,
        startup,
        new RedisLogImport(
            config, dataset.clock, snapshotParts.bases, snapshots, replication, logs.keeper),
        new RoleAtStart(config, dataset.clock, stream, applying.delay, role),
        loading,
        pausedExpiry,
        executor::serveBetweenKeys);
  }

  private Rounds newRounds() {
    return new Rounds(
        dataset.keyspace,
        clientParts,
        snapshotParts,
        logs,
        replicationParts,
        persistenceParts,
        applying,
        regular.housekeeping.unlessStopped(regular.expiry),
        guards.memory);
  }

  private ReplicationParts newReplicationParts(Startup startup) {
    return new ReplicationParts(
        config,
        clients,
        dataset.clock,
        requests,
        streamParts,
        snapshotParts,
        startup,
        logs.starter::startForReplicas,
        logs.kept,
        () -> applying.position,
        () -> role);
  }

  private ApplyParts newApplyParts() {
    return new ApplyParts(
        config,
        dataset,
        clients,
        commands,
        dispatcher,
        requests,
        streamParts,
        link,
        snapshotParts.digests::look,
        () -> persistenceParts.bases.isToCome() && !snapshots.isRunning(),
        onFatal);
  }

  private ReplicaRole newRole(ServerParts parts) {
    DatasetExchange datasets =
        new DatasetExchange(dataset, dispatcher, stream, snapshots, scripts, clientParts.tracking);
    return new RoleParts(
            config,
            parts,
            dataset,
            clients,
            requests,
            loading,
            applying,
            streamParts,
            snapshots,
            logs,
            replicationParts,
            datasets,
            new LinkSettings(config, () -> network, tls, parts::nodeName),
            oomScore::roleChanged,
            onFatal)
        .role;
  }

  private void declareCommands(ServerParts parts) {
    OffExecutor files = new BackgroundThread(requests::submit);
    commands
        .of(config.mode())
        .on(dataset.keyspace.hashing())
        .around(parts::around)
        .addAll(
            CommandGroups.values(config, dataset, () -> persistenceParts.persistence.flushingAll()),
            CommandGroups.units(
                scripts,
                config.persistence.rdbcompression::value,
                call -> dispatching().transactions().exec(call)),
            CommandGroups.replication(
                () -> replication,
                () -> role,
                () -> replicationParts.failover,
                () -> snapshotParts.digests,
                () -> applying.delay.applying(),
                clients,
                scripts.once),
            CommandGroups.connections(config, clientParts, clients, link::isSet),
            CommandGroups.server(
                config,
                newConfigCommands(files),
                clients,
                dataset,
                () -> persistenceParts.persistence,
                () -> persistenceParts.lifecycle,
                () -> debug,
                parts.membership()),
            CommandGroups.migration(
                config,
                clients,
                dataset,
                new BackgroundThread(requests::submit),
                tls.layer(config.tls.cluster),
                ownClient),
            CommandGroups.monitoring(gauges),
            CommandGroups.messages(clientParts.messaging, () -> replication, parts.membership()),
            CommandGroups.users(config, clientParts.access, clients, files),
            parts.commands(),
            CommandGroups.info(() -> parts.sections(info.all())));
  }

  private ConfigCommands newConfigCommands(OffExecutor files) {
    return new ConfigCommands(
        config,
        clients,
        files,
        () -> Users.lines(config, clientParts.access),
        List.of(
            () -> info.reset(),
            () -> network.resetStatistics(),
            () -> replication.resetStatistics(),
            () -> snapshots.resetStatistics()),
        loading::isUnderWay);
  }

  private Guards newGuards() {
    return new Guards(
        config,
        dataset,
        clients,
        clientParts,
        () -> streamParts.backlog.retainBytes() + scripts.footprint.countedBytes(),
        stream,
        persistenceParts.saves::forbidWrites,
        replication,
        link,
        loading,
        logs.keeper::stateForWrites,
        () -> dispatching().flushEffectsSoFar());
  }

  private HousekeepingParts newHousekeeping(ServerParts parts) {
    return new HousekeepingParts(
        config,
        dataset,
        clients,
        statistics,
        gauges,
        guards.memory,
        scripts,
        clientParts.messaging,
        streamParts,
        replication,
        persistenceParts.due,
        parts,
        startedMillis);
  }

  private DebugActions newDebugActions() {
    return new DebugParts(
            config,
            dataset,
            commands,
            directories,
            scripts,
            streamParts,
            snapshotParts,
            logs,
            requests,
            dispatcher,
            applying,
            replication,
            regular,
            persistenceParts,
            loading)
        .actions;
  }

  private InfoSections newInfoSections() {
    return new InfoSections(
        config,
        new ServerFacts(
            startedMillis,
            supervision,
            entrances,
            network,
            replication,
            snapshots,
            loading,
            persistenceParts.lifecycle,
            parts.membership()),
        gauges.memory,
        gauges.memoryPeak,
        persistenceParts.facts,
        new ReplicationFacts(
            replication, replicationParts.failover, streamParts.log, applying.facts, dataset.clock),
        clients,
        clientParts.messaging,
        clientParts.tracking,
        commands,
        statistics,
        dataset.keyspace,
        gauges.latency,
        dataset.clock);
  }

  /** Has what can be set while the server runs be in effect, now and when it changes. */
  private void watchDirectives() {
    new LogDirectives(
            config.persistence,
            streamParts.log,
            logs.keeper,
            stream,
            gate,
            persistenceParts.appendOnly,
            applying.delay,
            loading)
        .watch();
    new DelayDirectives(config, applying.delay).watch();
    new MemoryDirectives(config.memory, dataset.keyspace).watch(guards.memory::limitChanged);
    NetworkDirectives.watch(config.network, limits, clientParts.messaging.outbox());
    entrances.watch();
    oomScore.watch();
  }

  private Executor newExecutor() {
    return new Executor(
        requests,
        dispatcher,
        clients,
        stream,
        gate,
        dataset.clock,
        dataset.keyspace,
        clientParts.messaging.outbox(),
        () -> !snapshots.isCongested(),
        network::wakeLoops);
  }

  /** The dispatcher at work: that of a replay of the log while there is one. */
  Dispatcher dispatching() {
    Dispatcher replaying = dataset.replaying;
    return replaying != null ? replaying : dispatcher;
  }

  private Dispatcher newDispatcher(ServerParts parts) {
    return parts.guided(
        new Dispatcher(
            dataset.call,
            dataset.effects,
            stream,
            statistics,
            parts.gatekeepers(List.of(guards)),
            parts.observers(List.of(new OwnObservers(gauges, clientParts)))));
  }

  private ClientIntake intake() {
    return new ClientIntake(
        requests,
        clients,
        dataset.watches,
        dataset.replies,
        statistics,
        dataset.clock,
        () -> guards.heap.admitsClients() ? config.network.maxclients.value() : 0,
        clientParts.messaging.outbox(),
        clientParts.access,
        client -> {
          clientParts.forget(client);
          clientParts.eviction.forget(client);
          replication.disconnected(client);
        });
  }

  /** What the signals do that ask for the end of this server. */
  StopSignals stopSignals() {
    return new StopSignals(
        config.server,
        persistenceParts.lifecycle,
        requests::submit,
        scripts.engine::end,
        directories);
  }

  private NetworkServer network() {
    return network;
  }

  /**
   * Starts the threads, listens, and waits until the dataset is loaded. When it fails, {@link
   * #stop} is still to be called.
   *
   * @throws IOException when it cannot listen, or what is on disk cannot be loaded: what and where
   */
  public void start() throws IOException {
    streamParts.ring.start();
    Thread thread =
        ExecutorThread.of(
            () -> {
              starting.run();
              executor.run();
              dataset.handOver();
            },
            onFatal);
    executorThread = thread;
    streamParts.backlog.handOver();
    dataset.handOver();
    thread.start();
    entrances.open();
    starting.listening();
    if (starting.await()) {
      LOG.info("Ready to accept connections on port {}", port());
    }
  }

  /** The port clients connect to; where there is no other, that for TLS. */
  public int port() {
    return entrances.port();
  }

  /**
   * Asks for the end as SIGTERM does: replicas catch up, and what is to be saved is saved. Then the
   * server tells its exit, and {@link #stop} is to follow.
   *
   * @param goesOn told when something failed, and it serves on
   */
  public void prepareStop(Runnable goesOn) {
    stopSignals().end(config.server.shutdownOnSigterm.value(), goesOn);
  }

  /**
   * Ends the server in order: no more requests, everything in the stream on disk and forced, a
   * clean stop noted, so that replicas go on by PSYNC after the next start.
   *
   * @return false when the log could not be brought to disk
   */
  public boolean stop() throws IOException, InterruptedException {
    directories.ending(true);
    // A loading or a script that goes on would keep the executor from all that follows.
    starting.abandon();
    scripts.engine.end();
    network.stop();
    parts.close();
    role.stop();
    ExecutorCalls calls = new ExecutorCalls(requests);
    calls.run(snapshots::cancel);
    logs.end(calls);
    streamParts.awaitDrained(requests::submit);
    executor.stop();
    Thread thread = executorThread;
    if (thread != null) {
      thread.join();
    }
    boolean kept = logs.keeper.isKept();
    replicationParts.close();
    streamParts.close();
    applying.close();
    clientParts.close();
    scripts.close();
    dataset.close();
    directories.close();
    ended.countDown();
    return kept;
  }

  /** Waits until {@link #stop} is done. */
  public void awaitEnd() throws InterruptedException {
    ended.await();
  }
}
