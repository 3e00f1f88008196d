package dev.millrace.engine.following.sync;

import dev.millrace.aof.SegmentedLog;
import dev.millrace.backlog.ReplicationHistory;
import dev.millrace.engine.following.history.BaseFirst;
import dev.millrace.engine.following.history.BaseFirstObstacles;
import dev.millrace.engine.following.link.MasterHistory;
import dev.millrace.engine.following.vetting.LostMaster;
import dev.millrace.engine.pipeline.ExecutorCalls;
import dev.millrace.engine.recovery.RdbHistory;
import dev.millrace.engine.snapshot.RdbReader;
import java.io.IOException;
import java.nio.channels.ReadableByteChannel;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * What a {@link FullSync} does with the replica's history: it replaces it, or it continues it after
 * a gap.
 *
 * <p>Runs on: the master link thread.
 */
sealed interface BaseInstall {
  /** Why the old dataset must not be flushed for the stored base; null if it may be. */
  @Nullable String refusalOfFlush() throws IOException, InterruptedException;

  /** Why the loaded base must not become the dataset; null if it may. */
  @Nullable String refusal(RdbLoad base, boolean isFlushed) throws InterruptedException;

  /** The replication IDs after the switch. */
  ReplicationHistory history(RdbLoad base) throws InterruptedException;

  /** Call once the base is fsynced. */
  DatasetSwitch.ReplacementAof aof();

  /** Called when the base has become the dataset. */
  default void installed() throws InterruptedException {}

  /** Called when the base has proved unusable. */
  default void rejected() {}

  /** A full sync. */
  record Replacing(
      ExecutorCalls executor, LostMaster lostMaster, FullSyncOffer offer, FullSyncStore aof)
      implements BaseInstall {
    @Override
    public @Nullable String refusalOfFlush() {
      return null;
    }

    @Override
    public @Nullable String refusal(RdbLoad base, boolean isFlushed) throws InterruptedException {
      MasterHistory master = offer.master().with(history(base));
      long keys = base.dataset.keyspace.size();
      return isFlushed
          ? null
          : executor.call(() -> lostMaster.refusalOfDataset(offer.link(), master, keys));
    }

    @Override
    public ReplicationHistory history(RdbLoad base) {
      return RdbHistory.completed(offer.master().history(), base.loader.aux(), offer.offset());
    }
  }

  /** A base that comes first. The replica has taken its master's IDs, as in any partial resync. */
  record AfterGap(
      ExecutorCalls executor, BaseFirst baseFirst, FullSyncOffer offer, FullSyncStore store)
      implements BaseInstall, DatasetSwitch.ReplacementAof {
    @Override
    public @Nullable String refusalOfFlush() throws IOException, InterruptedException {
      String refusal = executor.call(baseFirst::obstacleToFlush);
      if (refusal != null) {
        return refusal;
      }
      try (ReadableByteChannel file = store.stored();
          RdbReader reader = new RdbReader(file, 1, false)) {
        Map<String, String> aux = new HashMap<>();
        boolean _ = reader.endsAfterHeader(aux);
        return BaseFirstObstacles.ofHeader(aux, offer.offset(), executor.call(baseFirst::history));
      }
    }

    @Override
    public @Nullable String refusal(RdbLoad base, boolean isFlushed) throws InterruptedException {
      String refusal = isFlushed ? null : executor.call(baseFirst::obstacle);
      return refusal != null
          ? refusal
          : BaseFirstObstacles.ofBase(
              base.dataset.keyspace, base.loader.aux(), offer.offset(), history(base));
    }

    @Override
    public ReplicationHistory history(RdbLoad base) throws InterruptedException {
      return executor.call(baseFirst::history);
    }

    @Override
    public DatasetSwitch.ReplacementAof aof() {
      return this;
    }

    @Override
    public void installed() throws InterruptedException {
      executor.run(() -> baseFirst.loaded(offer.offset()));
    }

    @Override
    public void rejected() {
      executor.submit(baseFirst::failed);
    }

    @Override
    public @Nullable SegmentedLog oldLog() {
      return store.oldLog();
    }

    @Override
    public boolean canReplace(boolean isOldLogComplete) {
      return isOldLogComplete && store.base() != null;
    }

    @Override
    public boolean keepsOldFiles() {
      return true;
    }

    @Override
    public void replaceOldLog(ReplicationHistory history) throws IOException {
      Objects.requireNonNull(oldLog()).continueAt(Objects.requireNonNull(store.base()), history);
    }
  }
}
