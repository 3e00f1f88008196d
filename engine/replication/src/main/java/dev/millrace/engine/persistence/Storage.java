package dev.millrace.engine.persistence;

import dev.millrace.aof.SegmentedLog;
import dev.millrace.aof.append.JournalState;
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
import dev.millrace.engine.core.CatchUp;
import dev.millrace.engine.core.Core;
import dev.millrace.engine.core.Dataset;
import dev.millrace.engine.pipeline.BackPressure;
import dev.millrace.engine.pipeline.ExecutorCalls;
import dev.millrace.engine.pipeline.Periodic;
import dev.millrace.engine.pipeline.ReplyGate;
import dev.millrace.engine.pipeline.ReplyOrder;
import dev.millrace.engine.pipeline.RequestRing;
import dev.millrace.engine.pipeline.Slice;
import dev.millrace.engine.snapshot.SnapshotOutcome;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * The entry point of this package: the AOF, snapshots and saves of one server.
 *
 * <p>Owned by: executor thread, unless a method states otherwise.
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
  private final AofLifeCycle lifeCycle;
  private final AofCreator creator;
  private final SaveRequests saveRequests;
  private final BaseRequests baseRequests;
  private final ServerPersistence persistence;
  private final LastBase lastBase;
  private final BackgroundThread checker;
  private final LogRepair repair;
  private final BackgroundCompression compression;
  private final DiskPressure pressure;
  private final CatchUp catchUp;
  private final Rewrites rewrites;
  private final CatchUpPressure catchUpPressure;
  private final DiskWatch diskWatch;
  private final ReplyGate gate;
  private final ReplyDeadline replyDeadline;
  private final JournalHandOff handOff;
  private final WriteTimes writeTimes;
  private final ReplacedDatasets replacedDatasets;
  private final ForeignDumps dumps;
  private final DumpWatch dumpWatch;
  private final AbandonedMark abandoned;
  private final WritePeak peak = new WritePeak();

  /** Whether the AOF had failed before {@link #stop}. Owned by the thread that stops the server. */
  private boolean failedBeforeStop;

  /** Whether the shutdown has saved the RDB file in place of a failed AOF. */
  private volatile boolean isSavedInstead;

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
    CurrentAof aof = store.log();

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
    checker = new BackgroundThread(core.jobs(), requests::submit);
    abandoned = new AbandonedMark(config.persistence, lifeCycle, checker);
    dumpWatch = new DumpWatch(dumps, lifeCycle, checker);
    repair =
        new LogRepair(
            aof, baseRequests, checker, position::offset, config.persistence.aofScrubRate::value);
    lastBase = new LastBase(baseRequests, aof, position, repair);
    compression = new BackgroundCompression(environment, config.persistence, aof);

    pressure =
        new DiskPressure(
            new JournalProgress(store, lifeCycle, snapshots, core.commit()), environment::nanoTime);
    catchUp = new CatchUp(core.condition().age(), environment::nanoTime, bounds.blockBytes());
    rewrites = newRewrites();
    catchUpPressure = new CatchUpPressure(store, snapshots, rewrites);
    writeTimes = new WriteTimes(core.jobs(), store, dataset.clock, requests::submit);
    diskWatch = new DiskWatch(store, pressure);
    handOff = new JournalHandOff(store, this::sharesExecutorsCore);
    ReplyOrder order =
        new ReplyOrder(
            config.persistence, core.clients(), lifeCycle, handOff::wake, environment::nanoTime);
    gate = new ReplyGate(order, store.stream(), lifeCycle::acknowledgeableOffset, core.commit());
    replyDeadline = new ReplyDeadline(order, lifeCycle, snapshots);
    lifeCycle.beforeRestart(replyDeadline::aofReplaced);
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
      gate.holdWhile(client, isUnsaved);
    }
  }

  /** Records that DEBUG POPULATE created keys that are not in the replication stream. */
  public void populated() {
    lastBase.populated();
  }

  @Override
  public boolean isComplete() {
    return lifeCycle.isReadAtStart();
  }

  private boolean awaitsRenewal() {
    return baseRequests.has(BaseRequests.Cause.PROMOTION);
  }

  @Override
  public boolean hasDump() {
    return dumps.hasDump();
  }

  @Override
  public boolean hasLogFailed() {
    return lifeCycle.writeError() == JournalState.FAILED;
  }

  @Override
  public long unwritableBytes() {
    return lifeCycle.unwritableBytes();
  }

  @Override
  public boolean isBaseAwaited(boolean mustLoadInRedis) {
    return (awaitsRenewal() && !lifeCycle.hasFailed()) || lastBase.isAwaited(mustLoadInRedis);
  }

  @Override
  public boolean isCheckAwaited() {
    boolean isAofAwaited = repair.isCheckAwaited();
    return dumpWatch.isCheckAwaited(environment.monotonicMillis()) || isAofAwaited;
  }

  @Override
  public boolean needsRepair() {
    return repair.isNeeded();
  }

  @Override
  public void resetFinalCheck() {
    repair.resetFinalCheck();
    dumpWatch.resetFinalCheck();
    lastBase.reset();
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

  @Override
  public boolean trySave(Consumer<SnapshotOutcome.Result> ended) {
    if (snapshots.isRunning()) {
      return false;
    }
    saveRequests
        .saves()
        .startInForeground(
            core.dataset().call.changesTotal(),
            core.clock().getAsLong(),
            result -> {
              isSavedInstead = result == SnapshotOutcome.Result.DONE && hasLogFailed();
              ended.accept(result);
            });
    core.requests().wake();
    return true;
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
    SegmentedLog log = store.log().log();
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

  /** Makes writers wait while the disk cannot keep up. */
  public BackPressure backPressure() {
    return pressure;
  }

  /** Whether this server is a replica that catches up. */
  public CatchUp catchUp() {
    return catchUp;
  }

  /** Makes a replica that catches up wait while the disk cannot keep up. */
  public CatchUpPressure catchUpPressure() {
    return catchUpPressure;
  }

  /** Holds replies until their writes are on disk, where that is configured. */
  public ReplyGate replyGate() {
    return gate;
  }

  /** The write rate in a peak; 0 outside one. Any thread. */
  public long peakBytesPerSecond() {
    return peak.bytesPerSecond();
  }

  /** How well the disk keeps up with the AOF. */
  public DiskStatus diskStatus() {
    return diskWatch.status();
  }

  public ReplacedDatasets replacedDatasets() {
    return replacedDatasets;
  }

  /** The job that warns of a slow disk, and ends the wait of replies for one that is stuck. */
  public Periodic diskWatch() {
    return nowMillis -> {
      diskWatch.tick(nowMillis);
      replyDeadline.tick(nowMillis);
      handOff.tick(nowMillis);
    };
  }

  /** Waits briefly for the replies that wait for the AOF. Any thread except the executor. */
  public void awaitHeldReplies() throws InterruptedException {
    replyDeadline.awaitHeld(environment);
  }

  /** Resets the counters, for CONFIG RESETSTAT. */
  public void resetStatistics() {
    snapshots.resetStatistics();
    diskWatch.resetStatistics();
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
        if (hasAof && !snapshots.isRunning() && settings.followsSavePoints(hasDump())) {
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
            store.log(),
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
    new LogDirectives(
            this, core.config().persistence, core.dataset().call, core.loading(), core.shutdown())
        .watch();
  }

  /**
   * Cancels the running snapshot, waits for any AOF replacement, and stops the journal at the end
   * of the stream. Any thread except the executor, which must still be running.
   */
  public void stop() throws InterruptedException {
    // Record whether the AOF had already failed before this call. Checking later would not work: on
    // a full disk, the steps below mark the AOF as failed even if no data was lost.
    failedBeforeStop = hasLogFailed();
    ExecutorCalls executor = new ExecutorCalls(core.requests());
    executor.run(baseRequests::close);
    executor.run(saveRequests::close);
    executor.run(snapshots::cancel);
    executor.run(dumpWatch::tick);
    compression.close();
    while (executor.call(() -> lifeCycle.state().isChanging())) {
      if (store.log().state().isWaiting()) {
        // Do not wait for disk space during shutdown.
        store.log().abortSpaceWait();
      }
      environment.sleep(TimeUnit.MILLISECONDS.toNanos(1));
    }
    executor.run(writeTimes::end);
    executor.run(lifeCycle::stopJournal);
    store.awaitDrained(executor::submit);
    core.shutdown().step();
    // After the AOF, so that a slow disk has had that time too, and a hung file delays no write.
    writeTimes.awaitWritten();
    checker.close();
    if (abandoned.isWanted() || (isSavedInstead && failedBeforeStop)) {
      AbandonedMark.trySet(core.config().persistence.logDirectory());
    }
  }

  /**
   * Reports any AOF data loss. Call on the thread that ran {@link #stop}, after the executor has
   * stopped.
   */
  public AofLoss lossAfterStop() throws IOException {
    boolean ranUntilStop =
        lifeCycle.state().hasJournal()
            || (lifeCycle.state() == LogState.FAILED && !failedBeforeStop);
    if (lifeCycle.isForRestart() && ranUntilStop && repair.isNeededAfterStop()) {
      return AofLoss.MISSING_FILE;
    }
    if (failedBeforeStop) {
      return AofLoss.FAILED;
    }
    if (!lifeCycle.isFullyPersisted()) {
      return AofLoss.UNWRITTEN_END;
    }
    return lifeCycle.isAppendonlyOn() && awaitsRenewal()
        ? AofLoss.NO_BASE_OF_PROMOTION
        : AofLoss.NONE;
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
