package dev.millrace.engine.persistence;

import dev.millrace.engine.admin.Persistence.Cancelled;
import dev.millrace.engine.admin.Persistence.Outcome;
import dev.millrace.engine.command.Call;
import dev.millrace.engine.config.PersistenceSettings;
import dev.millrace.engine.persistence.rdb.RdbSaves;
import dev.millrace.engine.persistence.rdb.Snapshots;
import dev.millrace.engine.snapshot.SnapshotOutcome.Result;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Queues SAVE and BGSAVE requests while a snapshot is running. Also schedules the save that follows
 * a FLUSHALL.
 *
 * <p>Owned by: executor thread.
 */
final class SaveRequests {
  enum Kind {
    FOREGROUND,
    BACKGROUND
  }

  /** A SAVE or BGSAVE; {@code ended} receives whether the file was written. */
  record Request(Kind kind, Consumer<Boolean> ended) {}

  private final PersistenceSettings settings;
  private final Call call;
  private final Snapshots snapshots;
  private final RdbSaves saves;
  private final Deque<Request> queued = new ArrayDeque<>();
  private long count;
  private @Nullable Request running;
  private boolean isClosed;

  /** The number of FLUSHALL commands since startup that require a save. */
  private long flushes;

  /**
   * The number of FLUSHALL commands whose save has begun. One save can cover several of them. When
   * the save ends, this number is copied to {@link #flushesEnded}.
   */
  private long flushesBegun;

  private long flushesEnded;

  SaveRequests(PersistenceSettings settings, Call call, Snapshots snapshots, RdbSaves saves) {
    this.settings = settings;
    this.call = call;
    this.snapshots = snapshots;
    this.saves = saves;
  }

  /** See {@link dev.millrace.engine.admin.Persistence#save}. */
  Outcome add(boolean mayWait, Request request, long nowMillis) {
    boolean inTransaction = call.client().isExecuting();
    if (isSaveRequested()) {
      return Outcome.ALREADY;
    }
    if (snapshots.isRunning() && !mayWait && !inTransaction && !isSavingFlush()) {
      return Outcome.BUSY;
    }
    boolean startsNow = !snapshots.isRunning() && !inTransaction;
    queued.add(request);
    if (startsNow) {
      startNext(nowMillis);
    }
    return startsNow || (isSavingFlush() && !inTransaction) ? Outcome.STARTED : Outcome.SCHEDULED;
  }

  /** Cancels a requested save, but never the one that follows a FLUSHALL. */
  Cancelled cancel() {
    if (!queued.isEmpty()) {
      queued.removeLast().ended().accept(false);
      return Cancelled.SCHEDULED;
    }
    if (!isRequestedSaveRunning()) {
      return Cancelled.NOTHING;
    }
    snapshots.cancel();
    return Cancelled.RUNNING;
  }

  /** Whether a save is running or queued, other than the one for a FLUSHALL. */
  private boolean isSaveRequested() {
    return !queued.isEmpty() || isRequestedSaveRunning();
  }

  private boolean isRequestedSaveRunning() {
    return saves.isSaving() && flushesEnded == flushesBegun;
  }

  /**
   * Starts the next queued save. Call only while no snapshot is running.
   *
   * @return false if there was no save to start
   */
  boolean startNext(long nowMillis) {
    if (isClosed) {
      return false;
    }
    if (isSavingFlush()) {
      flushesBegun = flushes;
      Consumer<Result> ended = _ -> flushesEnded = flushesBegun;
      if (settings.appendonly.value()) {
        saves.startOptional(call.changesTotal(), nowMillis, ended);
      } else {
        saves.start(call.changesTotal(), nowMillis, ended);
      }
      return true;
    }
    Request next = queued.poll();
    if (next == null) {
      return false;
    }
    count++;
    running = next;
    Consumer<Result> ended =
        result -> {
          running = null;
          next.ended().accept(result == Result.DONE);
        };
    switch (next.kind()) {
      case FOREGROUND -> saves.startInForeground(call.changesTotal(), nowMillis, ended);
      case BACKGROUND -> saves.start(call.changesTotal(), nowMillis, ended);
    }
    return true;
  }

  /**
   * Called before FLUSHALL. Cancels a running save, because it would persist the keys that FLUSHALL
   * deletes. If the RDB file follows the save points, also schedules a new save, as Redis does.
   *
   * @return a supplier that is true until the new save ends or fails; null if the reply need not
   *     wait, because there is no such save or the AOF has the FLUSHALL
   */
  @Nullable BooleanSupplier flushingAll() {
    // Do not cancel the save of an earlier FLUSHALL. That save is short, and it might never finish
    // if every new FLUSHALL cancelled it.
    if (isRequestedSaveRunning()) {
      snapshots.cancel();
    }
    if (!settings.followsSavePoints(saves.hasDump())) {
      return null;
    }
    long flush = ++flushes;
    return settings.appendonly.value() ? null : () -> flushesEnded < flush;
  }

  /** Called at shutdown. A save that began after that would never end, nor delete its file. */
  void close() {
    isClosed = true;
  }

  /** Whether a client or another save is waiting for the running snapshot. */
  boolean isAwaited() {
    return !queued.isEmpty()
        || isSavingFlush()
        || (running != null && running.kind() == Kind.FOREGROUND);
  }

  /** Whether client writes must be rejected because the last save failed. */
  boolean forbidWrites() {
    return saves.stopsWrites()
        && settings.stopWritesOnBgsaveError.value()
        && !settings.save.value().isEmpty();
  }

  /** Whether the save after a FLUSHALL is running or pending. */
  boolean isSavingFlush() {
    return flushesEnded < flushes;
  }

  /** Whether INFO should report a save in progress; excludes the save after a FLUSHALL. */
  boolean isSaving() {
    return isSavingFlush() ? isSaveRequested() : saves.isSaving();
  }

  /** The number of changes since the last successful save. */
  long changesSince() {
    return call.changesTotal() - saves.changesSaved();
  }

  /** The number of requested saves that were started. */
  long count() {
    return count;
  }

  Snapshots snapshots() {
    return snapshots;
  }

  RdbSaves saves() {
    return saves;
  }
}
