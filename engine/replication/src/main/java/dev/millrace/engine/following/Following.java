package dev.millrace.engine.following;

import dev.millrace.aof.SegmentedLog;
import dev.millrace.engine.admin.BackgroundThread;
import dev.millrace.engine.admin.info.InfoSection;
import dev.millrace.engine.command.Client;
import dev.millrace.engine.command.Clients;
import dev.millrace.engine.command.CommandGroup;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.config.SystemMemory;
import dev.millrace.engine.core.Core;
import dev.millrace.engine.core.Dataset;
import dev.millrace.engine.following.age.AgeWatch;
import dev.millrace.engine.following.connection.MasterCheck;
import dev.millrace.engine.following.connection.MasterLinkSettings;
import dev.millrace.engine.following.delay.ApplyLimit;
import dev.millrace.engine.following.delay.ApplyLimitFile;
import dev.millrace.engine.following.delay.Delay;
import dev.millrace.engine.following.delay.DelayAtStart;
import dev.millrace.engine.following.delay.DelayDirectives;
import dev.millrace.engine.following.delay.LogReread;
import dev.millrace.engine.following.delay.StreamIntake;
import dev.millrace.engine.following.history.BaseFirst;
import dev.millrace.engine.following.history.BaseFirstObstacles;
import dev.millrace.engine.following.history.HistoryFetch;
import dev.millrace.engine.following.history.LagReturn;
import dev.millrace.engine.following.link.CurrentLink;
import dev.millrace.engine.following.link.MasterLink;
import dev.millrace.engine.following.queue.CatchUpPace;
import dev.millrace.engine.following.queue.MasterStreamQueue;
import dev.millrace.engine.following.queue.ReplicaPosition;
import dev.millrace.engine.following.queue.StreamPipes;
import dev.millrace.engine.following.rollback.Rejoin;
import dev.millrace.engine.following.rollback.Rollback;
import dev.millrace.engine.following.rollback.RollbackProgress;
import dev.millrace.engine.following.rollback.RollbackStart;
import dev.millrace.engine.following.state.ConditionFiles;
import dev.millrace.engine.following.stream.FailedCommands;
import dev.millrace.engine.following.stream.MasterStream;
import dev.millrace.engine.following.sync.BaseInstalls;
import dev.millrace.engine.following.sync.DatasetSwitch;
import dev.millrace.engine.following.sync.EarlyBase;
import dev.millrace.engine.following.sync.FullSyncStarter;
import dev.millrace.engine.following.sync.KeyspaceSwap;
import dev.millrace.engine.following.sync.LiveDataset;
import dev.millrace.engine.following.sync.PartialBaseKeeper;
import dev.millrace.engine.following.sync.SecondDatasetRoom;
import dev.millrace.engine.following.vetting.FormerDataset;
import dev.millrace.engine.following.vetting.LostMaster;
import dev.millrace.engine.following.vetting.MasterVetting;
import dev.millrace.engine.following.vetting.SelfRepair;
import dev.millrace.engine.following.vetting.SyncSpace;
import dev.millrace.engine.persistence.Storage;
import dev.millrace.engine.persistence.files.DiskUse;
import dev.millrace.engine.persistence.files.ReplacedFiles;
import dev.millrace.engine.persistence.lifecycle.BaseRequests;
import dev.millrace.engine.persistence.rdb.Snapshots;
import dev.millrace.engine.persistence.stream.CurrentAof;
import dev.millrace.engine.persistence.stream.StreamStore;
import dev.millrace.engine.pipeline.ExecutorCalls;
import dev.millrace.engine.pipeline.Periodic;
import dev.millrace.engine.pipeline.Slice;
import dev.millrace.engine.recovery.CommandTrial;
import dev.millrace.engine.recovery.PluginCommands;
import dev.millrace.engine.recovery.RacingLoad;
import dev.millrace.engine.recovery.RdbAux;
import dev.millrace.engine.recovery.RdbHistory;
import dev.millrace.engine.replication.ReplicasAtShutdown;
import dev.millrace.engine.replication.Serving;
import dev.millrace.engine.replication.resync.ReplicaLinks;
import dev.millrace.engine.replication.role.Failover;
import dev.millrace.engine.replication.role.Role;
import dev.millrace.engine.snapshot.RdbHeader;
import dev.millrace.engine.tracking.Tracking;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The entry point of this package: the server's role, and the replica side of replication.
 *
 * <p>Owned by: executor thread, unless noted otherwise.
 */
public final class Following implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Following.class);

  /**
   * Hooks into other packages for role and dataset changes.
   *
   * @param tracking invalidates client-side caches when the dataset is replaced
   * @param writeObstacle the reason why this replica could not accept writes as a master, or null
   * @param roleChanged called after each role change
   * @param fatal terminates the server
   */
  public record Listeners(
      Tracking tracking,
      Supplier<@Nullable String> writeObstacle,
      Runnable roleChanged,
      Runnable fatal) {}

  private final Core core;
  private final Storage storage;
  private final Serving masterSide;
  private final CurrentLink link;
  private final ExecutorCalls executor;

  private final MasterStream applier;
  private final Delay delay;
  private final ReplicaPosition position;
  private final KeyspaceSwap datasets;
  private final BaseFirst baseFirst;
  private final LagReturn lagReturn;
  private final SecondDatasetRoom room =
      new SecondDatasetRoom(SystemMemory.CURRENT::availableBytes);
  private final SelfRepair repair;
  private final MasterStreamQueue queue;
  private final RollbackProgress rollbackProgress;
  private final StreamOwnership ownership;
  private final ReplicaRole role;
  private final Failover failover;
  private final AgeWatch ageWatch;
  private final HistoryFetch historyFetch;
  private final MasterLinkSettings linkSettings;
  private final ObstacleReport obstacles;
  private final ConditionFiles conditionFiles;
  private final ApplyLimitFile limitFile;
  private final PartialBaseKeeper partialBase;

  /**
   * Creates the subsystem in the master role. The dispatcher that serves clients must already be
   * set.
   *
   * @param plugins the plugin commands, needed for replay during a rollback
   */
  public Following(
      Core core,
      Storage storage,
      Serving masterSide,
      CurrentLink link,
      MasterLinkSettings linkSettings,
      PluginCommands plugins,
      Listeners listeners) {
    this.core = core;
    this.storage = storage;
    this.masterSide = masterSide;
    this.link = link;
    this.linkSettings = linkSettings;
    Config config = core.config();
    Dataset dataset = core.dataset();
    Clients clients = core.clients();
    StreamStore store = storage.store();
    ReplicaLinks replication = masterSide.replication();
    executor = new ExecutorCalls(core.requests());
    rollbackProgress = new RollbackProgress(core.environment());
    ageWatch = newAgeWatch();
    conditionFiles = newConditionFiles();
    limitFile =
        new ApplyLimitFile(
            core.jobs(), config.persistence.logDirectory(), executor::submit, core.clock());
    partialBase = newPartialBaseKeeper();

    Client master = dataset.newInternalClient(clients.nextId());
    clients.master(() -> LinkPeer.of(master, link.get()));
    StreamPipes pipes =
        new StreamPipes(
            core.commands(),
            () -> newTrial(core, plugins),
            config.persistence.skipUnsupportedTypes::value);
    applier = newApplier(core, storage, master, listeners);
    delay =
        new Delay(
            config,
            store,
            applier,
            new StreamIntake(store.stream(), link::acknowledge),
            offset ->
                new LogReread(store.aof(), pipes.fromLog(core.requests()::wake), offset).start(),
            limitFile,
            dataset.clock,
            dataset.clock::fromWall);
    position = new ReplicaPosition(core.condition(), delay);
    queue =
        new MasterStreamQueue(
            core.environment(),
            link,
            applier,
            delay,
            position,
            core.condition(),
            store.stream(),
            clients,
            pipes,
            core.requests(),
            storage.snapshots()::isCongested,
            new CatchUpPace(storage.catchUp(), core.condition().age(), storage.catchUpPressure()));

    ownership =
        new StreamOwnership(
            config.replication, storage, replication, core.condition(), dataset, clients);
    LostMaster lostMaster =
        new LostMaster(clients, dataset.keyspace, store, core.environment()::nanoTime);
    datasets = newSwap(listeners.tracking());
    BaseFirstObstacles server =
        new BaseFirstObstacles(config, storage, dataset.keyspace, core.condition(), clients);
    baseFirst =
        new BaseFirst(server, link, replication.replicas(), datasets::countAsChanged, core.clock());
    lagReturn =
        new LagReturn(
            server,
            baseFirst,
            link,
            linkSettings,
            replication.counters(),
            room::fits,
            executor::submit);
    replication.gapReaders().closedWhile(baseFirst::isFetchExpected, link::isConnected);
    repair = newSelfRepair();
    LinkFollower follower = newFollower(lostMaster, linkSettings.masterCheck(), plugins);

    role =
        new ReplicaRole(
            config.replication,
            ownership,
            new LinkMaker(master, follower, linkSettings, replication.counters()),
            link,
            queue,
            position,
            core.loading(),
            lostMaster,
            listeners);
    failover = masterSide.newFailover(role);
    obstacles = new ObstacleReport(link, role);
    historyFetch = newHistoryFetch();
  }

  private ConditionFiles newConditionFiles() {
    return new ConditionFiles(
        core.config(),
        core.condition(),
        core.jobs(),
        storage.store().stream()::offset,
        executor::submit,
        core.clock());
  }

  private AgeWatch newAgeWatch() {
    return new AgeWatch(
        core.config(),
        core.condition(),
        storage,
        masterSide.replication().replicas(),
        link,
        linkSettings,
        executor,
        core.jobs(),
        core.clock());
  }

  private HistoryFetch newHistoryFetch() {
    return new HistoryFetch(
        core.config(),
        storage,
        masterSide.replication(),
        link,
        linkSettings,
        core.jobs(),
        baseFirst,
        core.condition().age(),
        ownership::wouldKeepHistory);
  }

  private PartialBaseKeeper newPartialBaseKeeper() {
    return new PartialBaseKeeper(
        storage.store().aof(),
        () -> DiskUse.scratchDirectory(core.config().persistence),
        new BackgroundThread(core.jobs(), executor::submit));
  }

  private KeyspaceSwap newSwap(Tracking tracking) {
    Dataset dataset = core.dataset();
    return new KeyspaceSwap(
        dataset,
        dataset.dispatching.serving(),
        storage.store().stream(),
        storage.snapshots(),
        core.scripts(),
        tracking);
  }

  private SelfRepair newSelfRepair() {
    return new SelfRepair(
        core.config().replication,
        link,
        position,
        core.dataset().keyspace,
        storage.store().aof(),
        executor,
        core.clock());
  }

  /**
   * Creates the master link's callbacks, including the two ways to replace the dataset: full sync
   * and rollback.
   */
  private LinkFollower newFollower(
      LostMaster lostMaster, MasterCheck masterCheck, PluginCommands plugins) {
    Config config = core.config();
    Dataset dataset = core.dataset();
    CurrentAof aof = storage.store().aof();
    Snapshots snapshots = storage.snapshots();
    ReplicaLinks replication = masterSide.replication();

    LiveDataset liveDataset =
        new LiveDataset(
            link,
            core.loading(),
            queue,
            position,
            datasets,
            storage.lifeCycle(),
            () -> snapshots.isRunning() || delay.isStillReadingLog(),
            replication,
            dataset.clock);
    DatasetSwitch datasetSwitch = new DatasetSwitch(executor, liveDataset, aof);
    Rollback rollback =
        new Rollback(
            config,
            plugins,
            executor,
            new RollbackStart(
                config,
                storage.lifeCycle(),
                aof,
                replication,
                core.condition(),
                dataset.keyspace,
                liveDataset),
            liveDataset,
            datasetSwitch,
            aof,
            rollbackProgress,
            new SecondDatasetRoom(SystemMemory.CURRENT::availableBytes));
    SyncSpace space =
        new SyncSpace(storage, new ReplacedFiles(config.persistence::rdbFile), executor);
    return new LinkFollower(
        ownership,
        link,
        queue,
        position,
        new FullSyncStarter(
            config,
            executor,
            liveDataset,
            dataset.keyspace,
            aof,
            datasetSwitch,
            new BaseInstalls(lostMaster, baseFirst),
            partialBase,
            room),
        baseFirst,
        new Rejoin(executor, replication::history, rollback),
        new MasterVetting(
            ageWatch,
            space,
            new FormerDataset(config, dataset.keyspace, storage, space, masterCheck, executor),
            lostMaster,
            config,
            dataset.keyspace::sourceFacts,
            executor),
        repair,
        executor);
  }

  public Role role() {
    return role;
  }

  /** Called when startup has found an existing AOF to continue. */
  public void recovered() {
    role.recovered();
  }

  /** Called before the first client is served. A replica then reports a link that is down. */
  public void beforeLoad() {
    role.beforeLoad();
    partialBase.restore();
  }

  /** Whether this replica was stuck, or lacked a write, when it stopped. Only during the load. */
  public boolean hadFault() {
    return conditionFiles.hasSaved();
  }

  /** Creates what asks the configured master for its base during the start. */
  public RacingLoad newEarlyBase() {
    return new EarlyBase(
        core.environment(),
        core.config(),
        core.dataset(),
        core.loading(),
        storage,
        baseFirst,
        datasets,
        partialBase,
        follower ->
            new MasterLink(
                role.master(), follower, linkSettings, masterSide.replication().counters()));
  }

  /**
   * Called after the dataset is loaded. Starts replicating from the configured master, if any.
   *
   * @param log the AOF that the dataset was loaded from, if any
   * @param offset the dataset's replication offset
   * @param database the database selected at that offset
   */
  public void start(@Nullable SegmentedLog log, long offset, int database) throws IOException {
    boolean isReplica = role.master().isSet();
    ApplyLimit saved =
        log == null
            ? ApplyLimit.NONE
            : ApplyLimitFile.read(core.config().persistence.logDirectory());
    limitFile.restore(saved);
    if (isReplica) {
      restoreOrigin(log, offset);
    }
    ageWatch.start(isReplica && log != null);
    if (isReplica && log != null && DelayAtStart.isEnabled(core.config())) {
      storage.store().stream().databaseAtEnd(offset < log.writtenOffset() ? -1 : database);
      DelayAtStart.resume(delay, log, offset, database, saved, core.clock());
    } else {
      storage.store().stream().databaseAtEnd(database);
    }
    if (isReplica) {
      role.follow(role.master());
    } else if (log != null && offset < log.writtenOffset()) {
      LOG.warn(
          "Completing the promotion of a delayed replica at its limit, offset {}. The writes up to"
              + " offset {} are discarded",
          offset,
          log.writtenOffset());
      core.condition().diverged();
      ownership.becomeMaster();
    } else if (core.dataset().keyspace.hasLocalWrites()) {
      // This server was a writable replica and is now starting as a master. The writes that clients
      // made on it are not in its replication stream, so it needs a new replication history.
      ownership.becomeMaster();
    }
  }

  /** Restores what the loaded RDB file says about where the dataset came from. */
  private void restoreOrigin(@Nullable SegmentedLog log, long offset) throws IOException {
    if (log != null && log.bases().isEmpty()) {
      return;
    }
    Path loaded = log == null ? core.config().persistence.rdbFile() : log.bases().getFirst().path();
    Map<String, String> aux = RdbAux.of(loaded, core.config());
    if (aux.containsKey(RdbHeader.ReplicationPoint.SYNC_LESS)) {
      role.loadedWithoutOlderKeys();
    }
    if (log == null && RdbHistory.isOfSyncedReplica(aux, ownership.history(), offset)) {
      core.condition().synced();
    }
  }

  /** The replication commands, for both masters and replicas. */
  public CommandGroup commands() {
    return masterSide.commands(role, failover, delay::delayedApply, linkSettings::ownAddress);
  }

  /** The Replication section of INFO. */
  public InfoSection infoSection() {
    MasterFacts facts =
        new MasterFacts(
            core.config(),
            link,
            queue,
            core.condition(),
            delay,
            storage.store().stream(),
            core.clock()::wallMillis,
            rollbackProgress,
            ageWatch);
    return masterSide.infoSection(
        role,
        failover,
        out -> {
          facts.write(out, role);
          if (role.link() != null) {
            baseFirst.write(out);
          }
          obstacles.write(out);
          historyFetch.write(out);
        });
  }

  /** The replicas that a shutdown waits for. */
  public ReplicasAtShutdown replicasAtEnd() {
    return masterSide.replicasAtEnd(failover);
  }

  /** Whether this is a replica that has caught up with its master. Any thread. */
  public boolean isCurrent() {
    return ageWatch.isCurrent();
  }

  /** The task that applies commands received from the master. */
  public Slice applyTask() {
    return queue;
  }

  /**
   * Returns a periodic job that tracks this replica's data age. The job also tells the master
   * whether this replica could accept writes after a failover, repairs the dataset, and fetches
   * older segments.
   */
  public Periodic statusJob() {
    return nowMillis -> {
      ageWatch.tick(nowMillis);
      baseFirst.tick(nowMillis);
      lagReturn.tick(nowMillis);
      repair.tick(nowMillis);
      obstacles.tick(nowMillis);
      historyFetch.tick(nowMillis);
    };
  }

  /**
   * Runs after each executor loop iteration. Reports the fsynced offset to the master, advances a
   * FAILOVER, and updates the replica's state files.
   */
  public void endOfRound() {
    link.acknowledgeDurable(
        Math.min(storage.durability().durableOffset(), storage.store().stream().offset()));
    failover.endOfRound();
    ageWatch.update();
    conditionFiles.writeIfDue();
    partialBase.discardIfUnusable(role.master().isSet());
    // A promoted replica may still have writes in its AOF that MILLRACE APPLY UNTIL held back. A
    // restart must not apply them. So keep the limit on disk until a new base snapshot has replaced
    // that AOF.
    if (!storage.baseRequests().has(BaseRequests.Cause.PROMOTION)) {
      delay.updateSavedLimit();
    }
  }

  /** Registers validators for changes to {@code repl-apply-delay} and {@code repl-apply-until}. */
  public void watchDirectives() {
    new DelayDirectives(core.config(), delay).register();
  }

  /** Closes the master link at shutdown. Must not be called on the executor thread. */
  public void stop() throws InterruptedException {
    role.stop(executor);

    executor.run(historyFetch::cancel);
    executor.run(ageWatch::stop);
  }

  /** Frees all resources. The executor must have stopped. */
  @Override
  public void close() {
    applier.close();
    delay.close();
    queue.close();
    ageWatch.close();
    historyFetch.cancel();
    conditionFiles.close();
    limitFile.close();
    partialBase.close();
  }

  private static MasterStream newApplier(
      Core core, Storage storage, Client master, Listeners listeners) {
    Dataset dataset = core.dataset();
    return new MasterStream(
        dataset.dispatching.serving(),
        storage.store().stream(),
        dataset.keyspace,
        master,
        dataset.clock,
        storage.digests(),
        new FailedCommands(
            core.condition(),
            dataset.dispatching.serving().unexpectedErrors(),
            new FailedPropagation(core.config().replication, listeners.fatal())));
  }

  private static CommandTrial newTrial(Core core, PluginCommands plugins) {
    CommandTrial trial = new CommandTrial(core.environment(), core.config(), plugins);
    // Only a full sync changes the facts, and it ends the stream that this trial checks.
    trial.sourceFacts(core.dataset().keyspace.sourceFacts());
    return trial;
  }
}
