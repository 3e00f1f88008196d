package dev.millrace.engine.core;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks whether the dataset matches the replication stream, and therefore whether it may be
 * served, saved or promoted (L5). The state outlives the master link, because reconnecting or
 * switching masters does not restore a missing write.
 *
 * <p>Owned by: executor thread. Any thread may call {@link #isStuck}, but may see a stale value.
 */
public final class ReplicaCondition {
  private static final Logger LOG = LoggerFactory.getLogger(ReplicaCondition.class);

  /** Keeps one reason against a promotion across a restart. */
  public interface Memory {
    /**
     * The reason saved by the previous run, if it still applies. Only the first call returns it.
     */
    @Nullable String recall();

    void remember(String reason);

    void forget();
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
    /** The dataset matches no offset, for example after a full sync failed to load. */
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
  private @Nullable String stuckReason;
  private @Nullable Memory stuckMemory;
  private @Nullable Memory lostWriteMemory;

  /** Starts with a complete, consistent dataset. */
  public ReplicaCondition(Loading loading, DataAge age) {
    this.loading = loading;
    this.age = age;
  }

  /** How far behind its master the dataset is in time. */
  public DataAge age() {
    return age;
  }

  /** Sets the persistent store. Call before replicating from the first master. */
  public void rememberIn(Memory stuck, Memory lostWrite) {
    stuckMemory = stuck;
    lostWriteMemory = lostWrite;
  }

  /**
   * Whether clients may read the dataset. Stale data may be read, but a partially applied
   * transaction may not.
   */
  public boolean mayServe() {
    return match != Match.TORN;
  }

  /** Whether the dataset may be saved as the state of the stream at its offset. */
  public boolean mayBeSaved() {
    return match == Match.AT_OFFSET;
  }

  /**
   * Whether Sentinel, the cluster or the voters may promote this replica; an operator always may.
   * They choose by offset, so the dataset must match its offset. Missing keys do not prevent
   * promotion: {@code repl-sync-less} accepts their loss, and cannot be combined with voters.
   */
  public boolean mayBePromoted() {
    return match == Match.AT_OFFSET
        && stuckReason == null
        && !lacksWrite
        && !loading.preventsPromotion();
  }

  /** Whether the dataset needs a full sync to match the replication stream again. */
  public boolean isDiverged() {
    return match != Match.AT_OFFSET;
  }

  /** Whether the dataset lacks the keys written before replication started. */
  public boolean lacksKeys() {
    return origin == Origin.NO_KEYS;
  }

  /** Whether the dataset exactly matches its replication history. */
  public boolean matchesHistory() {
    return !isDiverged() && !lacksKeys() && !lacksWrite;
  }

  /** Whether the replica has stopped at a command that it cannot execute. */
  public boolean isStuck() {
    return stuckReason != null;
  }

  /** The failed command and its error; null unless {@link #isStuck}. */
  public @Nullable String stuckReason() {
    return stuckReason;
  }

  /** Number of replicated commands that have failed since the full sync was skipped. */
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
          "The master sent {}, so the datasets differ. This replica will not be promoted automatically until a full sync; CLIENT KILL TYPE master starts one",
          command);
      if (lostWriteMemory != null) {
        lostWriteMemory.remember(command);
      }
    }
  }

  /** Whether {@link #lostWrite} has shown that the dataset needs a full sync. */
  public boolean lacksWrite() {
    return lacksWrite;
  }

  /**
   * Called when a master is configured: a replica that was stuck or lacked a write before this
   * start still does.
   */
  public void following() {
    String lost = lostWriteMemory == null ? null : lostWriteMemory.recall();
    if (lost != null) {
      lostWrite(lost);
    }
    String reason = stuckMemory == null ? null : stuckMemory.recall();
    if (reason != null) {
      LOG.error("Replication was stuck before this start, and counts as stuck still: {}", reason);
      stuckReason = reason;
    }
  }

  /** Records that the command at {@code offset} cannot be executed. It has changed nothing. */
  public void stuck(String reason, long offset) {
    if (stuckReason == null) {
      LOG.error(
          "Replication is stuck at offset {}: {}. This replica is not ready and will not be"
              + " promoted automatically until a full sync takes it past that command",
          offset,
          reason);
      if (stuckMemory != null) {
        stuckMemory.remember(reason);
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
    if (stuckReason != null && stuckMemory != null) {
      stuckMemory.forget();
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
    if (lacksWrite && lostWriteMemory != null) {
      lostWriteMemory.forget();
    }
    lacksWrite = false;
  }

  /**
   * Resets the state on promotion, because a master's dataset is complete by definition.
   *
   * @param awaitsBase whether the AOF holds a different dataset until {@link #baseWritten}
   */
  public void promoted(boolean awaitsBase) {
    age.forget();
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
