package dev.millrace.engine.following.sync;

import dev.millrace.aof.SegmentedLog;
import dev.millrace.aof.files.FileErrors;
import dev.millrace.aof.resync.BaseFirstTerms;
import dev.millrace.backlog.Environment;
import dev.millrace.backlog.ReplicationHistory;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.core.Dataset;
import dev.millrace.engine.core.Loading;
import dev.millrace.engine.following.history.BaseFirst;
import dev.millrace.engine.following.history.BaseFirstObstacles;
import dev.millrace.engine.following.link.MasterLink;
import dev.millrace.engine.keyspace.EvictionPolicy;
import dev.millrace.engine.persistence.Storage;
import dev.millrace.engine.persistence.lifecycle.AofLifeCycle;
import dev.millrace.engine.recovery.LoadProgress;
import dev.millrace.engine.recovery.LoadedAt;
import dev.millrace.engine.recovery.RacingLoad;
import dev.millrace.engine.recovery.RdbAux;
import java.io.IOException;
import java.nio.channels.ReadableByteChannel;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Asks the master for its base while a restarted replica loads its own files. If the base comes
 * first and is complete sooner, the start loads that instead. Otherwise the master link resumes the
 * file. Any other answer must wait for the own dataset, because the rules on lost data need it.
 *
 * <p>Owned by: executor thread, before its main loop starts.
 */
public final class EarlyBase implements RacingLoad {
  private static final Logger LOG = LoggerFactory.getLogger(EarlyBase.class);
  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

  private final Environment environment;
  private final Config config;
  private final Dataset dataset;
  private final Loading loading;
  private final Storage storage;
  private final BaseFirst baseFirst;
  private final KeyspaceSwap datasets;
  private final PartialBaseKeeper partialBase;
  private final Function<MasterLink.Follower, MasterLink> links;
  private @Nullable EarlyDownload download;

  /** {@code links} creates an unstarted link to the configured master. */
  public EarlyBase(
      Environment environment,
      Config config,
      Dataset dataset,
      Loading loading,
      Storage storage,
      BaseFirst baseFirst,
      KeyspaceSwap datasets,
      PartialBaseKeeper partialBase,
      Function<MasterLink.Follower, MasterLink> links) {
    this.environment = environment;
    this.config = config;
    this.dataset = dataset;
    this.loading = loading;
    this.storage = storage;
    this.baseFirst = baseFirst;
    this.datasets = datasets;
    this.partialBase = partialBase;
    this.links = links;
  }

  @Override
  public void begin() {
    List<String> options = baseFirst.options();
    long offset = storage.store().stream().offset();
    if (options.contains(BaseFirstTerms.OPTION) && !baseFirst.history().isBlank(offset)) {
      download =
          new EarlyDownload(
              new MasterLink.Position(baseFirst.history().psyncId(offset), offset, false),
              options,
              partialBase,
              storage.store().aof().require(),
              links);
      download.start();
    }
  }

  @Override
  public boolean hasArrived() {
    if (download == null || download.arrived() == null) {
      return false;
    }
    // The part of the own files that is loaded by now may have shown an obstacle.
    if (baseFirst.obstacle() != null) {
      close();
    }
    return download != null;
  }

  @Override
  public @Nullable LoadedAt install(LoadProgress progress) throws InterruptedException {
    EarlyDownload.Arrived base = Objects.requireNonNull(Objects.requireNonNull(download).arrived());
    EvictionPolicy policy = dataset.keyspace.evictionPolicy();
    try (IncomingDataset empty = new IncomingDataset(environment, config, policy)) {
      datasets.exchange(empty, List.of());
    }
    loading.begin(Loading.Kind.BLOCKING, base.bytes(), dataset.clock.getAsLong());
    try (RdbLoad load = new RdbLoad(environment, config, policy, base.bytes())) {
      ReplicationHistory history =
          base.master().adoptedBy(baseFirst.history(), storage.store().stream().offset());
      load(base, load, history, progress);
      int database = RdbAux.selectedDatabase(load.loader.aux());
      continueAof(base, history, database, progress);
      datasets.exchange(load.dataset, load.libraries);
      dataset.loaded(load.loader.keysLoaded(), 0);
      baseFirst.loaded(base.offset());
      return new LoadedAt(base.offset(), database);
    } catch (IOException | RuntimeException | OutOfMemoryError e) {
      // Throws again if the cause is that the server is stopping.
      progress.read(0);
      LOG.warn(
          "Loading this replica's own files instead of the master's base: {}", FileErrors.of(e));
      base.store().reject();
      baseFirst.failed();
      return null;
    } finally {
      close();
    }
  }

  private void load(
      EarlyDownload.Arrived base, RdbLoad load, ReplicationHistory history, LoadProgress progress)
      throws IOException {
    if (!baseFirst.begins(base.offset())) {
      throw new IOException("this replica can no longer take a base first");
    }
    load.loader.ofStoredBase().afterEachKey(progress::afterEach);
    try (ReadableByteChannel file = base.store().stored()) {
      load.read(file, progress::read, () -> {});
    }
    String refusal =
        BaseFirstObstacles.ofBase(load.dataset.keyspace, load.loader.aux(), base.offset(), history);
    refusal = refusal != null ? refusal : datasets.checkLibraries(load.libraries);
    if (refusal != null) {
      throw new IOException(refusal);
    }
    base.store().fsync();
  }

  /**
   * Takes the steps of a {@link DatasetSwitch} in one go, because nothing else uses the AOF yet.
   */
  private void continueAof(
      EarlyDownload.Arrived base, ReplicationHistory history, int database, LoadProgress progress)
      throws IOException, InterruptedException {
    SegmentedLog log = storage.store().aof().require();
    AofLifeCycle.Change change = storage.lifeCycle().beginSwitch();
    if (change == null) {
      throw new IOException("the AOF is being replaced");
    }
    try {
      while (!change.hasJournalEnded() || !change.isDrained()) {
        // The journal may be waiting for disk space, so serve clients and notice a stop.
        progress.read(base.bytes());
        environment.sleep(POLL_NANOS);
      }
      if (!change.isFormerComplete()) {
        throw new IOException("the AOF cannot be written");
      }
      log.continueAt(Objects.requireNonNull(base.store().base()), history);
    } catch (IOException e) {
      change.failed(FileErrors.osError(e));
      throw e;
    } catch (RuntimeException e) {
      // A stop waits for every change to end.
      change.cancel("the start was interrupted");
      throw e;
    }
    change.restartStream(base.offset(), database);
    storage.store().position().history(history);
    try {
      change.startJournal(log);
      change.done();
    } catch (IOException e) {
      // The base is the dataset by now, and a repair writes a new AOF from it.
      LOG.error("Cannot append to the AOF, will retry: {}", FileErrors.of(e));
      change.failed(FileErrors.osError(e));
    }
  }

  /** Ends the download. A partial file stays. */
  @Override
  public void close() {
    if (download != null) {
      download.close();
      download = null;
    }
  }
}
