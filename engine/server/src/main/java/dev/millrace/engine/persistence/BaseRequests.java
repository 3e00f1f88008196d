package dev.millrace.engine.persistence;

import dev.millrace.aof.BaseInfo;
import dev.millrace.backlog.Cooldown;
import dev.millrace.engine.core.Loading;
import dev.millrace.engine.core.ReplicaCondition;
import dev.millrace.engine.persistence.LogKeeper.Purpose;
import dev.millrace.engine.pipeline.Slice;
import dev.millrace.engine.snapshot.SnapshotOutcome.Result;
import java.util.EnumSet;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * The single queue and retry timer for requests to write a base or replace the AOF. A request waits
 * until {@link LogKeeper} and the dataset allow it, and one base satisfies all queued requests.
 *
 * <p>Owned by: executor thread.
 */
public final class BaseRequests implements Slice {

  private static final long RETRY_MILLIS = 2_000;

  /** The reason for requesting a base or a new AOF. */
  public enum Cause {
    /** An AOF for replicas, if there is no AOF. */
    FIRST_REPLICA,
    /** An AOF for restarts, after {@code CONFIG SET appendonly yes}. */
    APPENDONLY,
    /** A renewal, because a promoted replica's dataset does not match its AOF. */
    PROMOTION,
    /** A renewal after an I/O error; an AOF in memory if only replicas need one. */
    FAILURE,
    FIRST_BASE,
    REPAIR,
    GROWTH,
    /**
     * {@code BGREWRITEAOF}, or a shutdown. Writes a standalone base if there is no AOF for
     * restarts.
     */
    COMMAND,
    FULL_SYNC
  }

  private static final Set<Cause> FOR_BASE = EnumSet.range(Cause.FIRST_BASE, Cause.FULL_SYNC);

  /** Causes that the server triggers itself; they do not cancel the retry delay after a failure. */
  private static final Set<Cause> AUTOMATIC = EnumSet.range(Cause.FAILURE, Cause.GROWTH);

  /** The dataset state that determines whether a base may start. */
  record DatasetFacts(DatasetPosition position, ReplicaCondition condition, Loading loading) {}

  private final LogKeeper keeper;
  private final DiskLog disk;
  private final LogMaker maker;
  private final Bases bases;
  private final Snapshots snapshots;
  private final DatasetFacts dataset;
  private final Supplier<LogOfOneBase.Opening> atRest;
  private final LongSupplier monotonicMillis;
  private final Set<Cause> queue = EnumSet.noneOf(Cause.class);
  private final Cooldown retry = new Cooldown(RETRY_MILLIS);
  private boolean isClosed;
  private long count;

  /**
   * An empty queue.
   *
   * @param atRest where a base is written while no journal writes an AOF for restarts
   */
  BaseRequests(
      LogKeeper keeper,
      DiskLog disk,
      LogMaker maker,
      Bases bases,
      Snapshots snapshots,
      DatasetFacts dataset,
      Supplier<LogOfOneBase.Opening> atRest,
      LongSupplier monotonicMillis) {
    this.keeper = keeper;
    this.disk = disk;
    this.maker = maker;
    this.bases = bases;
    this.snapshots = snapshots;
    this.dataset = dataset;
    this.atRest = atRest;
    this.monotonicMillis = monotonicMillis;
  }

  /** Queues a request. */
  void add(Cause cause) {
    queue.add(cause);
    if (!AUTOMATIC.contains(cause)) {
      retry.cancel();
    }
  }

  /**
   * Whether a request with this cause is queued. A request for a new AOF stays until that exists.
   */
  public boolean has(Cause cause) {
    return queue.contains(cause);
  }

  /** Starts an AOF for replicas, immediately if possible, so that it captures all later writes. */
  public void startForReplicas() {
    add(Cause.FIRST_REPLICA);
    if (keeper.state() == LogState.OFF && !isClosed) {
      queue.remove(Cause.FIRST_REPLICA);
      maker.start(Purpose.REPLICAS, "a replica needs one", this::ended);
    }
  }

  /** Starts a base for a full sync; returns false if it cannot start now and must be retried. */
  public boolean startForFullSync(long nowMillis) {
    add(Cause.FULL_SYNC);
    startBase(nowMillis);
    return !queue.remove(Cause.FULL_SYNC);
  }

  /** Requests the renewal after a promotion; false if there is no AOF to renew. */
  public boolean promoted() {
    if (keeper.purpose() == Purpose.NONE) {
      return false;
    }
    add(Cause.PROMOTION);
    // Writers wait for the renewal, which must not wait for a snapshot that may take minutes.
    snapshots.cancel();
    keeper.detach("the promoted dataset is not what it holds");
    return true;
  }

  /**
   * Cancels a promotion's renewal on becoming a replica: the master's dataset will start the AOF.
   */
  public void demoted() {
    if (queue.remove(Cause.PROMOTION) && keeper.state() == LogState.RENEWING) {
      snapshots.cancel();
    }
  }

  /** Withdraws the requests of {@code appendonly yes}; returns whether a base was cancelled. */
  boolean appendonlyOff() {
    queue.removeAll(EnumSet.of(Cause.APPENDONLY, Cause.FIRST_BASE, Cause.COMMAND));
    return bases.giveUp();
  }

  /** Called at shutdown: no further AOF or base is started. */
  void close() {
    isClosed = true;
  }

  /** Whether {@code appendonly} was turned on and its AOF has not started yet. */
  boolean isStartingForRestart() {
    return has(Cause.APPENDONLY);
  }

  /** Whether a base was requested and has not begun. */
  boolean isBaseQueued() {
    return FOR_BASE.stream().anyMatch(queue::contains);
  }

  /** Whether a base is queued or being written. */
  boolean isBasePending() {
    return isBaseQueued() || bases.isUnderWay();
  }

  /**
   * Whether a queued base can start, at the latest when a delayed replica reaches a segment end.
   */
  public boolean isBaseDue() {
    if (queue.isEmpty() || isClosed || !isBaseQueued() || !bases.canBegin()) {
      return false;
    }
    return has(Cause.COMMAND) || has(Cause.FULL_SYNC) || mayAddAutomatic();
  }

  /** Whether the server may start a base automatically. */
  boolean mayAddAutomatic() {
    return disk.isWriting()
        && !dataset.loading.isUnderWay()
        && retry.isOver(monotonicMillis.getAsLong());
  }

  /** The number of bases started for reasons other than a full sync. */
  long count() {
    return count;
  }

  /** Starts any pending AOF creation or replacement. */
  @Override
  public boolean run(long nowMillis) {
    keeper.update();
    LogState state = keeper.state();
    set(
        Cause.FIRST_BASE,
        state == LogState.AWAITS_BASE && keeper.isWanted() && !bases.isUnderWay());
    set(Cause.FAILURE, keeper.isNeededByClients() ? keeper.hasFailed() : keeper.isFailing());
    if (!queue.isEmpty() && !isClosed && !state.isChanging()) {
      changeLog();
    }
    return false;
  }

  private void set(Cause cause, boolean holds) {
    if (holds) {
      queue.add(cause);
    } else {
      queue.remove(cause);
    }
  }

  private void changeLog() {
    if (keeper.isForRestart()) {
      queue.remove(Cause.APPENDONLY);
    }
    if (has(Cause.PROMOTION) && keeper.state() == LogState.OFF) {
      renewed();
    } else if (has(Cause.PROMOTION)) {
      keeper.detach("the dataset was promoted during a change");
    }
    if (queue.remove(Cause.FIRST_REPLICA) && keeper.state() == LogState.OFF) {
      startForReplicas();
    } else if (!snapshots.isRunning() && !dataset.loading.isUnderWay()) {
      replaceLog(retry.isOver(monotonicMillis.getAsLong()));
    }
  }

  private void replaceLog(boolean mayRetry) {
    if (has(Cause.FAILURE) && !keeper.isNeededByClients()) {
      // Otherwise writers would soon stall on a disk that only replicas need.
      if (mayRetry || !disk.require().isInMemory()) {
        maker.start(Purpose.REPLICAS, "its disk is failing", this::ended);
      }
    } else if (mayRetry && has(Cause.PROMOTION)) {
      maker.renew("of a promotion", this::promotionEnded);
    } else if (mayRetry && has(Cause.APPENDONLY)) {
      maker.start(Purpose.RESTART, "appendonly was turned on", this::ended);
    } else if (mayRetry && mayRenewFailed()) {
      maker.renew("it has failed", this::recoveryEnded);
    }
  }

  /** Not on a delayed replica, whose dataset lacks the writes received but not yet applied. */
  private boolean mayRenewFailed() {
    return keeper.state() == LogState.FAILED && dataset.position.isAtEnd();
  }

  private void promotionEnded(Result result) {
    if (result == Result.DONE && has(Cause.PROMOTION) && !isPromotedAgain()) {
      renewed();
    }
    ended(result != Result.FAILED);
  }

  /** The retry delay also follows a success, because the next journal may fail immediately. */
  private void recoveryEnded(Result result) {
    ended(result != Result.FAILED && has(Cause.PROMOTION));
  }

  /** Whether the newly written AOF belongs to a different history than the dataset. */
  private boolean isPromotedAgain() {
    return dataset.position.history().validUpTo(disk.require().history().id()) < 0;
  }

  private void renewed() {
    queue.remove(Cause.PROMOTION);
    dataset.condition.baseWritten();
  }

  private void ended(boolean goesOnAtOnce) {

    if (goesOnAtOnce) {
      retry.cancel();
      long nowMillis = disk.environment().currentTimeMillis();
      // At once, so that INFO never shows a pause between a new AOF and its first base.
      boolean _ = run(nowMillis);
      startBase(nowMillis);
    } else {
      retry.start(monotonicMillis.getAsLong());
    }
  }

  /** Begins the base that is queued, if it may begin. */
  void startBase(long nowMillis) {
    if (!isBaseDue() || !dataset.position.mayTakeBase()) {
      return;
    }
    if (has(Cause.COMMAND) && !has(Cause.FULL_SYNC) && !keeper.isForRestart()) {
      queue.remove(Cause.COMMAND);
      count++;
      bases.takeApart(atRest.get(), dataset.position.history(), nowMillis);
      return;
    }
    boolean isCommandLeft = !keeper.isForRestart() && queue.remove(Cause.COMMAND);
    queue.remove(Cause.FULL_SYNC);
    count += queue.removeAll(FOR_BASE) ? 1 : 0;
    set(Cause.COMMAND, isCommandLeft);
    bases.take(disk.require(), new Retry(), nowMillis);
  }

  private final class Retry implements Bases.Listener {

    @Override
    public void adopted(BaseInfo base) {
      retry.cancel();
    }

    @Override
    public void failed(String reason) {
      // A promotion cancels the base, and writers wait for its renewal.
      if (!has(Cause.PROMOTION)) {
        retry.start(monotonicMillis.getAsLong());
      }
    }
  }
}
