package dev.millrace.engine.core;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * How far the dataset can be trusted to be what the replication stream made, and so whether it may
 * be served, saved or promoted (L5). The condition outlives the link: reconnecting, or following
 * another master, does not bring a missing write.
 *
 * <p>Owned by: executor thread; {@link #isStuck} by any, which may see a change a little later.
 */
public final class ReplicaCondition {
  private static final Logger LOG = LoggerFactory.getLogger(ReplicaCondition.class);

  /** Keeps one reason against a promotion across a restart. */
  public interface Memory {
    /** The reason from before this start if it still holds; only the first call returns it. */
    @Nullable String recall();

    void remember(String reason);

    void forget();
  }

  /** Which keys the dataset had where its stream began. */
  public enum Origin {
    ALL_KEYS,
    /** The full sync was skipped ({@code repl-sync-less}). */
    NO_KEYS
  }

  private enum Match {
    /** The dataset is the state of the stream at its offset. */
    AT_OFFSET,
    /** No offset describes it, as after a full sync that failed to load. */
    DIVERGED,
    /** It is diverged, and holds a part of a transaction. */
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

  /** The condition of a complete dataset. */
  public ReplicaCondition(Loading loading, DataAge age) {
    this.loading = loading;
    this.age = age;
  }

  /** How far behind its master the dataset is in time. */
  public DataAge age() {
    return age;
  }

  /** Call before the first master is followed. */
  public void rememberIn(Memory stuck, Memory lostWrite) {
    stuckMemory = stuck;
    lostWriteMemory = lostWrite;
  }

  /** Whether clients may read the dataset. A stale one may be read; a torn transaction may not. */
  public boolean mayServe() {
    return match != Match.TORN;
  }

  /** Whether the dataset may be saved as the state of the stream at its offset. */
  public boolean mayBeSaved() {
    return match == Match.AT_OFFSET;
  }

  /**
   * Whether Sentinel, the cluster or the voters may promote this replica; an operator always may.
   * They choose by offset, so the offset must describe the dataset. Missing keys are no obstacle:
   * {@code repl-sync-less} accepts their loss, and is refused together with voters.
   */
  public boolean mayBePromoted() {
    return match == Match.AT_OFFSET
        && stuckReason == null
        && !lacksWrite
        && !loading.preventsPromotion();
  }

  /** Whether only a full sync can make the dataset a state of the stream again. */
  public boolean isDiverged() {
    return match != Match.AT_OFFSET;
  }

  /** Whether the dataset lacks the keys from before its stream began. */
  public boolean lacksKeys() {
    return origin == Origin.NO_KEYS;
  }

  /** Whether the dataset is exactly what its replication history makes. */
  public boolean matchesHistory() {
    return !isDiverged() && !lacksKeys() && !lacksWrite;
  }

  /** Whether the replica has stopped at a command that it cannot execute. */
  public boolean isStuck() {
    return stuckReason != null;
  }

  /** That command and its error; null unless {@link #isStuck}. */
  public @Nullable String stuckReason() {
    return stuckReason;
  }

  /** How many commands of the master have failed since the dataset began without keys. */
  public long failedForMissingKeys() {
    return failedForMissingKeys;
  }

  /** A command of the master has failed while the dataset {@link #lacksKeys}. */
  public void missedKey() {
    failedForMissingKeys++;
  }

  /** A write of the master has failed, so the datasets differ. The stream is still applied. */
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

  /** The command at {@code offset} cannot be executed, and has changed nothing. */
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

  /** The transaction at {@code offset} has failed after some of its commands were applied. */
  public void torn(String reason, long offset) {
    stuck(reason, offset);
    match = Match.TORN;
  }

  /** More of the stream has been applied, so the command that stopped it is gone. */
  public void advanced() {
    if (stuckReason != null && stuckMemory != null) {
      stuckMemory.forget();
    }
    stuckReason = null;
  }

  /** The dataset or the stream has changed without the other. */
  public void diverged() {
    if (match == Match.AT_OFFSET) {
      match = Match.DIVERGED;
    }
  }

  /** The dataset is a new state of the stream: after a start, a full sync or a rollback. */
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
   * The dataset is a master's, and so complete by definition.
   *
   * @param awaitsBase whether the AOF holds another dataset until {@link #baseWritten}
   */
  public void promoted(boolean awaitsBase) {
    age.forget();
    replaced(Origin.ALL_KEYS);
    if (awaitsBase) {
      diverged();
    }
  }

  /** The AOF of a promoted replica begins with its dataset. */
  public void baseWritten() {
    match = Match.AT_OFFSET;
  }
}
