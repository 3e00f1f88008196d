package dev.millrace.engine.persistence;

import dev.millrace.aof.BaseInfo;
import dev.millrace.backlog.ReplicationHistory;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * The base that BGREWRITEAOF and a log turned on ask for, which may have to wait. Where no log runs
 * that a restart would read, it is written as one that nobody appends to.
 *
 * <p>Owned by: executor thread.
 */
final class BaseRequests {
  private final LogKeeper keeper;
  private final DiskLog disk;
  private final Bases bases;
  private final Supplier<LogOfOneBase.Opening> atRest;
  private final Supplier<ReplicationHistory> history;
  private final BooleanSupplier mayTakeBase;
  private boolean toCome;
  private long count;

  /**
   * Nothing is asked for yet.
   *
   * @param atRest the log that is written where none runs
   * @param history the IDs that the stream goes under
   * @param mayTakeBase whether the dataset is one that a base may hold where the stream stands
   */
  BaseRequests(
      LogKeeper keeper,
      DiskLog disk,
      Bases bases,
      Supplier<LogOfOneBase.Opening> atRest,
      Supplier<ReplicationHistory> history,
      BooleanSupplier mayTakeBase) {
    this.keeper = keeper;
    this.disk = disk;
    this.bases = bases;
    this.atRest = atRest;
    this.history = history;
    this.mayTakeBase = mayTakeBase;
  }

  /** Asks for one. */
  void add() {
    toCome = true;
  }

  /** It is wanted no more, be it to come or under way. */
  boolean giveUp() {
    toCome = false;
    return bases.giveUp();
  }

  /** Whether one is being written. */
  boolean isUnderWay() {
    return bases.isUnderWay();
  }

  /** Whether one was asked for, and not begun yet. */
  boolean isToCome() {
    return toCome;
  }

  /** Whether the dataset is one that a base may hold here. */
  boolean mayTakeBase() {
    return mayTakeBase.getAsBoolean();
  }

  /** Whether the log for the next start still lacks the base without which no start reads it. */
  boolean isFirstBaseMissing() {
    return keeper.state() == LogKeeper.State.FOR_GOOD
        && !keeper.isChanging()
        && !disk.require().isRecoverable();
  }

  /** Starts the one that waits, if it may; no snapshot runs. */
  void startNext(long nowMillis) {
    if (!toCome || !bases.canBegin() || !mayTakeBase()) {
      return;
    }
    toCome = false;
    countOne();
    if (keeper.state() == LogKeeper.State.FOR_GOOD) {
      bases.take(disk.require(), new Unheard(), nowMillis);
    } else {
      bases.takeApart(atRest.get(), history.get(), nowMillis);
    }
  }

  /** A base for the log's own sake is begun. */
  void countOne() {
    count++;
  }

  /** How many were begun. */
  long count() {
    return count;
  }

  /** What becomes of it is logged where it is taken, and told by INFO. */
  private static final class Unheard implements Bases.Listener {
    @Override
    public void adopted(BaseInfo base) {
      // See above.
    }

    @Override
    public void failed(String reason) {
      // See above.
    }
  }

  /** What carries the requests out. */
  Bases bases() {
    return bases;
  }
}
