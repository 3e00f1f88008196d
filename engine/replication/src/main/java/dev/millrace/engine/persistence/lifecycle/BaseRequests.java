package dev.millrace.engine.persistence.lifecycle;

import dev.millrace.aof.core.BaseInfo;
import dev.millrace.backlog.Cooldown;
import dev.millrace.engine.core.Loading;
import dev.millrace.engine.core.ReplicaCondition;
import dev.millrace.engine.persistence.lifecycle.AofLifeCycle.Purpose;
import dev.millrace.engine.persistence.rdb.Snapshots;
import dev.millrace.engine.persistence.stream.CurrentAof;
import dev.millrace.engine.persistence.stream.DatasetPosition;
import dev.millrace.engine.pipeline.ExecutorCalls;
import dev.millrace.engine.pipeline.Slice;
import dev.millrace.engine.snapshot.SnapshotOutcome.Result;
import java.io.IOException;
import java.util.Collections;
import java.util.EnumSet;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Queues and retries all requests to write a base snapshot or replace the AOF. A request waits
 * until the state of the AOF ({@link AofLifeCycle}) and of the dataset allow it. One snapshot
 * satisfies all queued requests.
 *
 * <p>Owned by: executor thread, unless noted otherwise.
 */
public final class BaseRequests implements Slice {
  private static final Logger LOG = LoggerFactory.getLogger(BaseRequests.class);
  private static final long RETRY_MILLIS = 2_000;

  /** The reason for requesting a base snapshot or a new AOF. */
  public enum Cause {
    /** A replica has connected, and there is no AOF to serve it from. */
    FIRST_REPLICA,
    /** {@code CONFIG SET appendonly yes} requires a persistent AOF. */
    APPENDONLY,
    /** A promoted replica's dataset does not match its AOF, so the AOF must be recreated. */
    PROMOTION,
    /**
     * The AOF must be recreated after an I/O error. If the AOF exists only to serve replicas, the
     * new one is kept in memory.
     */
    FAILURE,
    /** The settings have changed whether the AOF for replicas belongs in memory or on disk. */
    PLACE,
    FIRST_BASE,
    REPAIR,
    GROWTH,
    /**
     * {@code BGREWRITEAOF} or a shutdown has asked for a base snapshot. If the server has no
     * persistent AOF, the snapshot is written as a standalone AOF, to which nothing is appended.
     */
    COMMAND,
    FULL_SYNC
  }

  private static final Set<Cause> FOR_BASE = EnumSet.range(Cause.FIRST_BASE, Cause.FULL_SYNC);

  /**
   * The causes for which the server rewrites the AOF on its own initiative. If a rewrite fails,
   * these requests wait {@link #RETRY_MILLIS} before the next attempt. Any other request, such as
   * BGREWRITEAOF, ends that wait.
   */
  private static final Set<Cause> AUTOMATIC = EnumSet.range(Cause.FAILURE, Cause.GROWTH);

  /** The dataset state that determines whether a base snapshot may start. */
  public record DatasetState(
      DatasetPosition position, ReplicaCondition condition, Loading loading) {}

  private final AofLifeCycle lifeCycle;
  private final CurrentAof aof;
  private final AofCreator creator;
  private final Bases bases;
  private final Snapshots snapshots;
  private final DatasetState dataset;
  private final Supplier<SingleBaseLog.Opener> standaloneTarget;
  private final LongSupplier monotonicMillis;
  private final Set<Cause> queue = EnumSet.noneOf(Cause.class);
  private final Cooldown retry = new Cooldown(RETRY_MILLIS);
  private boolean isClosed;
  private boolean isGrowthPostponed;
  private long count;

  /**
   * Creates an empty queue.
   *
   * @param standaloneTarget opens the directory to which BGREWRITEAOF writes its snapshot if the
   *     server has no persistent AOF
   */
  public BaseRequests(
      AofLifeCycle lifeCycle,
      CurrentAof aof,
      AofCreator creator,
      Bases bases,
      Snapshots snapshots,
      DatasetState dataset,
      Supplier<SingleBaseLog.Opener> standaloneTarget,
      LongSupplier monotonicMillis) {
    this.lifeCycle = lifeCycle;
    this.aof = aof;
    this.creator = creator;
    this.bases = bases;
    this.snapshots = snapshots;
    this.dataset = dataset;
    this.standaloneTarget = standaloneTarget;
    this.monotonicMillis = monotonicMillis;
  }

  /** Queues a request. */
  public void add(Cause cause) {
    queue.add(cause);
    if (!AUTOMATIC.contains(cause)) {
      retry.cancel();
    }
  }

  /**
   * Whether a request with this cause is queued. A request for a new AOF stays queued until the AOF
   * has been created.
   */
  public boolean has(Cause cause) {
    return queue.contains(cause);
  }

  /**
   * Requests an AOF that is used only to serve replicas. If possible, its creation starts within
   * this call, so that the AOF captures all later writes.
   */
  public void startForReplicas() {
    add(Cause.FIRST_REPLICA);
    if (lifeCycle.state() == LogState.OFF && !isClosed) {
      queue.remove(Cause.FIRST_REPLICA);
      creator.start(Purpose.REPLICAS, "a replica needs one", this::ended);
    }
  }

  /**
   * Frees the disk space of an AOF that only serves replicas. The next replica starts a new one.
   * Does nothing if there is no such AOF, or while a snapshot is running. Blocks the calling
   * thread, which must not be the executor.
   */
  public void deleteReplicaLog(ExecutorCalls calls) throws IOException, InterruptedException {
    Optional<AofLifeCycle.Change> change = calls.call(this::beginDeletion);
    if (change.isPresent()) {
      creator.deleteReplicaLog(change.get(), calls);
    }
  }

  private Optional<AofLifeCycle.Change> beginDeletion() {
    if (lifeCycle.purpose() != Purpose.REPLICAS
        || lifeCycle.state().isChanging()
        || aof.current() == null
        || snapshots.isRunning()
        || isClosed) {
      return Optional.empty();
    }
    LOG.warn(
        "Deleting the AOF that is kept only for replicas, because a full sync needs its disk"
            + " space");
    queue.removeAll(AUTOMATIC);
    return Optional.of(lifeCycle.begin(LogState.DELETING, Purpose.NONE, "its space is needed"));
  }

  /**
   * Starts a base snapshot for a full sync. Returns false if it cannot start now; the caller must
   * then retry.
   */
  public boolean startForFullSync(long nowMillis) {
    add(Cause.FULL_SYNC);
    startBase(nowMillis);
    return !queue.remove(Cause.FULL_SYNC);
  }

  /**
   * Requests that the AOF be recreated from the dataset after a promotion. Returns false if there
   * is no AOF.
   */
  public boolean promoted() {
    if (lifeCycle.purpose() == Purpose.NONE) {
      return false;
    }
    add(Cause.PROMOTION);
    // Cancel any running snapshot instead of waiting for it. It could take minutes, and client
    // writes are blocked until the new AOF exists.
    snapshots.cancel();
    lifeCycle.detach("the promoted dataset is not what it holds");
    return true;
  }

  /**
   * Called when this server becomes a replica again. Cancels the AOF rewrite requested by {@link
   * #promoted}, because the full sync will create a new AOF.
   */
  public void demoted() {
    if (queue.remove(Cause.PROMOTION) && lifeCycle.state() == LogState.RENEWING) {
      snapshots.cancel();
    }
  }

  /**
   * Called when {@code appendonly} is turned off. Drops the requests for a persistent AOF. Also
   * cancels a running base snapshot, unless a replica is waiting for it.
   *
   * @return whether a snapshot was cancelled
   */
  public boolean appendonlyOff() {
    queue.removeAll(EnumSet.of(Cause.APPENDONLY, Cause.FIRST_BASE, Cause.COMMAND));
    return bases.cancel();
  }

  /** Called at shutdown, so that no further AOF or base snapshot is started. */
  public void close() {
    isClosed = true;
  }

  /** Whether {@code appendonly} was turned on, but the persistent AOF has not been created yet. */
  public boolean isStartingForRestart() {
    return has(Cause.APPENDONLY);
  }

  /** Whether the last attempt has failed, and the next one is not due yet. */
  public boolean awaitsRetry() {
    return !retry.isOver(monotonicMillis.getAsLong());
  }

  /** Whether a base snapshot was requested and has not started yet. */
  public boolean isBaseQueued() {
    return !Collections.disjoint(FOR_BASE, queue);
  }

  /** Records whether an automatic rewrite is due, but waits for the end of a write peak. */
  public void postponeGrowth(boolean waits) {
    isGrowthPostponed = waits;
  }

  /** Whether a base snapshot will start without a further request or write. */
  public boolean isBaseScheduled() {
    return isBaseQueued() || (isGrowthPostponed && !bases.isInProgress());
  }

  /** Whether a base snapshot is queued or being written. */
  public boolean isBasePending() {
    return isBaseQueued() || bases.isInProgress();
  }

  /**
   * Whether a base snapshot has been requested and should start now. On a delayed replica, it
   * actually starts only once the dataset has reached the end of an AOF segment.
   */
  private boolean isBaseDue() {
    if (queue.isEmpty() || isClosed || !isBaseQueued() || !bases.canBegin()) {
      return false;
    }
    return has(Cause.COMMAND) || has(Cause.FULL_SYNC) || mayAddAutomatic();
  }

  /** Whether the server may start a base snapshot automatically. */
  public boolean mayAddAutomatic() {
    return aof.isWriting()
        && !dataset.loading.isInProgress()
        && retry.isOver(monotonicMillis.getAsLong());
  }

  /** The number of base snapshots started for reasons other than a full sync. */
  public long count() {
    return count;
  }

  /** Starts any pending AOF creation or replacement. */
  @Override
  public boolean run(long nowMillis) {
    lifeCycle.update();
    LogState state = lifeCycle.state();
    if (state == LogState.RUNNING && lifeCycle.isForRestart()) {
      creator.retirePrevious();
    }
    set(
        Cause.FIRST_BASE,
        state == LogState.AWAITS_BASE && lifeCycle.isAppendonlyOn() && !bases.isInProgress());
    set(
        Cause.FAILURE,
        lifeCycle.isNeededByClients() ? lifeCycle.hasFailed() : lifeCycle.isFailing());
    set(Cause.PLACE, creator.isMisplaced());
    if (!queue.isEmpty() && !isClosed && !state.isChanging()) {
      changeLog();
    }
    return false;
  }

  private void set(Cause cause, boolean queued) {
    if (queued) {
      queue.add(cause);
    } else {
      queue.remove(cause);
    }
  }

  private void changeLog() {
    if (lifeCycle.isForRestart()) {
      queue.remove(Cause.APPENDONLY);
    }
    if (has(Cause.PROMOTION) && lifeCycle.state() == LogState.OFF) {
      renewed();
    } else if (has(Cause.PROMOTION)) {
      lifeCycle.detach("the dataset was promoted during a change");
    }
    if (queue.remove(Cause.FIRST_REPLICA) && lifeCycle.state() == LogState.OFF) {
      startForReplicas();
    } else if (!snapshots.isRunning() && !dataset.loading.isInProgress()) {
      replaceLog(retry.isOver(monotonicMillis.getAsLong()));
    }
  }

  private void replaceLog(boolean mayRetry) {
    if (has(Cause.FAILURE) && !lifeCycle.isNeededByClients()) {
      // The disk is failing, and would soon stall client writes. This AOF exists only to serve
      // replicas, so replace it with one in memory.
      if (mayRetry || !aof.require().isInMemory()) {
        creator.start(Purpose.REPLICAS, "its disk is failing", this::ended);
      }
    } else if (mayRetry && has(Cause.PROMOTION)) {
      creator.renew("of a promotion", this::promotionEnded);
    } else if (mayRetry && has(Cause.APPENDONLY)) {
      creator.start(Purpose.RESTART, "appendonly was turned on", this::turnedOn);
    } else if (mayRetry && has(Cause.PLACE)) {
      creator.start(Purpose.REPLICAS, "the settings give it another place", this::ended);
    } else if (mayRetry && mayRenewFailed()) {
      creator.renew("it has failed", this::recoveryEnded);
    }
  }

  /**
   * Whether a failed AOF may be recreated from the dataset. A delayed replica must not do that,
   * because it would lose the writes that it has not applied yet.
   */
  private boolean mayRenewFailed() {
    return lifeCycle.state() == LogState.FAILED && dataset.position.isAtEnd();
  }

  private void turnedOn(boolean isCreated) {
    if (!isCreated) {
      bases.failedToBegin();
    }
    ended(isCreated);
  }

  private void promotionEnded(Result result) {
    if (result == Result.DONE && has(Cause.PROMOTION) && !isPromotedAgain()) {
      renewed();
    }
    ended(result != Result.FAILED);
  }

  /**
   * Called after an attempt to recreate a failed AOF. The new AOF may fail again at once. To avoid
   * a tight loop, the retry delay starts even after a successful attempt.
   */
  private void recoveryEnded(Result result) {
    ended(result != Result.FAILED && has(Cause.PROMOTION));
  }

  /**
   * Whether the AOF that was just recreated for a promotion is already outdated. That happens if
   * the server was promoted again while the AOF was being written. The AOF then has an old
   * replication ID, and must be recreated once more.
   */
  private boolean isPromotedAgain() {
    return dataset.position.history().validUpTo(aof.require().history().id()) < 0;
  }

  private void renewed() {
    queue.remove(Cause.PROMOTION);
    dataset.condition.baseWritten();
  }

  private void ended(boolean continueNow) {

    if (continueNow) {
      retry.cancel();
      long nowMillis = monotonicMillis.getAsLong();
      // Continue immediately, so that INFO shows no idle gap between creating an AOF and writing
      // its first base snapshot.
      boolean _ = run(nowMillis);
      startBase(nowMillis);
    } else {
      retry.start(monotonicMillis.getAsLong());
    }
  }

  /** Starts the queued base snapshot, if the current state allows it. */
  public void startBase(long nowMillis) {
    if (!isBaseDue() || !dataset.position.mayTakeBase()) {
      return;
    }
    if (has(Cause.COMMAND) && !has(Cause.FULL_SYNC) && !lifeCycle.isForRestart()) {
      queue.remove(Cause.COMMAND);
      count++;
      bases.takeStandalone(standaloneTarget.get(), dataset.position.history(), nowMillis);
      return;
    }
    boolean isCommandLeft = !lifeCycle.isForRestart() && queue.remove(Cause.COMMAND);
    queue.remove(Cause.FULL_SYNC);
    count += queue.removeAll(FOR_BASE) ? 1 : 0;
    set(Cause.COMMAND, isCommandLeft);
    bases.take(aof.require(), new Retry(), nowMillis);
  }

  private final class Retry implements Bases.Listener {

    @Override
    public void adopted(BaseInfo base) {
      retry.cancel();
    }

    @Override
    public void failed(String reason) {
      // Delay the next attempt, unless this snapshot was cancelled by a promotion. A promoted
      // server must recreate its AOF at once, because it blocks client writes until it has done so.
      if (!has(Cause.PROMOTION)) {
        retry.start(monotonicMillis.getAsLong());
      }
    }
  }
}
