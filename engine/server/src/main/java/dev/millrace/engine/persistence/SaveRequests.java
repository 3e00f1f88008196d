package dev.millrace.engine.persistence;

import dev.millrace.engine.admin.Persistence.Answer;
import dev.millrace.engine.admin.Persistence.Cancelled;
import dev.millrace.engine.command.Call;
import dev.millrace.engine.config.PersistenceSettings;
import dev.millrace.engine.snapshot.SnapshotOutcome.Result;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.Consumer;

/**
 * SAVE and BGSAVE, which wait in a queue while a snapshot runs, and the save that follows a
 * FLUSHALL.
 *
 * <p>Owned by: executor thread.
 */
final class SaveRequests {
  private final PersistenceSettings settings;
  private final Call call;
  private final Snapshots snapshots;
  private final RdbSaves saves;
  private final Deque<Consumer<Boolean>> toCome = new ArrayDeque<>();
  private boolean flushed;
  private long changesFlushed;
  // From a FLUSHALL until that is saved, which nobody has asked for and nobody is told of.
  private boolean savesFlush;
  private long count;
  private final Consumer<Boolean> flushSaved =
      saved -> {
        changesFlushed = 0;
        savesFlush = false;
      };

  SaveRequests(PersistenceSettings settings, Call call, Snapshots snapshots, RdbSaves saves) {
    this.settings = settings;
    this.call = call;
    this.snapshots = snapshots;
    this.saves = saves;
  }

  /** See {@link dev.millrace.engine.admin.Persistence#save}. */
  Answer add(boolean mayWait, Consumer<Boolean> ended, long nowMillis) {
    boolean inTransaction = call.client().isExecuting();
    if (isAsked()) {
      return Answer.ALREADY;
    }
    if (snapshots.isRunning() && !mayWait && !inTransaction && !savesFlush) {
      return Answer.BUSY;
    }
    boolean atOnce = !snapshots.isRunning() && !inTransaction;
    toCome.add(ended);
    if (atOnce) {
      saveWhatWasFlushed();
      startNext(nowMillis);
    }
    return atOnce || (savesFlush && !inTransaction) ? Answer.STARTED : Answer.SCHEDULED;
  }

  /** Cancels a requested save, but never the one that follows a FLUSHALL. */
  Cancelled cancel() {
    if (!toCome.isEmpty() && !toCome.getLast().equals(flushSaved)) {
      toCome.removeLast().accept(false);
      return Cancelled.SCHEDULED;
    }
    if (savesFlush || !saves.isSaving()) {
      return Cancelled.NOTHING;
    }
    snapshots.cancel();
    return Cancelled.RUNNING;
  }

  /** Whether somebody's save is under way, or to come. */
  private boolean isAsked() {
    int own = savesFlush ? 1 : 0;
    return toCome.size() + (saves.isSaving() ? 1 : 0) > own;
  }

  /**
   * Starts the next one; no snapshot runs.
   *
   * @return whether one waited
   */
  boolean startNext(long nowMillis) {
    Consumer<Boolean> next = toCome.poll();
    if (next == null) {
      return false;
    }
    count++;
    saves.start(call.changesTotal(), nowMillis, result -> next.accept(result == Result.DONE));
    return true;
  }

  /** FLUSHALL is about to delete everything: a save under way would bring it back. */
  void flushingAll() {
    flushed = true;
    if (saves.isSaving()) {
      snapshots.cancel();
    }
  }

  /**
   * FLUSHALL reaches the disk at once where save points are all that is kept: else a restart would
   * bring back what it has deleted.
   */
  void saveWhatWasFlushed() {
    if (!flushed) {
      return;
    }
    flushed = false;
    if (!settings.appendonly.value() && !settings.save.value().isEmpty() && toCome.isEmpty()) {
      changesFlushed = call.changesTotal();
      savesFlush = true;
      toCome.add(flushSaved);
    }
  }

  /** Whether clients may not write because the last save has failed. */
  boolean forbidWrites() {
    return !saves.lastOk()
        && settings.stopWritesOnBgsaveError.value()
        && !settings.save.value().isEmpty();
  }

  /** Whether what a FLUSHALL has left is being saved, or will be. */
  boolean isSavingFlush() {
    return savesFlush;
  }

  /** Whether a save is under way that somebody knows of. */
  boolean isSaving() {
    return savesFlush ? isAsked() : saves.isSaving();
  }

  /** Changes that the last save does not hold. */
  long changesSince() {
    return call.changesTotal() - Math.max(saves.changesSaved(), changesFlushed);
  }

  /** How many were begun. */
  long count() {
    return count;
  }

  /** What carries the requests out. */
  RdbSaves saves() {
    return saves;
  }
}
