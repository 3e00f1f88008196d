package dev.millrace.engine.following.sync;

import dev.millrace.aof.resync.BaseMismatchException;
import dev.millrace.backlog.Environment;
import dev.millrace.backlog.ReplicationHistory;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.core.Loading;
import dev.millrace.engine.following.link.MasterLink;
import dev.millrace.engine.following.link.UnloadableRdbException;
import dev.millrace.engine.keyspace.LaterType;
import dev.millrace.engine.keyspace.SourceFacts;
import dev.millrace.engine.memory.MemoryWatch;
import dev.millrace.engine.pipeline.ExecutorCalls;
import dev.millrace.engine.recovery.OldRedis;
import dev.millrace.engine.recovery.RdbAux;
import dev.millrace.engine.snapshot.KeyspaceLoader;
import dev.millrace.engine.snapshot.RdbFormatException;
import dev.millrace.engine.snapshot.RdbHeader;
import dev.millrace.engine.snapshot.RdbReadAhead;
import dev.millrace.engine.snapshot.RdbWithAux;
import java.io.IOException;
import java.net.SocketException;
import java.nio.ByteBuffer;
import java.nio.channels.ReadableByteChannel;
import java.nio.channels.WritableByteChannel;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Receives, loads and installs a master's dataset. It is loaded in one of two ways:
 *
 * <ul>
 *   <li>Alongside the old dataset ({@code repl-diskless-load}): the RDB is loaded as it arrives,
 *       and also written to disk as the next AOF's base snapshot. The old dataset is kept, and is
 *       served if it has keys.
 *   <li>In place of the old dataset: the RDB is first stored on disk while the old dataset is
 *       served. Then the old dataset is flushed and the file is loaded, while clients get {@code
 *       -LOADING}. A small RDB is loaded without flushing first, if its dataset fits.
 * </ul>
 *
 * <p>Then {@code AofLifeCycle} replaces the AOF with one that starts from the new base snapshot.
 * During that change, the executor atomically swaps the datasets and restarts the replication
 * stream at the master's offset. A base that comes first keeps the old AOF ({@link BaseInstall}).
 *
 * <p>A resumed transfer is always stored on disk first, and loaded only once it is complete and
 * verified. A link that keeps breaking therefore causes no repeated loading.
 *
 * <p>A dataset that fails to load is discarded entirely. No part of it is ever visible, in memory
 * or after a restart.
 *
 * <p>Owned by: the master link thread.
 */
final class FullSync implements MasterLink.Copy {
  private static final Logger LOG = LoggerFactory.getLogger(FullSync.class);

  private final Environment environment;
  private final Config config;
  private final ExecutorCalls executor;
  private final LiveDataset liveDataset;
  private final FullSyncOffer offer;
  private final MasterLink link;
  private final FullSyncConditions terms;
  private final SecondDatasetRoom room;
  private final FullSyncStore log;
  private final DatasetSwitch datasetSwitch;
  private final BaseInstall install;
  private @Nullable RdbLoad incoming;
  private Map<String, String> auxFields = Map.of();
  private boolean flushed;

  /**
   * Prepares to receive the dataset, without changing server state yet.
   *
   * @param log stores the received RDB; closing this object closes it too
   * @param datasetSwitch installs the new dataset
   */
  FullSync(
      Config config,
      ExecutorCalls executor,
      LiveDataset liveDataset,
      FullSyncOffer offer,
      FullSyncConditions terms,
      SecondDatasetRoom room,
      FullSyncStore log,
      DatasetSwitch datasetSwitch,
      BaseInstall install) {
    this.environment = executor.environment();
    this.config = config;
    this.executor = executor;
    this.liveDataset = liveDataset;
    this.offer = offer;
    this.link = offer.link();
    this.terms = terms;
    this.room = room;
    this.log = log;
    this.datasetSwitch = datasetSwitch;
    this.install = install;
  }

  @Override
  public void receive(ReadableByteChannel sent) throws IOException, InterruptedException {
    SourceFacts facts = offer.stockFacts();
    ReadableByteChannel rdb = sent;
    if (facts != null) {
      rdb = new RdbWithAux(sent, facts.with(LaterType.MARK, "1").auxFields());
    } else if (link.isWithoutDataset()) {
      rdb = new RdbWithAux(sent, Map.of(RdbHeader.ReplicationPoint.SYNC_LESS, "1"));
    }
    try {
      boolean isSmall = offer.isSmall(config);
      IncomingRdb arriving = new IncomingRdb(rdb);
      if (!isSmall && !log.isResumed() && loadsAlongside(arriving)) {
        beginLoadingAlongside();
        load(new TeeChannel(arriving, log.draft()), offer.expectedBytes());
      } else {
        if (!isSmall && log.isResumed() && !hasDataset() && loadsAlongside(arriving)) {
          // We are resuming an interrupted full sync, and have no old dataset to serve. Reply with
          // -LOADING while the rest of the RDB arrives, as we did before the interruption.
          beginLoadingAlongside();
        }
        loadStored(log.store(arriving));
      }
    } catch (IOException e) {
      if (e instanceof UnloadableRdbException || e instanceof BaseMismatchException) {
        reject();
      }
      report(e);
      throw e;
    }
  }

  private boolean loadsAlongside(IncomingRdb rdb) {
    return terms.loadsAlongside(() -> datasetBytes(rdb), room);
  }

  private long datasetBytes(IncomingRdb rdb) {
    return offer.datasetBytes() > 0
        ? offer.datasetBytes()
        : rdb.datasetBytes(offer.stockFacts() != null);
  }

  private void loadStored(long bytes) throws IOException, InterruptedException {
    try (IncomingRdb stored = new IncomingRdb(log.stored())) {
      if (!Loading.isVisibleToClients(config, bytes)) {
        // A small file may hold a huge dataset.
        if (!terms.hasRoom(() -> datasetBytes(stored), room)) {
          flushOldDataset(bytes);
        }
      } else if (log.isResumed() && loadsAlongside(stored)) {
        beginLoadingAlongside();
      } else {
        flushOldDataset(bytes);
      }
      load(stored, bytes);
    }
  }

  private void report(IOException failure) {
    String dataset =
        flushed
            ? "This server is empty until the next full sync; its AOF keeps the previous data."
            : "The previous dataset is kept.";
    if (log.canBeResumed()) {
      LOG.warn(
          "the {} was interrupted after {} of {} bytes, and may be resumed there: {}. {}",
          link.isBaseFirst() ? "transfer of the base" : "full sync",
          link.rdbBytesRead(),
          offer.bytes() < 0 ? "about " + offer.expectedBytes() : offer.bytes(),
          failure.getMessage(),
          dataset);
    } else {
      LOG.error(
          "discarding the master's dataset after receiving {} bytes (announced: {}): {}. {}",
          link.rdbBytesRead(),
          offer.bytes() < 0 ? "unknown" : offer.bytes(),
          failure.getMessage(),
          dataset);
    }
  }

  /**
   * Whether there is an old dataset to serve during the sync. The empty dataset of a replica that
   * has never synced does not count.
   */
  private boolean hasDataset() {
    return terms.keys() > 0 || terms.sameHistory();
  }

  private void beginLoadingAlongside() throws IOException, InterruptedException {
    Loading.Kind kind = hasDataset() ? Loading.Kind.ASYNC : Loading.Kind.FIRST_SYNC;
    LOG.info(
        "MASTER <-> REPLICA sync: Loading DB in memory{}",
        kind == Loading.Kind.ASYNC ? ", serving the old dataset in the meantime" : "");
    requireCurrentLink(
        executor.call(() -> liveDataset.beginLoading(link, kind, offer.expectedBytes())));
  }

  static void requireCurrentLink(boolean isCurrent) throws IOException {
    if (!isCurrent) {
      throw new IOException("this server no longer replicates from that master");
    }
  }

  /** Flushes the old dataset to free memory for the new one. */
  private void flushOldDataset(long rdbBytes) throws IOException, InterruptedException {
    refuseFor(install.refusalOfFlush());
    LOG.info("MASTER <-> REPLICA sync: Flushing old data");
    try (IncomingDataset emptyDataset = new IncomingDataset(environment, config, terms.policy())) {
      emptyDataset.handOver();
      requireCurrentLink(executor.call(() -> liveDataset.empty(link, emptyDataset, rdbBytes)));
    }
    flushed = true;
    LOG.info("MASTER <-> REPLICA sync: Loading DB in memory");
  }

  /**
   * Loads an RDB that extends to the end of the channel.
   *
   * @param bytes the RDB size or an estimate of it, or -1 if unknown
   */
  private void load(ReadableByteChannel from, long bytes) throws IOException {
    long started = environment.nanoTime();
    RdbLoad load = new RdbLoad(environment, config, terms.policy(), bytes);
    incoming = load;
    IncomingDataset into = load.dataset;
    KeyspaceLoader loader = load.loader;
    if (offer.stockFacts() == null) {
      loader.ofStoredBase();
    }
    MemoryWatch.Job<KeyspaceLoader> reading =
        () -> {
          load.read(from, new LoadMonitor(from, into), link::disconnect);
          return loader;
        };
    try {
      boolean isAlone = flushed || terms.keys() == 0;
      auxFields = (isAlone ? reading.run() : room.watch(into.memory::usedBytes, reading)).aux();
    } catch (RdbFormatException | RuntimeException e) {
      throw new UnloadableRdbException(String.valueOf(e.getMessage()), e);
    } catch (OutOfMemoryError e) {
      room.onOutOfMemory();
      throw new UnloadableRdbException("there is not enough memory: " + e.getMessage(), e);
    }
    into.keyspace.skipped().logTotals();
    LOG.info(
        "loaded {} keys from the master in {} ms",
        loader.keysLoaded(),
        (environment.nanoTime() - started) / 1_000_000);
  }

  @Override
  public void install() throws IOException, InterruptedException {
    RdbLoad next = incoming;
    if (next == null) {
      throw new IOException("nothing was received");
    }
    refuseFor(install.refusal(next, flushed));
    ReplicationHistory history = install.history(next);
    log.fsync();
    DatasetSwitch.Next dataset =
        new DatasetSwitch.Next(
            next.dataset,
            next.libraries,
            offer.offset(),
            RdbAux.selectedDatabase(auxFields),
            history,
            auxFields.containsKey(RdbHeader.ReplicationPoint.SYNC_LESS));
    try {
      datasetSwitch.run(link, install.aof(), dataset);
    } catch (IOException e) {
      if (!link.isClosed()) {
        install.rejected();
      }
      throw e;
    }
    install.installed();
    link.fullSynced(auxFields);
    OldRedis.warnIfWriterOf(auxFields);
    room.onLoadSucceeded();
  }

  private void refuseFor(@Nullable String refusal) throws IOException {
    if (refusal != null) {
      reject();
      throw new IOException(refusal);
    }
  }

  /** Deletes the RDB, so that the next attempt gets the master's current data instead. */
  private void reject() {
    log.reject();
    install.rejected();
  }

  @Override
  public void close() throws IOException {
    try (log) {
      executor.submit(() -> liveDataset.endLoading(link));
      if (incoming != null) {
        // After a successful sync, "incoming" holds the old dataset. After a failed sync, it holds
        // the keys loaded so far. Free it in both cases.
        incoming.close();
      }
    }
  }

  /** Reports load progress, and aborts the load if the master link is closed. */
  private final class LoadMonitor implements RdbReadAhead.Progress {
    private final ReadableByteChannel from;
    private final IncomingDataset into;

    LoadMonitor(ReadableByteChannel from, IncomingDataset into) {
      this.from = from;
      this.into = into;
    }

    @Override
    public void consumed(long bytes) throws IOException {
      if (!from.isOpen() || link.isClosed()) {
        // The connection is closed. Fail now, as a socket read would, instead of first loading the
        // data that is still buffered.
        throw new SocketException("Socket closed");
      }
      liveDataset.progressed(bytes, into.memory.usedBytes());
    }
  }

  /**
   * A channel that also writes everything it reads to a second channel, if there is one. Used by
   * the read-ahead thread.
   */
  private record TeeChannel(ReadableByteChannel from, @Nullable WritableByteChannel copy)
      implements ReadableByteChannel {
    @Override
    public int read(ByteBuffer buffer) throws IOException {
      int start = buffer.position();
      int n = from.read(buffer);
      ByteBuffer bytes = buffer.duplicate().flip().position(start);
      while (copy != null && bytes.hasRemaining()) {
        copy.write(bytes);
      }
      return n;
    }

    @Override
    public boolean isOpen() {
      return from.isOpen();
    }

    @Override
    public void close() throws IOException {
      from.close();
    }
  }
}
