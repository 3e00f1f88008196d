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
 * The one queue of requests for a base or for another AOF, with the one timer of their retries. A
 * request waits until {@link LogKeeper} and the dataset allow it, and one base serves all.
 *
 * <p>Owned by: executor thread.
 */
public final class BaseRequests implements Slice {

  private static final long RETRY_MILLIS = 2_000;

  /** What wants a base or another AOF. */
  public enum Cause {
    /** An AOF for replicas, if there is no AOF. */
    FIRST_REPLICA,
    /** An AOF for restarts, after {@code CONFIG SET appendonly yes}. */
    APPENDONLY,
    /** A renewal, because a promoted replica's dataset is not what its AOF holds. */
    PROMOTION,
    /** A renewal after an I/O error; an AOF in memory if only replicas need one. */
    FAILURE,
    FIRST_BASE,
    REPAIR,
    GROWTH,
    /** {@code BGREWRITEAOF}, or a shutdown. Without an AOF for restarts it is written apart. */
    COMMAND,
    FULL_SYNC
  }

  private static final Set<Cause> FOR_BASE = EnumSet.range(Cause.FIRST_BASE, Cause.FULL_SYNC);

  /** The server's own idea, which does not cut the pause after a failure short. */
  private static final Set<Cause> AUTOMATIC = EnumSet.range(Cause.FAILURE, Cause.GROWTH);

  /** What the dataset allows. */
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

  /** Whether a request of this cause waits. One for another AOF does until that is in place. */
  public boolean has(Cause cause) {
    return queue.contains(cause);
  }

  /** Starts an AOF for replicas, at once if possible, so that it has all that follows. */
  public void startForReplicas() {
    add(Cause.FIRST_REPLICA);
    if (keeper.state() == LogState.OFF && !isClosed) {
      queue.remove(Cause.FIRST_REPLICA);
      maker.start(Purpose.REPLICAS, "a replica needs one", this::ended);
    }
  }

  /** Begins a base for a full sync; false if none can begin, and the replica has to ask again. */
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

  /** A master is followed again: its dataset will begin the AOF. */
  public void demoted() {
    if (queue.remove(Cause.PROMOTION) && keeper.state() == LogState.RENEWING) {
      snapshots.cancel();
    }
  }

  /** Withdraws what {@code appendonly yes} has requested; returns whether a base was cancelled. */
  boolean appendonlyOff() {
    queue.removeAll(EnumSet.of(Cause.APPENDONLY, Cause.FIRST_BASE, Cause.COMMAND));
    return bases.giveUp();
  }

  /** The server stops: no AOF and no base begins any more. */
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

  /** Whether a base waits for nothing, or only for a delayed replica to reach a segment's end. */
  public boolean isBaseDue() {
    if (queue.isEmpty() || isClosed || !isBaseQueued() || !bases.canBegin()) {
      return false;
    }
    return has(Cause.COMMAND) || has(Cause.FULL_SYNC) || mayAddAutomatic();
  }

  /** Whether the server may begin a base of its own accord. */
  boolean mayAddAutomatic() {
    return disk.isWriting()
        && !dataset.loading.isUnderWay()
        && retry.isOver(monotonicMillis.getAsLong());
  }

  /** How many bases were begun for other causes than a full sync. */
  long count() {
    return count;
  }

  /** Begins the change of the AOF that is due, if there is one. */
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
      // Writers would soon wait for a disk that only replicas use.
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

  /** A delayed replica's dataset lacks what it has only received. */
  private boolean mayRenewFailed() {
    return keeper.state() == LogState.FAILED && dataset.position.isAtEnd();
  }

  private void promotionEnded(Result result) {
    if (result == Result.DONE && has(Cause.PROMOTION) && !isPromotedAgain()) {
      renewed();
    }
    ended(result != Result.FAILED);
  }

  /** The pause follows a success too, because the next journal may fail at once. */
  private void recoveryEnded(Result result) {
    ended(result != Result.FAILED && has(Cause.PROMOTION));
  }

  /** The AOF that was just written has another history than the dataset. */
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
