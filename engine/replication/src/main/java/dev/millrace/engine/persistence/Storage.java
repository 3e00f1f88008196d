package dev.millrace.engine.persistence;

import dev.millrace.aof.SegmentedLog;
import dev.millrace.backlog.Environment;
import dev.millrace.backlog.StreamBounds;
import dev.millrace.engine.admin.BackgroundThread;
import dev.millrace.engine.admin.Persistence;
import dev.millrace.engine.admin.info.InfoSection;
import dev.millrace.engine.admin.info.PersistenceInfo;
import dev.millrace.engine.command.Client;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.config.PersistenceSettings;
import dev.millrace.engine.core.CatchUp;
import dev.millrace.engine.core.Core;
import dev.millrace.engine.core.Dataset;
import dev.millrace.engine.persistence.files.LogDirectories;
import dev.millrace.engine.persistence.lifecycle.AbandonedMark;
import dev.millrace.engine.persistence.lifecycle.AofCreator;
import dev.millrace.engine.persistence.lifecycle.AofDurability;
import dev.millrace.engine.persistence.lifecycle.AofLifeCycle;
import dev.millrace.engine.persistence.lifecycle.BaseRequests;
import dev.millrace.engine.persistence.lifecycle.Bases;
import dev.millrace.engine.persistence.lifecycle.LogLocations;
import dev.millrace.engine.persistence.lifecycle.LogState;
import dev.millrace.engine.persistence.lifecycle.StandaloneAof;
import dev.millrace.engine.persistence.pressure.CatchUpPressure;
import dev.millrace.engine.persistence.pressure.DiskPressure;
import dev.millrace.engine.persistence.pressure.DiskWaits;
import dev.millrace.engine.persistence.pressure.JournalProgress;
import dev.millrace.engine.persistence.rdb.DigestsAtOffset;
import dev.millrace.engine.persistence.rdb.ForeignDumps;
import dev.millrace.engine.persistence.rdb.RdbHeaders;
import dev.millrace.engine.persistence.rdb.RdbSaves;
import dev.millrace.engine.persistence.rdb.ReplacedDatasets;
import dev.millrace.engine.persistence.rdb.SnapshotSettings;
import dev.millrace.engine.persistence.rdb.Snapshots;
import dev.millrace.engine.persistence.rewrite.LogRepair;
import dev.millrace.engine.persistence.rewrite.Rewrites;
import dev.millrace.engine.persistence.rewrite.WritePeak;
import dev.millrace.engine.persistence.stream.BackgroundCompression;
import dev.millrace.engine.persistence.stream.CurrentAof;
import dev.millrace.engine.persistence.stream.DatasetPosition;
import dev.millrace.engine.persistence.stream.JournalWatch;
import dev.millrace.engine.persistence.stream.StreamStore;
import dev.millrace.engine.persistence.stream.WriteTimes;
import dev.millrace.engine.pipeline.Periodic;
import dev.millrace.engine.pipeline.RequestRing;
import dev.millrace.engine.pipeline.Slice;
import java.io.IOException;
import java.util.function.BooleanSupplier;

/**
 * The entry point of this package: the AOF, snapshots and saves of one server. {@link DiskWaits}
 * makes clients wait for them, and {@link StorageShutdown} ends them.
 *
 * <p>Owned by: executor thread, unless a method states otherwise.
 */
public final class Storage {

  private final Environment environment;
  private final Core core;
  private final StreamBounds bounds;
  private final LogDirectories directories;
  private final StreamStore store;
  private final Snapshots snapshots;
  private final Bases bases;
  private final DigestsAtOffset digests;
  private final AofLifeCycle lifeCycle;
  private final AofCreator creator;
  private final SaveRequests saveRequests;
  private final BaseRequests baseRequests;
  private final ServerPersistence persistence;
  private final LogRepair repair;
  private final BackgroundCompression compression;
  private final CatchUp catchUp;
  private final Rewrites rewrites;
  private final CatchUpPressure catchUpPressure;
  private final DiskWaits waits;
  private final StorageShutdown shutdown;
  private final WriteTimes writeTimes;
  private final ReplacedDatasets replacedDatasets;
  private final ForeignDumps dumps;
  private final DumpWatch dumpWatch;
  private final AbandonedMark abandoned;
  private final WritePeak peak = new WritePeak();

  /**
   * Does no I/O and starts no thread.
   *
   * @param fatal stops the server when the AOF cannot meet its durability guarantee
   */
  public Storage(Core core, StreamBounds bounds, Runnable fatal) {
    this.bounds = bounds;
    this.environment = core.environment();
    this.core = core;
    Config config = core.config();
    Dataset dataset = core.dataset();
    RequestRing requests = core.requests();
    directories = new LogDirectories(environment, config);
    store =
        new StreamStore(environment, bounds, config, core.condition(), offset -> requests.wake());
    DatasetPosition position = store.position();
    CurrentAof aof = store.aof();

    dumps = new ForeignDumps(environment, config, directories, () -> abandonedMark().isLeft());
    RdbHeaders headers =
        new RdbHeaders(
            dataset.clock,
            dataset.keyspace,
            position,
            dumps,
            () -> !config.replication.replicaof.value().isSet());
    snapshots = newSnapshots();
    snapshots.libraries(core.scripts().libraries()::sources);
    RdbSaves saves = newSaves(headers);
    replacedDatasets = new ReplacedDatasets(config, snapshots, position, headers);
    digests =
        new DigestsAtOffset(
            environment,
            snapshots,
            position::offset,
            config.persistence::directory,
            headers::ofFile,
            config.server.databases.intValue());

    lifeCycle =
        new AofLifeCycle(
            config,
            aof,
            store.backlog(),
            store.stream(),
            () -> dataset.dispatching.serving().flushEffects());
    bases = new Bases(snapshots, lifeCycle::mayBeginBase, position::cut, headers::ofBase);
    aof.reportFailuresTo(
        new JournalWatch(config.persistence, lifeCycle::isNeededByClients, requests::wake, fatal));
    LogLocations places = new LogLocations(environment, config, directories, position::history);
    creator =
        new AofCreator(lifeCycle, aof, places, snapshots, headers, core.jobs(), requests::submit);
    saveRequests = new SaveRequests(config.persistence, dataset.call, snapshots, saves);
    baseRequests =
        new BaseRequests(
            lifeCycle,
            aof,
            creator,
            bases,
            snapshots,
            new BaseRequests.DatasetState(position, core.condition(), core.loading()),
            () -> new StandaloneAof(environment, config, directories),
            environment::monotonicMillis);
    persistence =
        new ServerPersistence(
            dataset.call, dataset.clock, snapshots, saves, saveRequests, baseRequests, bases);
    BackgroundThread checker = new BackgroundThread(core.jobs(), requests::submit);
    abandoned = new AbandonedMark(config.persistence, lifeCycle, checker);
    dumpWatch = new DumpWatch(dumps, lifeCycle, checker);
    repair =
        new LogRepair(
            aof, baseRequests, checker, position::offset, config.persistence.aofScrubRate::value);
    LastBase lastBase = new LastBase(baseRequests, aof, position, repair);
    compression = new BackgroundCompression(environment, config.persistence, aof);

    DiskPressure pressure =
        new DiskPressure(
            new JournalProgress(config.persistence, store, lifeCycle, snapshots, core.commit()),
            environment::nanoTime);
    catchUp = new CatchUp(core.condition().age(), environment::nanoTime, bounds.blockBytes());
    rewrites = newRewrites();
    catchUpPressure = new CatchUpPressure(store, snapshots, rewrites);
    writeTimes = new WriteTimes(core.jobs(), store, dataset.clock, requests::submit);
    waits =
        new DiskWaits(
            config.persistence,
            core.clients(),
            core.commit(),
            store,
            lifeCycle,
            snapshots,
            pressure,
            this::sharesExecutorsCore);
    shutdown = newShutdown(lastBase, checker);
  }

  private StorageShutdown newShutdown(LastBase lastBase, BackgroundThread checker) {
    return new StorageShutdown(
        core,
        store,
        lifeCycle,
        snapshots,
        saveRequests,
        baseRequests,
        dumps,
        dumpWatch,
        repair,
        lastBase,
        compression,
        writeTimes,
        checker,
        abandoned);
  }

  private Snapshots newSnapshots() {
    PersistenceSettings settings = core.config().persistence;
    return new Snapshots(
        core.dataset().keyspace,
        core.dataset().effects::isSealed,
        core.requests(),
        core.jobs(),
        () -> SnapshotSettings.options(environment, settings, this::snapshotRate));
  }

  private RdbSaves newSaves(RdbHeaders headers) {
    DatasetPosition position = store.position();
    return new RdbSaves(
        snapshots,
        core.config().persistence::rdbFile,
        () -> headers.ofFile(position.offset(), abandonedMark().auxFields()),
        dumps,
        position::history,
        core.startedMillis(),
        core.dataset().clock::wallMillis);
  }

  private boolean sharesExecutorsCore() {
    return core.config().network.executorAffinity.value() && core.requests().isLoadLight();
  }

  private Rewrites newRewrites() {
    return new Rewrites(
        core.config().persistence,
        store,
        snapshots,
        saveRequests.saves(),
        bases,
        baseRequests,
        peak,
        catchUp,
        core.shutdown()::isInProgress);
  }

  /** The replication stream, with its backlog and its AOF. */
  public StreamStore store() {
    return store;
  }

  /** The AOF directories that this server has locked. Any thread. */
  public LogDirectories directories() {
    return directories;
  }

  public AbandonedMark abandonedMark() {
    return abandoned;
  }

  public ForeignDumps dumps() {
    return dumps;
  }

  public Snapshots snapshots() {
    return snapshots;
  }

  public StreamBounds bounds() {
    return bounds;
  }

  public Bases bases() {
    return bases;
  }

  public DigestsAtOffset digests() {
    return digests;
  }

  public WriteTimes writeTimes() {
    return writeTimes;
  }

  public AofLifeCycle lifeCycle() {
    return lifeCycle;
  }

  public BaseRequests baseRequests() {
    return baseRequests;
  }

  /** Sets the callback that disconnects replicas when the AOF they read is replaced. */
  public void setDisconnectReaders(Runnable action) {
    creator.setDisconnectReaders(action);
  }

  /** The AOF that a restart would load. */
  public AofDurability durability() {
    return lifeCycle;
  }

  /** The implementation of SAVE, BGSAVE and BGREWRITEAOF. */
  public Persistence persistence() {
    return persistence;
  }

  /** Whether {@code appendonly} was turned on, but the persistent AOF has not been created yet. */
  public boolean isStartingLog() {
    return baseRequests.isStartingForRestart();
  }

  /** Whether a snapshot other than an RDB file save is running. */
  public boolean isWritingBase() {
    return snapshots.isRunning() && !saveRequests.saves().isSaving();
  }

  /** Whether writes are refused because the last save failed. */
  public boolean lastSaveForbidsWrites() {
    return saveRequests.forbidWrites();
  }

  /**
   * Called before FLUSHALL. If the flush requires an RDB save, holds the reply until the save ends.
   */
  public void flushingAll() {
    if (core.loading().isBlocking() && lifeCycle.isAppendonlyOn()) {
      // The AOF is being replayed.
      return;
    }
    BooleanSupplier isUnsaved = persistence.flushingAll();
    Client client = core.dataset().call.current();
    if (isUnsaved != null && client != null) {
      waits.replyGate().holdWhile(client, isUnsaved);
    }
  }

  /**
   * Returns the snapshot rate limit. There is no limit (0) during a shutdown, or while the AOF has
   * failed or is being replaced, because writing clients are waiting. Runs on the snapshot thread.
   */
  private long snapshotRate() {
    return core.shutdown().isInProgress()
            || lifeCycle.state() == LogState.RENEWING
            || lifeCycle.state() == LogState.FAILED
        ? 0
        : core.config().persistence.snapshotMaxRate.value();
  }

  /** The executor job that advances the creation or replacement of an AOF. */
  public Slice aofChanges() {
    return baseRequests;
  }

  /** The executor job that starts a rewrite when space becomes short. */
  public Slice spaceWatch() {
    return rewrites;
  }

  /** Whether nothing waits for the running snapshot, and it is on course to end in time. */
  public boolean isSnapshotRoutine() {
    SegmentedLog log = store.aof().current();
    return (bases.isInProgress() || saveRequests.saves().isSaving())
        && !saveRequests.isAwaited()
        && !baseRequests.isStartingForRestart()
        && !baseRequests.isBaseQueued()
        && !core.shutdown().isInProgress()
        && !lifeCycle.state().isChanging()
        && (log == null
            || (lifeCycle.state() == LogState.RUNNING
                && !repair.isNeeded()
                && !rewrites.isBehind(log)));
  }

  /**
   * The executor job that starts queued RDB saves and base snapshots once no snapshot is running.
   */
  public Slice waitingWork() {
    return persistence;
  }

  /** Makes writers and replies wait for the disk. */
  public DiskWaits waits() {
    return waits;
  }

  /** The checks before a shutdown, and the stop itself. */
  public StorageShutdown shutdown() {
    return shutdown;
  }

  /** Whether this server is a replica that catches up. */
  public CatchUp catchUp() {
    return catchUp;
  }

  /** Makes a replica that catches up wait while the disk cannot keep up. */
  public CatchUpPressure catchUpPressure() {
    return catchUpPressure;
  }

  /** The write rate in a peak; 0 outside one. Any thread. */
  public long peakBytesPerSecond() {
    return peak.bytesPerSecond();
  }

  public ReplacedDatasets replacedDatasets() {
    return replacedDatasets;
  }

  /** Resets the counters, for CONFIG RESETSTAT. */
  public void resetStatistics() {
    snapshots.resetStatistics();
    waits.resetStatistics();
  }

  /** The job that starts snapshots for save points, AOF growth and AOF repair. */
  public Periodic dueSnapshots() {
    PersistenceSettings settings = core.config().persistence;
    DueSaves saves =
        new DueSaves(settings.save::value, saveRequests.saves(), core.dataset().call::changesTotal);
    BooleanSupplier admitSave = rewrites::admitSave;
    return nowMillis -> {
      abandoned.update();
      dumpWatch.tick();
      if (!core.shutdown().isInProgress() && !core.loading().isInProgress()) {
        repair.tick(nowMillis);
        compression.tick(nowMillis);
        boolean hasAof = settings.appendonly.value();
        boolean isRequired = !hasAof || saveRequests.saves().stopsWrites();
        if (!snapshots.isRunning() && isRequired && !saves.retry(nowMillis) && !hasAof) {
          boolean _ = saves.start(nowMillis);
        }
        rewrites.tick(nowMillis);
        if (hasAof && !snapshots.isRunning() && settings.followsSavePoints(dumps.hasDump())) {
          saves.startOptional(nowMillis, admitSave);
        }
      }
    };
  }

  /**
   * The Persistence section of INFO.
   *
   * @param replicasAwaitBase whether a replica needs the running base snapshot for its full sync
   */
  public InfoSection infoSection(BooleanSupplier replicasAwaitBase) {
    PersistenceFacts facts =
        new PersistenceFacts(
            core.config().persistence,
            core.dataset(),
            saveRequests,
            baseRequests,
            lifeCycle,
            bases,
            store.aof(),
            waits::diskStatus,
            replicasAwaitBase);
    return new PersistenceInfo(
            facts,
            core.loading()::status,
            core.dataset().keyspace,
            core.clock(),
            core.config().server.redisVersion.value())
        .section();
  }

  /** Applies the directives of the AOF, now and whenever they change. */
  public void watchDirectives() {
    new LogDirectives(
            this, core.config().persistence, core.dataset().call, core.loading(), core.shutdown())
        .watch();
  }

  /** Releases memory and files, and waits for the {@code FileJobs}. The executor has stopped. */
  public void close() throws IOException {
    store.close();
    core.jobs().close();
  }

  public Environment environment() {
    return environment;
  }
}
