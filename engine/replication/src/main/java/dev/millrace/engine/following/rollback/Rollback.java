package dev.millrace.engine.following.rollback;

import dev.millrace.aof.SegmentedLog;
import dev.millrace.aof.core.BaseInfo;
import dev.millrace.aof.core.Pin;
import dev.millrace.aof.start.LogCut;
import dev.millrace.backlog.DivergencePoint;
import dev.millrace.backlog.Environment;
import dev.millrace.backlog.ReplicationHistory;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.core.KeyLoadDelay;
import dev.millrace.engine.following.link.MasterLink;
import dev.millrace.engine.following.sync.DatasetSwitch;
import dev.millrace.engine.following.sync.IncomingDataset;
import dev.millrace.engine.following.sync.IncomingRdb;
import dev.millrace.engine.following.sync.LiveDataset;
import dev.millrace.engine.following.sync.SecondDatasetRoom;
import dev.millrace.engine.memory.MemoryWatch;
import dev.millrace.engine.persistence.stream.CurrentAof;
import dev.millrace.engine.pipeline.ExecutorCalls;
import dev.millrace.engine.recovery.LoadProgress;
import dev.millrace.engine.recovery.PastDataset;
import dev.millrace.engine.recovery.PluginCommands;
import dev.millrace.engine.recovery.stream.UnitScanner;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Rolls this server back to the point where it diverged from its master, using its own AOF:
 *
 * <ol>
 *   <li>Load the newest base snapshot at or before the divergence point, and replay the AOF up to
 *       that point. The live dataset stays in memory meanwhile, unless there is no room for two
 *       datasets.
 *   <li>Move the writes after that point from the AOF to separate files.
 *   <li>Atomically switch the AOF, replication stream, history and dataset ({@link DatasetSwitch}).
 * </ol>
 *
 * <p>During the rollback, clients read the old dataset, as on a Redis replica that awaits a full
 * sync. They get {@code -LOADING} instead if {@code repl-diskless-load} is disabled, or if memory
 * cannot hold two datasets. REPLICAOF cancels the rollback.
 *
 * <p>Our own replicas must not receive the writes that we are about to discard. So we do not serve
 * them until the master link is up.
 *
 * <p>If the rollback fails before it has changed the AOF, the server falls back to a full sync. The
 * old dataset is still intact then, unless it was flushed to free memory. A rollback that runs out
 * of memory beside the old dataset is instead repeated in its place.
 *
 * <p>Owned by: the master link thread.
 */
public final class Rollback {
  private static final Logger LOG = LoggerFactory.getLogger(Rollback.class);

  private final Environment environment;
  private final Config config;
  private final PluginCommands plugins;
  private final ExecutorCalls executor;
  private final RollbackStart start;
  private final LiveDataset liveDataset;
  private final DatasetSwitch datasetSwitch;
  private final CurrentAof aof;
  private final RollbackProgress progress;
  private final SecondDatasetRoom room;

  public Rollback(
      Config config,
      PluginCommands plugins,
      ExecutorCalls executor,
      RollbackStart start,
      LiveDataset liveDataset,
      DatasetSwitch datasetSwitch,
      CurrentAof aof,
      RollbackProgress progress,
      SecondDatasetRoom room) {
    this.environment = executor.environment();
    this.config = config;
    this.plugins = plugins;
    this.executor = executor;
    this.start = start;
    this.liveDataset = liveDataset;
    this.datasetSwitch = datasetSwitch;
    this.aof = aof;
    this.progress = progress;
    this.room = room;
  }

  /**
   * Rolls back to the divergence point. If that point lies inside a command or transaction, rolls
   * back to the start of that command or transaction.
   *
   * @return the new replication offset
   * @throws IOException with the reason if the rollback is not possible
   */
  long run(MasterLink link, DivergencePoint fork) throws IOException, InterruptedException {
    RollbackStart.State state = executor.call(start::captureState);
    SegmentedLog log = state.log();
    if (log == null) {
      throw new IOException(state.refusal());
    }
    try {
      begin(link, state, log);
      return rollBackTo(link, fork, state, log);
    } finally {
      progress.end();
      executor.submit(() -> liveDataset.endLoading(link));
    }
  }

  /**
   * Enters the loading state, and waits until the AOF is fully written and idle.
   *
   * <p>The rollback needs an old base snapshot, which the server might delete after writing a new
   * one. The loading state prevents that, because no snapshot starts while the server is loading.
   */
  private void begin(MasterLink link, RollbackStart.State state, SegmentedLog log)
      throws IOException, InterruptedException {
    requireCurrentLink(executor.call(() -> start.begin(link)));
    while (!executor.call(start::isLogFree) || log.writtenOffset() < state.end()) {
      if (link.isClosed() || !aof.isWriting()) {
        throw new IOException("the replication stream could not be written to the AOF completely");
      }
      environment.sleep(TimeUnit.MILLISECONDS.toNanos(1));
    }
  }

  private static void requireCurrentLink(boolean isCurrent) throws IOException {
    if (!isCurrent) {
      throw new IOException("this server no longer replicates from that master");
    }
  }

  private long rollBackTo(
      MasterLink link, DivergencePoint fork, RollbackStart.State state, SegmentedLog log)
      throws IOException, InterruptedException {
    BaseInfo base = baseBefore(log, fork.offset());
    long from = base == null ? 0 : base.offset();
    try (PastDataset past = new PastDataset(environment, config, plugins, state.policy());
        IncomingDataset next = new IncomingDataset(environment, config, state.policy())) {
      long offset;
      int database;
      LogCut cut;
      try (Pin pin = log.pin(from)) {
        if (pin == null) {
          throw new IOException("the AOF from offset " + from + " is no longer retained");
        }
        log.checks().requireIntactFrom(from);
        offset = log.lastBoundary(new UnitScanner(), fork.offset());
        long bytes = (base == null ? 0 : base.bytes()) + offset - from;
        progress.begin(offset, bytes);
        LOG.info(
            "this server diverged from its master at offset {}: rolling back by"
                + " replaying from {}",
            fork.offset(),
            base == null ? "the start of the replication stream" : "the base at offset " + from);
        boolean alongside = state.keys() == 0 || room.hasRoomFor(bytesAtLeast(base, state));
        if (!alongside) {
          flushOldDataset(link, state, bytes);
        }
        MemoryWatch.Job<Integer> loading =
            () -> past.load(log, base, offset, new LoadMonitor(link, past));
        try {
          boolean isAlone = !alongside || state.keys() == 0;
          database = isAlone ? loading.run() : room.watch(past::usedBytes, loading);
        } catch (MemoryWatch.NoRoomException e) {
          past.markBroken();
          throw e;
        }
        cut = log.prepareCut(new DivergencePoint(fork.id(), offset));
      }
      try (cut) {
        past.moveTo(next.keyspace);
        ReplicationHistory history =
            state.history().rolledBackTo(new DivergencePoint(fork.id(), offset));
        datasetSwitch.run(
            link,
            new TruncatedLog(log, cut, base),
            new DatasetSwitch.Next(next, past.libraries(), offset, database, history, false));
      }
      room.onLoadSucceeded();
      logDiscardedWrites(state, offset, cut);
      return offset;
    }
  }

  /**
   * Returns the newest base snapshot at or before the offset; null if the AOF starts at offset 0
   * without a snapshot.
   */
  private static @Nullable BaseInfo baseBefore(SegmentedLog log, long offset) throws IOException {
    for (BaseInfo base : log.bases()) {
      if (base.offset() <= offset) {
        return base;
      }
    }
    if (log.bases().isEmpty() && log.startsEmpty()) {
      return null;
    }
    throw new IOException("no base from before the divergence point is retained");
  }

  /**
   * The memory that the rollback needs before it replays anything. The live dataset caps it,
   * because the base may come from a stock master, whose figure is too high.
   */
  private static long bytesAtLeast(@Nullable BaseInfo base, RollbackStart.State state)
      throws IOException {
    long bytes = 0;
    if (base != null) {
      try (IncomingRdb rdb = new IncomingRdb(FileChannel.open(base.path()))) {
        bytes = Math.min(rdb.datasetBytes(false), state.usedBytes());
      }
    }
    // The replay adds to an empty base.
    return bytes > 0 ? bytes : SecondDatasetRoom.UNKNOWN;
  }

  /** Flushes the old dataset to free memory for the new one. */
  private void flushOldDataset(MasterLink link, RollbackStart.State state, long bytes)
      throws IOException, InterruptedException {
    try (IncomingDataset emptyDataset = new IncomingDataset(environment, config, state.policy())) {
      emptyDataset.handOver();
      requireCurrentLink(executor.call(() -> liveDataset.empty(link, emptyDataset, bytes)));
    }
  }

  private void logDiscardedWrites(RollbackStart.State state, long offset, LogCut cut) {
    long bytes = state.end() - offset;
    long millis = progress.done(bytes);
    LOG.warn(
        "discarded {} bytes of the replication stream, from offset {} to {}, which the"
            + " master never had; they are kept in {} and similarly named files: millrace"
            + " aof dump shows them. The rollback took {} ms.",
        bytes,
        offset,
        state.end(),
        cut.file(),
        millis);
  }

  /** Replaces the AOF during a rollback, by truncating it at the divergence point. */
  private record TruncatedLog(SegmentedLog oldLog, LogCut cut, @Nullable BaseInfo base)
      implements DatasetSwitch.ReplacementAof {
    @Override
    public boolean canReplace(boolean isOldLogComplete) {
      return isOldLogComplete
          && (base == null ? oldLog.bases().isEmpty() : oldLog.bases().contains(base));
    }

    @Override
    public void replaceOldLog(ReplicationHistory history) throws IOException {
      cut.rollBack();
    }
  }

  /** Reports load progress, and aborts the load if the link is closed. */
  private final class LoadMonitor implements LoadProgress {
    private final MasterLink link;
    private final PastDataset past;

    LoadMonitor(MasterLink link, PastDataset past) {
      this.link = link;
      this.past = past;
    }

    @Override
    public void read(long bytes) {
      progress.read(bytes);
      liveDataset.progressed(bytes, past.usedBytes());
      if (link.isClosed()) {
        throw new LoadAbortedException("the master link was closed");
      }
    }

    @Override
    public void afterEach() {
      KeyLoadDelay.pause(environment, config);
    }
  }

  /** Thrown to abort a load. */
  static final class LoadAbortedException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    LoadAbortedException(String reason) {
      super(reason);
    }
  }
}
