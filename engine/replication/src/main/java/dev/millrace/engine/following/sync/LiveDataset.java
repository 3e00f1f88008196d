package dev.millrace.engine.following.sync;

import dev.millrace.aof.SegmentedLog;
import dev.millrace.backlog.ReplicationId;
import dev.millrace.engine.core.Loading;
import dev.millrace.engine.core.ReplicaCondition;
import dev.millrace.engine.core.ReplicaCondition.Origin;
import dev.millrace.engine.following.link.CurrentLink;
import dev.millrace.engine.following.link.MasterLink;
import dev.millrace.engine.following.queue.MasterStreamQueue;
import dev.millrace.engine.following.queue.ReplicaPosition;
import dev.millrace.engine.keyspace.UserData;
import dev.millrace.engine.persistence.lifecycle.AofLifeCycle;
import dev.millrace.engine.replication.resync.ReplicaLinks;
import java.io.IOException;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The executor's side of a {@link FullSync} or {@code Rollback}. It controls how clients are served
 * while the new dataset loads. It then atomically switches the dataset, the replication stream and
 * the replication history.
 *
 * <p>Owned by: executor thread, unless noted otherwise.
 */
public final class LiveDataset {
  /** The outcome of an attempt to switch datasets. */
  enum Exchange {
    DONE,
    /** Readers of the replication stream have not finished yet; retry later. */
    NOT_YET,
    /** The server no longer replicates from this master. */
    GIVEN_UP
  }

  private final CurrentLink link;
  private final Loading loading;
  private final MasterStreamQueue queue;
  private final ReplicaPosition position;
  private final ReplicaCondition condition;
  private final KeyspaceSwap datasets;
  private final AofLifeCycle lifeCycle;
  private final BooleanSupplier isLogInUse;

  private final ReplicaLinks replication;
  private final LongSupplier clock;

  /**
   * Creates the instance.
   *
   * @param isLogInUse whether anything other than the journal (the AOF writer) is using the AOF
   */
  public LiveDataset(
      CurrentLink link,
      Loading loading,
      MasterStreamQueue queue,
      ReplicaPosition position,
      KeyspaceSwap datasets,
      AofLifeCycle lifeCycle,
      BooleanSupplier isLogInUse,
      ReplicaLinks replication,
      LongSupplier clock) {
    this.link = link;
    this.loading = loading;
    this.queue = queue;
    this.position = position;
    this.condition = position.condition();
    this.datasets = datasets;
    this.lifeCycle = lifeCycle;
    this.isLogInUse = isLogInUse;

    this.replication = replication;
    this.clock = clock;
  }

  /** Whether the live dataset belongs to the replication history with the given ID. */
  boolean belongsToHistory(ReplicationId id) {
    long offset = replication.offset();
    return !condition.isDiverged()
        && offset > 0
        && id.equals(replication.history().psyncId(offset));
  }

  /** Enters the loading state; returns false if the link is no longer current. */
  boolean beginLoading(MasterLink from, Loading.Kind kind, long bytes) {
    if (!link.is(from)) {
      return false;
    }
    queue.applyAll();
    loading.begin(kind, bytes, clock.getAsLong());
    return true;
  }

  /**
   * Enters the loading state for a rollback, and cancels any running snapshot. No further snapshot
   * of the current dataset is started. Returns false if the link is no longer current.
   */
  public boolean beginRollback(MasterLink from, Loading.Kind kind) {
    boolean isCurrent = beginLoading(from, kind, -1);
    if (isCurrent) {
      datasets.quiesce();
    }
    return isCurrent;
  }

  /**
   * Whether snapshots and delayed replication have stopped using the AOF. The journal thread may
   * still be writing to it.
   */
  public boolean isLogFree() {
    return !isLogInUse.getAsBoolean();
  }

  /**
   * Reports the bytes read and the memory used by the loaded keys. Called on the master link
   * thread.
   */
  public void progressed(long bytes, long memory) {
    loading.progressed(bytes, memory);
  }

  /**
   * Empties the live dataset, to free memory for loading a new one. If that load fails, the server
   * stays empty.
   *
   * @param emptyDataset an empty dataset, which is swapped with the live one. Afterwards it holds
   *     the old keys, and the caller must free them
   */
  public boolean empty(MasterLink from, IncomingDataset emptyDataset, long bytes) {
    if (!beginLoading(from, Loading.Kind.BLOCKING, bytes)) {
      return false;
    }
    replication.closeReplicas();
    datasets.exchange(emptyDataset, List.of());
    position.endDelay();
    condition.diverged();
    return true;
  }

  /** Initializes Lua ahead of loading function libraries. Called on the master link thread. */
  void loadLua() throws IOException {
    datasets.loadLua();
  }

  /**
   * Prepares for replacing the AOF, once the new dataset is loaded. Applies the queued commands,
   * disconnects our replicas and cancels any running snapshot.
   *
   * @param expectedLog the AOF that the caller expects to replace, or null if it expects none
   * @return the reason why the switch is not possible, or null
   */
  @Nullable String beginSwitch(
      MasterLink from, @Nullable SegmentedLog expectedLog, List<byte[]> sources) {
    if (!link.is(from)) {
      return "this server no longer replicates from that master";
    }
    if (!lifeCycle.isCurrent(expectedLog)) {
      return "an AOF was started in the meantime from a different dataset";
    }
    String refusal = datasets.checkLibraries(sources);
    if (refusal != null) {
      return "the dataset contains a function library that cannot be loaded: "
          + UserData.forLog(refusal);
    }
    queue.applyAll();
    position.endDelay();
    replication.closeReplicas();
    datasets.quiesce();
    return null;
  }

  /** Starts replacing the AOF; returns null while the current AOF is still in use. */
  AofLifeCycle.@Nullable Change beginChange() {
    return isLogInUse.getAsBoolean() ? null : lifeCycle.beginSwitch();
  }

  /** Whether all threads have stopped using the old AOF. */
  boolean isOldLogIdle(AofLifeCycle.Change change) {
    return !isLogInUse.getAsBoolean() && change.hasJournalEnded();
  }

  /**
   * Records that the dataset no longer matches the replication stream. Call this just before
   * replacing the AOF. Normally, {@link #switchTo} then installs the new dataset, which matches
   * again.
   *
   * <p>If the switch is interrupted, the dataset stays marked as diverged. In that state, a
   * promotion starts a new AOF, and a new master is asked for a full sync.
   *
   * @param keepsFiles whether the old AOF lives on in the new one, and is worth refusing a
   *     promotion
   * @return false if the link is no longer current
   */
  boolean markDiverged(MasterLink from, boolean keepsFiles) {
    boolean isCurrent = link.is(from);
    if (isCurrent) {
      condition.diverged();
      if (keepsFiles) {
        loading.swap();
      }
    }
    return isCurrent;
  }

  /**
   * Whether the server may keep using the old AOF after a dataset switch was cancelled. True if
   * that AOF still matches the dataset.
   */
  boolean canKeepOldLog() {
    return !condition.isDiverged();
  }

  /** Installs the new dataset with its offset and history, after the AOF has been replaced. */
  Exchange switchTo(MasterLink from, AofLifeCycle.Change change, DatasetSwitch.Next next) {
    if (!link.is(from)) {

      return Exchange.GIVEN_UP;
    }
    if (!change.isDrained()) {
      return Exchange.NOT_YET;
    }
    datasets.exchange(next.content(), next.libraries());
    condition.replaced(next.incomplete() ? Origin.NO_KEYS : Origin.ALL_KEYS);
    change.restartStream(next.offset(), next.database());
    replication.history(next.history());
    position.reconfigureDelay();
    queue.restart();
    from.acks().applied(next.offset());
    loading.end();
    return Exchange.DONE;
  }

  /** Leaves the loading state, whether the load succeeded or failed. */
  public void endLoading(MasterLink from) {
    if (link.is(from)) {
      loading.end();
    }
  }
}
