package dev.millrace.engine.persistence;

import dev.millrace.aof.JournalState;
import dev.millrace.backlog.Environment;
import dev.millrace.backlog.StreamBounds;
import dev.millrace.engine.admin.BackgroundThread;
import dev.millrace.engine.admin.Persistence;
import dev.millrace.engine.admin.info.DiskStatus;
import dev.millrace.engine.admin.info.InfoSection;
import dev.millrace.engine.admin.info.PersistenceInfo;
import dev.millrace.engine.command.Client;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.config.PersistenceSettings;
import dev.millrace.engine.core.Core;
import dev.millrace.engine.core.Dataset;
import dev.millrace.engine.pipeline.BackPressure;
import dev.millrace.engine.pipeline.ExecutorCalls;
import dev.millrace.engine.pipeline.Periodic;
import dev.millrace.engine.pipeline.ReplyGate;
import dev.millrace.engine.pipeline.RequestRing;
import dev.millrace.engine.pipeline.Slice;
import dev.millrace.engine.snapshot.SnapshotOutcome;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * The entry of this package: the AOF, snapshots and saves of one server.
 *
 * <p>Owned by: executor thread, except where a method says otherwise.
 */
public final class Storage implements StorageAtShutdown {

  private final Environment environment;
  private final Core core;
  private final StreamBounds bounds;
  private final LogDirectories directories;
  private final StreamStore store;
  private final Snapshots snapshots;
  private final Bases bases;
  private final DigestsAtOffset digests;
  private final LogKeeper keeper;
  private final LogRenewal renewal;
  private final LogStarter starter;
  private final KeptLog keptLog;
  private final SaveRequests saveRequests;
  private final BaseRequests baseRequests;
  private final ServerPersistence persistence;
  private final UnloggedKeys unlogged;
  private final BackgroundThread checker;
  private final LogRepair repair;
  private final BackgroundCompression compression;
  private final DiskPressure pressure;
  private final DiskWatch diskWatch;
  private final ReplyGate gate;
  private final WriteTimes writeTimes;
  private final ReplacedDatasets replacedDatasets;

  /** Owned by the thread that stops the server. */
  private boolean failedBeforeStop;

  /**
   * Touches no file and starts no thread.
   *
   * @param fatal ends the server when the AOF cannot keep what was promised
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
    DiskLog disk = store.log();

    RdbHeaders headers = new RdbHeaders(dataset.clock, dataset.keyspace, position);
    snapshots =
        new Snapshots(
            dataset.keyspace,
            dataset.effects::isSealed,
            requests,
            () -> SnapshotSettings.options(environment, config.persistence, this::snapshotRate));
    snapshots.libraries(core.scripts().libraries()::sources);
    RdbSaves saves =
        new RdbSaves(
            snapshots,
            config.persistence::rdbFile,
            () -> headers.ofFile(position.offset()),
            core.startedMillis());
    replacedDatasets = new ReplacedDatasets(config, snapshots, position, headers);
    digests =
        new DigestsAtOffset(
            environment,
            snapshots,
            position::offset,
            config.persistence::directory,
            headers::ofFile,
            config.server.databases.intValue());

    keeper =
        new LogKeeper(
            config,
            disk,
            store.backlog(),
            store.stream(),
            () -> dataset.dispatching.serving().flushEffects());
    bases = new Bases(snapshots, keeper::isChanging, position::cut, headers::ofBase);
    disk.reportFailuresTo(
        new JournalWatch(
            config.persistence, () -> !keeper.isNeededByClients(), requests::wake, fatal));
    renewal =
        new LogRenewal(
            keeper,
            disk,
            snapshots,
            headers::ofBase,
            position::history,
            core.condition()::baseWritten);
    starter =
        new LogStarter(
            keeper,
            disk,
            new LogPlaces(environment, config, directories, position::history),
            requests,
            () -> snapshots.isRunning() || renewal.isUnderWay() || core.loading().isUnderWay());
    keptLog = new LogForStart(config.persistence.appendonly, keeper, starter);

    saveRequests = new SaveRequests(config.persistence, dataset.call, snapshots, saves);
    baseRequests =
        new BaseRequests(
            keeper,
            disk,
            bases,
            () -> new LogAtRest(environment, config, directories),
            position::history,
            position::mayTakeBase);
    persistence =
        new ServerPersistence(
            dataset.call, dataset.clock, snapshots, saves, saveRequests, baseRequests, starter);
    unlogged = new UnloggedKeys(baseRequests);
    checker = new BackgroundThread(environment, requests::submit);
    repair =
        new LogRepair(
            disk, baseRequests, checker, position::offset, config.persistence.aofScrubRate::value);
    compression = new BackgroundCompression(environment, config.persistence, disk);

    JournalProgress progress = new JournalProgress(store, keptLog, keeper, snapshots);
    pressure = new DiskPressure(progress, environment::nanoTime);
    writeTimes = new WriteTimes(environment, store, dataset.clock, requests::submit);
    diskWatch = new DiskWatch(store, pressure);
    gate = new ReplyGate(progress::crashSafeOffset, keeper::durableOffset, core.commit());
  }

  /** The replication stream, with its backlog and its AOF. */
  public StreamStore store() {
    return store;
  }

  /** The AOF directories that this server has locked. Any thread. */
  public LogDirectories directories() {
    return directories;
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

  public LogKeeper keeper() {
    return keeper;
  }

  public LogRenewal renewal() {
    return renewal;
  }

  /** The AOF that the next start reads. */
  public KeptLog keptLog() {
    return keptLog;
  }

  /** SAVE, BGSAVE and BGREWRITEAOF. */
  public Persistence persistence() {
    return persistence;
  }

  /** Starts an AOF for the sake of replicas, unless one is running or starting. */
  public void startLogForReplicas() {
    starter.startForReplicas();
  }

  /** Whether {@code appendonly} was turned on and its AOF has not started yet. */
  public boolean isStartingLog() {
    return starter.isStartingForGood();
  }

  /** Whether a base waits only for the dataset to reach a place where one can be taken. */
  public boolean isBaseReadyToStart() {
    return baseRequests.isToCome() && !snapshots.isRunning();
  }

  /** Whether a snapshot is running that is not a save to the RDB file. */
  public boolean isWritingBase() {
    return snapshots.isRunning() && !saveRequests.saves().isSaving();
  }

  /** Whether writes are refused because the last save failed. */
  public boolean lastSaveForbidsWrites() {
    return saveRequests.forbidWrites();
  }

  /** FLUSHALL is about to delete everything. If it calls for a save, its reply waits for that. */
  public void flushingAll() {
    BooleanSupplier isUnsaved = persistence.flushingAll();
    Client client = core.dataset().call.current();
    if (isUnsaved != null && client != null) {
      gate.holdWhile(client, isUnsaved);
    }
  }

  /** DEBUG POPULATE has made keys that are not in the stream. */
  public void populated() {
    unlogged.made();
  }

  @Override
  public boolean isComplete() {
    return starter.isLogComplete() && !renewal.hasFailed();
  }

  @Override
  public boolean hasLogFailed() {
    return keeper.stateForWrites() == JournalState.FAILED;
  }

  @Override
  public long unwritableBytes() {
    return keeper.unwritableBytes();
  }

  @Override
  public boolean isBaseAwaited() {
    return unlogged.areBeingKept() || renewal.isUnderWay() || repair.isRepairAwaited();
  }

  @Override
  public boolean isCheckAwaited() {
    return repair.isCheckAwaited();
  }

  @Override
  public boolean needsRepair() {
    return repair.isNeeded();
  }

  @Override
  public void forgetLastCheck() {
    repair.forgetLastCheck();
  }

  /** Unlimited during a shutdown, because writers wait for it. On the snapshot thread. */
  private long snapshotRate() {
    return core.shutdown().isUnderWay() ? 0 : core.config().persistence.snapshotMaxRate.value();
  }

  @Override
  public boolean trySave(Consumer<SnapshotOutcome.Result> ended) {
    if (snapshots.isRunning()) {
      return false;
    }
    saveRequests
        .saves()
        .startInForeground(core.dataset().call.changesTotal(), core.clock().getAsLong(), ended);
    core.requests().wake();
    return true;
  }

  /** The work under way: the running snapshot, and an AOF that is being started or renewed. */
  public List<Slice> runningWork() {
    return List.of(snapshots, renewal, starter);
  }

  /** Starts the saves and bases that were requested while a snapshot was running. */
  public Slice waitingWork() {
    return persistence;
  }

  /** Makes writers wait while the disk cannot keep up. */
  public BackPressure backPressure() {
    return pressure;
  }

  /** Holds replies until their writes are on disk, where that is configured. */
  public ReplyGate replyGate() {
    return gate;
  }

  /** How well the disk keeps up with the AOF. */
  public DiskStatus diskStatus() {
    return diskWatch.status();
  }

  public ReplacedDatasets replacedDatasets() {
    return replacedDatasets;
  }

  /** The job that warns of a slow disk. */
  public Periodic diskWatch() {
    return diskWatch;
  }

  /** CONFIG RESETSTAT. */
  public void resetStatistics() {
    snapshots.resetStatistics();
    diskWatch.resetStatistics();
  }

  /**
   * The job that starts the snapshots that save points, the growth of the AOF or its repair need.
   */
  public Periodic dueSnapshots() {
    BooleanSupplier isSuspended = () -> core.shutdown().isUnderWay() || core.loading().isUnderWay();
    Periodic due = dueByGrowth(isSuspended);
    return nowMillis -> {
      if (!isSuspended.getAsBoolean()) {
        repair.tick(nowMillis);
        compression.tick(nowMillis);
      }
      due.tick(nowMillis);
    };
  }

  private Periodic dueByGrowth(BooleanSupplier isSuspended) {
    PersistenceSettings settings = core.config().persistence;
    Dataset dataset = core.dataset();
    return new DueSnapshots(
        snapshots,
        isSuspended,
        settings.appendonly::value,
        new DueSaves(settings.save::value, saveRequests.saves(), dataset.call::changesTotal),
        new DueBases(
            settings,
            store.log(),
            dataset.keyspace,
            store.position()::offset,
            bases,
            baseRequests,
            persistence));
  }

  /**
   * The Persistence section of INFO.
   *
   * @param replicasAwaitBase whether a full sync waits for the base that is being taken
   */
  public InfoSection infoSection(BooleanSupplier replicasAwaitBase) {
    PersistenceFacts facts =
        new PersistenceFacts(
            core.config().persistence,
            core.dataset(),
            saveRequests,
            baseRequests,
            keeper,
            starter,
            renewal::isUnderWay,
            diskWatch::status,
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
    PersistenceSettings settings = core.config().persistence;
    AppendOnly appendOnly =
        new AppendOnly(
            settings,
            core.dataset().call,
            snapshots,
            directories,
            keeper,
            starter,
            persistence,
            baseRequests);
    new LogDirectives(settings, store, keeper, gate, appendOnly, core.loading()).watch();
  }

  /**
   * Cancels the running snapshot and ends the AOF where the stream ends. If another AOF is about to
   * replace it, that is the one to end. Any thread but the executor, which still runs.
   *
   * @param whileWaiting is run every few seconds for as long as the disk delays the end
   */
  public void stop(Runnable whileWaiting) throws InterruptedException {
    // Read first: the stop also fails a journal on a full disk, which may have lost nothing.
    failedBeforeStop = hasLogFailed();
    ExecutorCalls executor = new ExecutorCalls(core.requests());
    executor.run(snapshots::cancel);
    executor.run(starter::end);
    checker.close();
    compression.close();
    while (executor.call(this::mayAnotherJournalBegin)) {
      if (store.log().state() == JournalState.DISK_FULL) {
        // No space will appear while we wait.
        store.log().giveUp();
      }
      environment.sleep(TimeUnit.MILLISECONDS.toNanos(1));
    }
    executor.run(writeTimes::end);
    writeTimes.awaitWritten();
    executor.run(keeper::end);
    store.awaitDrained(executor::submit, whileWaiting);
  }

  /** Also by the thread of a former master's link, which may be in the middle of a full sync. */
  private boolean mayAnotherJournalBegin() {
    return keeper.isChanging() && !renewal.hasFailed();
  }

  /** What the AOF lacks after {@link #stop}. On the same thread, once the executor has ended. */
  public AofLoss lossAfterStop() throws IOException {
    if (keeper.needsBadFile()) {
      return AofLoss.MISSING_FILE;
    }
    if (failedBeforeStop) {
      return AofLoss.FAILED;
    }
    if (!keeper.isKept()) {
      return AofLoss.UNWRITTEN_END;
    }
    return keptLog.isWanted() && renewal.isUnderWay() ? AofLoss.NO_BASE_OF_PROMOTION : AofLoss.NONE;
  }

  public Environment environment() {
    return environment;
  }
}
