package dev.millrace.engine.core;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks whether a replica's dataset matches the replication stream (law L5). The answer decides
 * whether the replica may serve reads or save a snapshot, and is one of the facts for a promotion.
 * The state is kept when the master link closes, because reconnecting or switching masters does not
 * restore a missing write.
 *
 * <p>Owned by: executor thread. Any thread may call {@link #isStuck}, but may see a stale value.
 */
public final class ReplicaCondition {
  private static final Logger LOG = LoggerFactory.getLogger(ReplicaCondition.class);

  /**
   * Stores one reason why this replica must not be promoted. The reason is kept on disk, so that it
   * survives a restart.
   */
  public interface ReasonStore {
    /**
     * Returns the reason saved before the restart, if it still applies. Later calls return null.
     */
    @Nullable String takeSaved();

    void save(String reason);

    void clear();
  }

  /** Which keys the dataset had when replication started. */
  public enum Origin {
    ALL_KEYS,
    /** The full sync was skipped ({@code repl-sync-less}). */
    NO_KEYS
  }

  private enum Match {
    /** The dataset matches the replication stream at the current offset. */
    AT_OFFSET,
    /**
     * The dataset does not correspond to any replication offset. For example, it was flushed to
     * make room for a full sync, and the full sync then failed.
     */
    DIVERGED,
    /** The dataset has diverged and contains a partially applied transaction. */
    TORN
  }

  private final Loading loading;
  private final DataAge age;
  private Match match = Match.AT_OFFSET;
  private Origin origin = Origin.ALL_KEYS;
  private long failedForMissingKeys;
  private boolean lacksWrite;
  private boolean hasSynced;
  private @Nullable String stuckReason;
  private @Nullable ReasonStore stuckStore;
  private @Nullable ReasonStore lostWriteStore;

  /**
   * Creates the tracker. It initially assumes that the replica's dataset is complete and matches
   * the replication stream.
   */
  public ReplicaCondition(Loading loading, DataAge age) {
    this.loading = loading;
    this.age = age;
  }

  /** The tracker of the data's age: how far, in time, the dataset lags behind the master. */
  public DataAge age() {
    return age;
  }

  /**
   * Sets where to persist the states {@link #isStuck} and {@link #lacksWrite()}. Call before
   * replication first starts.
   */
  public void persistIn(ReasonStore stuck, ReasonStore lostWrite) {
    stuckStore = stuck;
    lostWriteStore = lostWrite;
  }

  /**
   * Whether clients may read the dataset. Stale data may be read, but a partially applied
   * transaction may not.
   */
  public boolean mayServe() {
    return match != Match.TORN;
  }

  /**
   * Whether the replica may save a snapshot. False if its dataset no longer matches the replication
   * stream.
   */
  public boolean mayBeSaved() {
    return match == Match.AT_OFFSET;
  }

  /**
   * Whether the dataset contains every write up to its offset. A promotion requires that, because a
   * failover compares replicas by their offsets.
   */
  public boolean isComplete() {
    return match == Match.AT_OFFSET
        && stuckReason == null
        && !lacksWrite
        && !loading.preventsPromotion();
  }

  /**
   * Whether the dataset is a copy of a master's, of any age. False until the first sync, and again
   * from a promotion on.
   */
  public boolean hasSynced() {
    return hasSynced;
  }

  /** Records that the dataset is a copy of a master's. */
  public void synced() {
    hasSynced = true;
  }

  /** Whether the dataset needs a full sync to match the replication stream again. */
  public boolean isDiverged() {
    return match != Match.AT_OFFSET;
  }

  /**
   * Whether the full sync was skipped ({@code repl-sync-less}), so that the dataset lacks the
   * master's earlier keys.
   */
  public boolean lacksKeys() {
    return origin == Origin.NO_KEYS;
  }

  /** Whether the dataset is exactly what the replication stream has produced. */
  public boolean matchesHistory() {
    return !isDiverged() && !lacksKeys() && !lacksWrite;
  }

  /** Whether the replica has stopped at a command that it cannot execute. */
  public boolean isStuck() {
    return stuckReason != null;
  }

  /**
   * Whether a command of the master has failed here. Without a master that state lasts, so an
   * operator may force a promotion.
   */
  public boolean hasFailedCommand() {
    return isStuck() || (lacksWrite && !isDiverged() && !loading.preventsPromotion());
  }

  /** The failed command and its error; null unless {@link #isStuck}. */
  public @Nullable String stuckReason() {
    return stuckReason;
  }

  /**
   * The number of replicated commands that failed while the dataset was incomplete; see {@link
   * #lacksKeys}.
   */
  public long failedForMissingKeys() {
    return failedForMissingKeys;
  }

  /** Counts a replicated command that failed while the dataset {@link #lacksKeys}. */
  public void missedKey() {
    failedForMissingKeys++;
  }

  /**
   * Records that a replicated write failed, so the dataset differs from the master's. Replication
   * continues.
   */
  public void lostWrite(String command) {
    if (!lacksWrite && !lacksKeys()) {
      lacksWrite = true;
      LOG.error(
          "The master sent {}, so the datasets differ. This replica will not be promoted automatically until it has had a full sync",
          command);
      if (lostWriteStore != null) {
        lostWriteStore.save(command);
      }
    }
  }

  /**
   * Whether a replicated write has failed ({@link #lostWrite}), so that the dataset needs a full
   * sync.
   */
  public boolean lacksWrite() {
    return lacksWrite;
  }

  /**
   * Called when a master is configured. If the replica was stuck or had lost a write before its
   * restart, restores that state from disk.
   */
  public void onMasterSet() {
    String lost = lostWriteStore == null ? null : lostWriteStore.takeSaved();
    if (lost != null) {
      lostWrite(lost);
    }
    String reason = stuckStore == null ? null : stuckStore.takeSaved();
    if (reason != null) {
      LOG.error("Replication was stuck before this start, and counts as stuck still: {}", reason);
      stuckReason = reason;
    }
  }

  /**
   * Records that replication is stuck because the command at {@code offset} cannot be executed. The
   * command left the dataset unchanged.
   */
  public void stuck(String reason, long offset) {
    if (stuckReason == null) {
      LOG.error(
          "Replication is stuck at offset {}: {}. This replica is not ready and will not be"
              + " promoted automatically until a full sync takes it past that command",
          offset,
          reason);
      if (stuckStore != null) {
        stuckStore.save(reason);
      }
    }
    stuckReason = reason;
  }

  /**
   * Records that the transaction at {@code offset} failed after some of its commands were applied.
   */
  public void torn(String reason, long offset) {
    stuck(reason, offset);
    match = Match.TORN;
  }

  /** Clears the stuck state, because replication has made progress. */
  public void advanced() {
    if (stuckReason != null && stuckStore != null) {
      stuckStore.clear();
    }
    stuckReason = null;
  }

  /** Records that the dataset and the replication stream no longer match. */
  public void diverged() {
    if (match == Match.AT_OFFSET) {
      match = Match.DIVERGED;
    }
  }

  /**
   * Resets the state after the dataset was replaced by a startup load, a full sync or a rollback.
   */
  public void replaced(Origin from) {
    age.datasetReplaced();
    advanced();
    match = Match.AT_OFFSET;
    origin = from;
    failedForMissingKeys = 0;
    if (lacksWrite && lostWriteStore != null) {
      lostWriteStore.clear();
    }
    lacksWrite = false;
  }

  /**
   * Resets the state when this replica becomes a master, because its dataset is now authoritative.
   *
   * @param awaitsBase true if the AOF does not match the dataset and needs a new base snapshot. In
   *     that case, {@link #isDiverged} returns true until {@link #baseWritten} is called
   */
  public void promoted(boolean awaitsBase) {
    age.reset();
    hasSynced = false;
    replaced(Origin.ALL_KEYS);
    if (awaitsBase) {
      diverged();
    }
  }

  /** Called when a promoted replica has written its dataset as the new AOF base. */
  public void baseWritten() {
    match = Match.AT_OFFSET;
  }
}
