package dev.millrace.engine.persistence;

import dev.millrace.engine.admin.Persistence.Answer;
import dev.millrace.engine.admin.Persistence.Cancelled;
import dev.millrace.engine.command.Call;
import dev.millrace.engine.config.PersistenceSettings;
import dev.millrace.engine.snapshot.SnapshotOutcome.Result;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * SAVE and BGSAVE, which wait in a queue while a snapshot runs, and the save that follows a
 * FLUSHALL.
 *
 * <p>Owned by: executor thread.
 */
final class SaveRequests {
  enum Kind {
    FOREGROUND,
    BACKGROUND
  }

  /** A SAVE or a BGSAVE; {@code ended} is told whether the file was written. */
  record Request(Kind kind, Consumer<Boolean> ended) {}

  private final PersistenceSettings settings;
  private final Call call;
  private final Snapshots snapshots;
  private final RdbSaves saves;
  private final Deque<Request> toCome = new ArrayDeque<>();
  private long count;

  /** FLUSHALL commands that call for a save, counted since the start. */
  private long flushes;

  /** How many of them came before the latest save for a FLUSHALL began, and ended. */
  private long flushesBegun;

  private long flushesEnded;

  SaveRequests(PersistenceSettings settings, Call call, Snapshots snapshots, RdbSaves saves) {
    this.settings = settings;
    this.call = call;
    this.snapshots = snapshots;
    this.saves = saves;
  }

  /** See {@link dev.millrace.engine.admin.Persistence#save}. */
  Answer add(boolean mayWait, Request request, long nowMillis) {
    boolean inTransaction = call.client().isExecuting();
    if (isAsked()) {
      return Answer.ALREADY;
    }
    if (snapshots.isRunning() && !mayWait && !inTransaction && !isSavingFlush()) {
      return Answer.BUSY;
    }
    boolean atOnce = !snapshots.isRunning() && !inTransaction;
    toCome.add(request);
    if (atOnce) {
      startNext(nowMillis);
    }
    return atOnce || (isSavingFlush() && !inTransaction) ? Answer.STARTED : Answer.SCHEDULED;
  }

  /** Cancels a requested save, but never the one that follows a FLUSHALL. */
  Cancelled cancel() {
    if (!toCome.isEmpty()) {
      toCome.removeLast().ended().accept(false);
      return Cancelled.SCHEDULED;
    }
    if (!isRequestedSaveRunning()) {
      return Cancelled.NOTHING;
    }
    snapshots.cancel();
    return Cancelled.RUNNING;
  }

  /** Whether a save is running or queued, other than the one for a FLUSHALL. */
  private boolean isAsked() {
    return !toCome.isEmpty() || isRequestedSaveRunning();
  }

  private boolean isRequestedSaveRunning() {
    return saves.isSaving() && flushesEnded == flushesBegun;
  }

  /**
   * Starts the next one; no snapshot runs.
   *
   * @return whether one waited
   */
  boolean startNext(long nowMillis) {
    if (isSavingFlush()) {
      flushesBegun = flushes;
      saves.start(call.changesTotal(), nowMillis, _ -> flushesEnded = flushesBegun);
      return true;
    }
    Request next = toCome.poll();
    if (next == null) {
      return false;
    }
    count++;
    Consumer<Result> ended = result -> next.ended().accept(result == Result.DONE);
    switch (next.kind()) {
      case FOREGROUND -> saves.startInForeground(call.changesTotal(), nowMillis, ended);
      case BACKGROUND -> saves.start(call.changesTotal(), nowMillis, ended);
    }
    return true;
  }

  /**
   * FLUSHALL is about to delete everything, which a running save would bring back. Where save
   * points are all that keeps the dataset, the RDB file is replaced too, as in Redis.
   *
   * @return true until that save has ended, even in failure; null if there is no such save
   */
  @Nullable BooleanSupplier flushingAll() {
    // The save for an earlier FLUSHALL is short, and a stream of them must not starve it.
    if (isRequestedSaveRunning()) {
      snapshots.cancel();
    }
    if (settings.appendonly.value() || settings.save.value().isEmpty()) {
      return null;
    }
    long flush = ++flushes;
    return () -> flushesEnded < flush;
  }

  /** Whether clients may not write because the last save has failed. */
  boolean forbidWrites() {
    return !saves.lastOk()
        && settings.stopWritesOnBgsaveError.value()
        && !settings.save.value().isEmpty();
  }

  /** Whether what a FLUSHALL has left is being saved, or will be. */
  boolean isSavingFlush() {
    return flushesEnded < flushes;
  }

  /** Whether a save is under way that INFO reports: any but the one for a FLUSHALL. */
  boolean isSaving() {
    return isSavingFlush() ? isAsked() : saves.isSaving();
  }

  /** Changes that the last save does not hold. */
  long changesSince() {
    return call.changesTotal() - saves.changesSaved();
  }

  /** How many were begun. */
  long count() {
    return count;
  }

  Snapshots snapshots() {
    return snapshots;
  }

  /** What carries the requests out. */
  RdbSaves saves() {
    return saves;
  }
}
